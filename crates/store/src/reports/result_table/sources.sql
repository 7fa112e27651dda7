-- Returns a `StoredSource` for each of the first `ids`, in their order. That of a deleted submission has only nulls.
--
-- `bytes_max`: size of the requests after which no further row is returned

with sized as (
    select
        place, s.*, r.body,
        sum(octet_length(r.body)) over (order by place rows between unbounded preceding and 1 preceding) as bytes_before
    from unnest({ids}::uuid[]) with ordinality as given (id, place)
    left join lateral (select * from submissions where id = given.id offset 0) s on s.tenant = {tenant}
    left join lateral (
        select body from judge_requests where submission_id = s.id and generation = s.generation offset 0
    ) r on true
)

select
    id, problem_id, user_id,
    (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', user_id)) as user_name,
    created_at as submitted_at, state,
    excluded_at is not null as is_excluded,
    exists (
        select
        from chosen_submissions c
        where (c.tenant, c.course_id, c.contest_id, c.problem_id, c.user_id)
                = ({tenant}, coalesce(sized.course_id, ''), coalesce(sized.contest_id, ''), sized.problem_id, sized.user_id)
            and c.submission_id = sized.id and c.is_withheld
        offset 0
    ) as is_withheld,
    verdict, score::float8,
    language_of(request_language(body)) as language,
    body as request
from sized
where coalesce(bytes_before, 0) < {bytes_max}
order by place
