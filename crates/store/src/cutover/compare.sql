-- Compares shadows with their old verdicts, newest first, as JSON for `Comparison`.
--
-- `after`: only ids below this one
-- `scan_max`: the most shadows to scan
-- `limit`: the most differences to list
-- `from`, `to`: optional range of the time of submission

with scanned as materialized (
    select
        id, idempotency_key, external_id, problem_id, user_id, created_at, state, verdict, time_max_ms, time_total_ms,
        memory_max_bytes, judged_at, score, max_score
    from submissions
    -- A range, so that the planner cannot follow the primary key through the submissions of all tenants.
    where tenant between {shadows_tenant} and {shadows_tenant} and id < {after}
    order by tenant, id desc
    limit {scan_max}
),

compared as materialized (
    select
        s.*, k.*,
        case
            when state in ('pending', 'judging') then 'open'
            when state <> 'judged' then state
            when old_verdict is null then 'without_old_verdict'
            when has_same_verdict and has_same_score then 'same'
            else 'different'
        end as outcome
    from scanned s
    cross join lateral (
        select
            coalesce(submitted_at, s.created_at) as submitted_at, old_verdict, old_score, old_time_ms, old_memory_bytes,
            old_judged_at
        from submission_keys
        where tenant = {tenant} and idempotency_key = s.idempotency_key
        offset 0
    ) k
    cross join lateral (
        select
            case
                -- Other judges have one status, or none, for the compiler's three limits.
                when verdict like 'compile%' then old_verdict like 'compile%'
                when old_verdict = 'partially_accepted'
                    then verdict <> 'accepted' and (old_score is not null or score > 0)
                else old_verdict = verdict
            end as has_same_verdict,
            case
                when old_score is null then true
                -- A pass-fail problem gives all or nothing, so only partial credit is lost.
                when score is null then old_score = 0 or verdict = 'accepted'
                -- Errors of floating point, and sums such as 3 * 33.33.
                when abs(score - old_score) <= least(0.01, max_score / 10000) then true
                -- Rounding to the old score's decimal places. The bound keeps 0 from matching 0.5 of 1 point.
                else old_score in (round(score, min_scale(old_score)), trunc(score, min_scale(old_score)))
                    and abs(score - old_score) < max_score / 10
            end as has_same_score
    ) agreement
    where submitted_at >= coalesce({from}::timestamptz, '-infinity')
        and submitted_at < coalesce({to}::timestamptz, 'infinity')
        and ({problem_id} is null or problem_id = {problem_id})
),

listed as materialized (
    select * from compared where outcome in ('different', 'parked') order by id desc limit {limit}
)

select json_build_object(
    'agreement', json_build_object(
        'same', count(*) filter (where outcome = 'same'),
        'different', count(*) filter (where outcome = 'different'),
        'parked', count(*) filter (where outcome = 'parked'),
        'open', count(*) filter (where outcome = 'open'),
        'without_old_verdict', count(*) filter (where outcome = 'without_old_verdict'),
        'cancelled', count(*) filter (where outcome = 'cancelled'),
        'rounded', count(*) filter (where outcome = 'same' and score <> old_score),
        'without_old_score', count(*) filter (
            where outcome in ('same', 'different') and score is not null and old_score is null
                and verdict not like 'compile%'
        )
    ),
    'differences', array(select to_json(listed) from listed order by id desc),
    'is_complete', (select count(*) < {scan_max} from scanned),
    'next', case
        when count(*) filter (where outcome in ('different', 'parked')) > {limit}
            then (select id from listed order by id limit 1)
        when (select count(*) = {scan_max} from scanned) then (select id from scanned order by id limit 1)
    end
)::text
from compared
