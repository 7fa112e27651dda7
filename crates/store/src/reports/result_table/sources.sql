-- Returns a `StoredSource` for each of the first `ids`, in their order. That of a deleted submission has only nulls.
--
-- `bytes_max`: size of the requests after which no further row is returned
-- `trust_submitted_at`: false for the time of arrival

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
    coalesce(case when {trust_submitted_at} then backdated_to end, created_at) as submitted_at, state,
    excluded_at is not null as is_excluded,
    exists (
        select from result_entries e where e.source = 'submission' and e.id = sized.id and is_chosen and is_withheld
        offset 0
    ) as is_withheld,
    verdict, score::float8,
    language_of(request_language(body)) as language,
    body as request
from sized
where coalesce(bytes_before, 0) < {bytes_max}
order by place
