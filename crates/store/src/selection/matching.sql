-- Subquery of all statements over a `Selection`: the submissions that match it. A filter that is null matches all.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `tenant_condition` and
-- `scan_limit` come from a `Scan`, which ends before the other filters apply. `has_words` is the condition on $19.
--
-- $1: tenant
-- $2: submission ids; if given, they are the `index_condition`
-- $3: user id
-- $4: problem id
-- $5: contest id
-- $6: course id
-- $7: current verdict
-- $8: state, `open` or `excluded`
-- $9: earliest submission time
-- $10: end of the time range (exclusive)
-- $11: external id
-- $12: lane
-- $13: seconds for which an open submission has not changed
-- $14: lower bound of the ids (exclusive)
-- $15: upper bound of the ids (exclusive)
-- $16: language
-- $17: whether the request names an older version of its problem; one in the long form matches neither value
-- $18: text of `q` or `search`
-- $19: the folded words of `search`, or none
-- $20: lowest id that begins with the text, or null
-- $21: highest such id

select s.*
from (
    select *
    from submissions
    where {tenant_condition}
        and {index_condition}
        and id > $14
        and id < $15 {scan_limit}
) s
where ($3::text is null or s.user_id = $3)
    and ($4::text is null or s.problem_id = $4)
    and ($5::text is null or s.contest_id = $5)
    and ($6::text is null or s.course_id = $6)
    and ($7::text is null or s.verdict = $7)
    and (
        $8::text is null
        or s.state = $8
        or $8 = 'open' and s.state in ('pending', 'judging', 'parked')
        or $8 = 'excluded' and s.excluded_at is not null
    )
    and ($9::timestamptz is null or s.created_at >= $9)
    and ($10::timestamptz is null or s.created_at < $10)
    and ($11::text is null or s.external_id = $11)
    and ($12::text is null or s.lane = $12)
    and (
        $13::int is null
        or s.state in ('pending', 'judging') and s.updated_at < clock_timestamp() - $13 * interval '1 second'
    )
    and ($16::text is null or $16 = coalesce(
        (select language from submission_search where tenant = $1 and submission_id = s.id),
        -- The index may have a backlog.
        (select request_language(body) from judge_requests where submission_id = s.id order by generation limit 1)
    ))
    and ($17::bool is null or $17 = (
        select r.problem_version <> (
            select id from problem_versions where tenant = $1 and problem_id = s.problem_id order by number desc limit 1
        )
        from judge_requests r
        where r.submission_id = s.id and r.generation = s.generation
    ))
    -- The matches that lists find through search_scan.sql and search/scan.sql.
    and (
        $18::text is null
        or s.external_id = $18
        or $20::uuid is not null and (
            s.id between $20 and $21::uuid
            or right(s.id::text, 12) = lower(btrim($18, '…. '))
            or (select bool_or(judge_id between $20 and $21) from judge_attempts where submission_id = s.id)
            or (select bool_or(event_id between $20 and $21) from outbox_events where aggregate_id = s.id)
        )
        or cardinality($19::text[]) > 0 and {has_words}
    )
