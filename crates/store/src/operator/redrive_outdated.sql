-- Returns those of the submissions whose current request names an older version of their problem: id, generation and lane.
-- A submission stays with its version if the current one does not take its language.
--
-- The fingerprint doesn't matter here: a deleted version may have the current one's, but its files are gone.

select s.id, s.generation, s.lane
from submissions s
join judge_requests r on r.submission_id = s.id and r.generation = s.generation
where s.id = any({parked})
    and r.problem_version <> (
        select case when refusing_languages(languages, r.body) is null then id end
        from problem_versions
        where tenant = s.tenant and problem_id = s.problem_id
        order by number desc
        limit 1
    )
