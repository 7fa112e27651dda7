-- Each row of `result_entries` once for each scope: overall, its contest and its course. It `stands` unless a grading
-- has replaced or withheld it. Each kind of scope is a branch of its own, so that it can use its index.

create or replace view result_entries_scoped as
with entry as not materialized (
    select
        source, tenant, contest_id, course_id, problem_id, user_id, id, submitted_at, arrived_at, ranked_at,
        score, max_score, group_scores, is_accepted, is_attempt, is_unjudged,
        chosen_submitted_at, chosen_at, is_chosen, is_replaced, is_withheld,
        not is_replaced and not is_withheld as stands, group_results
    from result_entries
)
select 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id, * from entry
union all
select 'contest', contest_id, * from entry where contest_id is not null
union all
select 'course', course_id, * from entry where course_id is not null;
