-- Lists matching submissions for `ExportedRow`, newest first. Unlike list.sql, it builds no JSON and looks up no names,
-- which together cost three times as much as the rows themselves.

select
    s.id, s.external_id, s.user_id, s.problem_id, s.contest_id, s.course_id,
    coalesce(
        (select language from submission_search where tenant = {tenant} and submission_id = s.id),
        -- The search index may have a backlog.
        submission_language({tenant}, s.id)
    ) as spelling,
    s.lane, s.state, s.verdict, s.time_max_ms, s.memory_max_bytes, s.created_at, s.judged_at, s.excluded_at,
    trim_scale(s.score)::text as score,
    trim_scale(s.max_score)::text as max_score,
    s.group_scores::text as group_scores
from (
    {matching}
) s
-- The scan is newest first. Another `order by` would sort all its rows instead of stopping at a full page.
limit {limit}
