-- Returns the languages in which a version with this one's fingerprint has accepted one of the `newest` submissions.

with spellings as (
    select distinct request_language(r.body) as name
    from (
        -- The array keeps the planner from following the primary key through the submissions of all problems.
        select id, verdict, verdict_generation
        from submissions
        where tenant = any(array[{tenant}]) and problem_id = {problem_id}
        order by tenant, id desc
        limit {newest}
    ) s
    cross join lateral (
        select body, problem_version
        from judge_requests
        where submission_id = s.id and generation = s.verdict_generation
        offset 0
    ) r
    where s.verdict = 'accepted' and r.problem_version = any(array(
        select other.id
        from problem_versions this
        join problem_versions other using (tenant, problem_id, fingerprint)
        where this.id = {version}
    ))
)

select distinct language_of(name) from spellings where name is not null
