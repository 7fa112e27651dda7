-- Lists matching submissions as JSON for `SubmissionRow`, newest first. A page has few languages, problems and
-- contests, so each of their names is looked up only once.

with page as materialized (
    select
        s.id, s.external_id, s.user_id, s.problem_id, s.contest_id, s.course_id, s.lane, s.state, s.generation,
        s.verdict, s.verdict_generation, s.verdict_judge_id, s.time_max_ms, s.time_total_ms, s.memory_max_bytes,
        s.score, s.max_score, s.group_scores,
        s.attempts_used, s.created_at, s.updated_at, s.judged_at, s.excluded_at, s.exclusion_reason,
        s.is_disqualified,
        (select language from submission_search where tenant = {tenant} and submission_id = s.id) as spelling
    from (
        {matching}
    ) s
    -- The scan is newest first. Another `order by` would sort all its rows instead of stopping at a full page.
    limit {limit}
),

{page_names},

contests as (
    select jsonb_object_agg(contest_id, (
        select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'contest', contest_id)
    )) as by_id
    from (select distinct contest_id from page where contest_id is not null) used
)

select row_to_json(l)::text
from (
    select
        page.*,
        -- The search index may have a backlog.
        coalesce((select by_spelling from languages) ->> spelling, submission_language({tenant}, page.id)) as language,
        (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', user_id)) as user_name,
        (select by_id from problems) ->> problem_id as problem_name,
        (select by_id from contests) ->> contest_id as contest_name
    from page
) l
