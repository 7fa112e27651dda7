-- Reads the locked submissions of a batch of finishes, for `SubmissionColumns`.

select
    s.id, s.tenant, s.external_id, s.user_id, s.problem_id, s.contest_id, s.course_id, s.state, s.generation,
    s.last_generation, s.attempts_used, s.rescues_used, s.counted_verdict, s.last_sequence, r.case_count,
    -- The request is needed only if its cases were not counted when it was stored.
    case when r.case_count is null then r.body end as body,
    -- Whether it has an open dead letter or a quarantined row.
    exists (
        select 1
        from dead_letters l
        where l.submission_id = s.id and l.resolved_by is null
    )
        or s.id in (select aggregate_id from outbox_events where quarantined_at is not null) as needs_operator,
    s.excluded_at is not null as is_excluded, s.is_disqualified, {is_user_disqualified} as is_user_disqualified,
    -- A shadow follows the order of its real tenant.
    (
        select c.verdict_order
        from cutover_rules c
        where c.tenant = {owner}
    ) as verdict_order,
    r.problem_version is not null
        and (select is_scored from problem_versions where id = r.problem_version) as is_scored,
    r.problem_version, s.lane, s.created_at,
    {counterpart} is not null as replaces_import
from submissions s
left join judge_requests r on r.submission_id = s.id and r.generation = s.generation
where s.id = any({ids})
