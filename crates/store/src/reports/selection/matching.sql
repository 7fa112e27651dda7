-- Subquery of all statements over a `Selection`: the submissions that match it. A filter that is null matches all.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `tenant_condition` and
-- `scan_limit` come from a `Scan`, which ends before the other filters apply. `has_words` is the condition on `words`.
--
-- `verdict`: current verdict
-- `state`: state, `open` or `excluded`
-- `from`: earliest submission time
-- `to`: end of the time range (exclusive)
-- `stuck_seconds`: seconds for which an open submission has not changed
-- `after`: lower bound of the ids (exclusive)
-- `before`: upper bound of the ids (exclusive)
-- `outdated`: whether the request names an older version of its problem; a kept verdict and a request in the long
-- form match neither value
-- `text`: text of `q` or `search`
-- `words`: the folded words of `search`, or none
-- `first_id`: lowest id that begins with the text, or null
-- `last_id`: highest such id

select s.*
from (
    select *
    from submissions
    where {tenant_condition}
        and {index_condition}
        and id > {after}
        and id < {before} {scan_limit}
) s
where ({user_id}::text is null or s.user_id = {user_id})
    and ({problem_id}::text is null or s.problem_id = {problem_id})
    and ({contest_id}::text is null or s.contest_id = {contest_id})
    and ({course_id}::text is null or s.course_id = {course_id})
    and ({verdict}::text is null or s.verdict = {verdict})
    and (
        {state}::text is null
        or s.state = {state}
        or {state} = 'open' and s.state in ('pending', 'judging', 'parked')
        or {state} = 'excluded' and s.excluded_at is not null
    )
    and ({from}::timestamptz is null or s.created_at >= {from})
    and ({to}::timestamptz is null or s.created_at < {to})
    and ({external_id}::text is null or s.external_id = {external_id})
    and ({lane}::text is null or s.lane = {lane})
    and (
        {stuck_seconds}::int is null
        or s.state in ('pending', 'judging')
            and s.updated_at < clock_timestamp() - {stuck_seconds} * interval '1 second'
    )
    and {has_language}
    and ({outdated}::bool is null or {outdated} = (
        select is_outdated(r.problem_version, {tenant}, s.problem_id)
        from judge_requests r
        where r.submission_id = s.id and r.generation = s.generation
    ) and not ({outdated} and {is_kept}))
    -- The matches that lists find through search_scan.sql and search/scan.sql.
    and (
        {text}::text is null
        or s.external_id = {text}
        or {first_id}::uuid is not null and (
            s.id between {first_id} and {last_id}::uuid
            or right(s.id::text, 12) = {short_id}
            or (
                select bool_or(judge_id between {first_id} and {last_id}) from judge_attempts where submission_id = s.id
            )
            or (select bool_or(event_id between {first_id} and {last_id}) from outbox_events where aggregate_id = s.id)
        )
        or cardinality({words}::text[]) > 0 and {has_words}
    )
