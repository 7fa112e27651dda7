-- Adds the oldest deltas to the counters and deletes them. Returns the number of verdicts summed.
--
-- Replicas may sum different deltas concurrently and in any order. Whether an accept or its reversal comes first
-- changes neither the final count nor the net number of zero crossings.
--
-- The lock order is fixed: first accepts, scopes, problems, users, each by key. PostgreSQL runs a CTE when its rows are
-- needed, and the remaining ones last to first. `(select count(*) from accepted) >= 0` therefore makes `accepted` run
-- first.
--
-- `limit`: number of verdicts after which no further row of deltas is taken

with oldest as (
    select id, sum(cardinality(submits)) over (order by id) - cardinality(submits) as before
    from counter_moves
    order by id
    limit 10000
),

taken as (
    delete from counter_moves
    where id = any(array(
        select id
        from counter_moves
        where id = any(array(select id from oldest where before < {limit}))
        order by id
        for update skip locked
    ))
        -- The commit does not wait for the disk. A crash that undoes the sum also restores its deltas.
        and (select set_config('synchronous_commit', 'off', true)) is not null
    returning *
),

delta as (
    select moved_at, delta.*
    from taken
    cross join lateral (
        select
            unnest(tenants) as tenant, unnest(user_ids) as user_id, unnest(problem_ids) as problem_id,
            unnest(contest_ids) as contest_id, unnest(course_ids) as course_id, unnest(taken.submits) as submits,
            unnest(taken.accepts) as accepts, unnest(taken.eligible) as eligible
    ) delta
),

scoped as (
    select moved_at, tenant, 'all' as scope_kind, '' as scope_id, user_id, problem_id, accepts, eligible
    from delta
    union all
    select moved_at, tenant, 'contest', contest_id, user_id, problem_id, accepts, eligible
    from delta
    where contest_id is not null
    union all
    select moved_at, tenant, 'course', course_id, user_id, problem_id, accepts, eligible
    from delta
    where course_id is not null
),

accept_delta as (
    select
        tenant, scope_kind, scope_id, user_id, problem_id,
        sum(accepts)::int as accepts,
        min(moved_at) filter (where accepts > 0) as first_accepted_at
    from scoped
    where accepts <> 0
    group by 1, 2, 3, 4, 5
),

accepted as (
    insert into first_accepts
        as f (tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at)
    select
        tenant, scope_kind, scope_id, user_id, problem_id, accepts,
        coalesce(
            -- The usual result of the function, at a fraction of its cost. A new row needs no newer snapshot: whatever
            -- commits after this one brings its own delta.
            (
                select a.submitted_at
                from accepted_submissions a
                where (a.tenant, a.problem_id, a.user_id) = (d.tenant, d.problem_id, d.user_id)
                    and a.counts
                    and d.scope_id = case d.scope_kind when 'contest' then contest_id when 'course' then course_id else '' end
                order by a.submitted_at
                limit 1
            ),
            first_accept_time(tenant, scope_kind, scope_id, user_id, problem_id),
            first_accepted_at, clock_timestamp()
        )
    from accept_delta d
    order by 1, 2, 3, 4, 5
    on conflict (tenant, scope_kind, scope_id, user_id, problem_id) do update
    set
        accepted_count = f.accepted_count + excluded.accepted_count,
        first_accepted_at = coalesce(
            -- If the times differ, another replica may have written the row from a newer snapshot.
            case
                when f.first_accepted_at is distinct from excluded.first_accepted_at
                then first_accept_time(f.tenant, f.scope_kind, f.scope_id, f.user_id, f.problem_id)
            end,
            f.first_accepted_at
        )
    returning f.tenant, f.scope_kind, f.scope_id, f.user_id, f.problem_id, f.accepted_count
),

-- A problem becomes solved or unsolved when the user's count of accepts crosses zero.
solved as (
    select
        tenant, scope_kind, scope_id, user_id,
        sum((accepted_count > 0)::int - (accepted_count - d.accepts > 0)::int) as accepts
    from accepted
    join accept_delta d using (tenant, scope_kind, scope_id, user_id, problem_id)
    group by 1, 2, 3, 4
),

users as (
    insert into user_stats as u (tenant, user_id, submits, accepts)
    select d.tenant, d.user_id, sum(d.submits), coalesce(max(s.accepts), 0)
    from delta d
    left join solved s on s.tenant = d.tenant and s.scope_kind = 'all' and s.user_id = d.user_id
    where (select count(*) from accepted) >= 0
    group by 1, 2
    having sum(d.submits) <> 0 or coalesce(max(s.accepts), 0) <> 0
    order by 1, 2
    on conflict (tenant, user_id) do update
    set
        submits = u.submits + excluded.submits,
        accepts = u.accepts + excluded.accepts
),

problems as (
    insert into problem_stats as p (tenant, problem_id, submits, accepts)
    select tenant, problem_id, sum(submits), sum(accepts)
    from delta
    where (select count(*) from accepted) >= 0
    group by 1, 2
    having sum(submits) <> 0 or sum(accepts) <> 0
    order by 1, 2
    on conflict (tenant, problem_id) do update
    set
        submits = p.submits + excluded.submits,
        accepts = p.accepts + excluded.accepts
),

scopes as (
    insert into scope_user_stats as c (tenant, scope_kind, scope_id, user_id, submits, accepts)
    select d.tenant, d.scope_kind, d.scope_id, d.user_id, sum(d.eligible), coalesce(max(s.accepts), 0)
    from scoped d
    left join solved s using (tenant, scope_kind, scope_id, user_id)
    where d.scope_kind <> 'all' and (select count(*) from accepted) >= 0
    group by 1, 2, 3, 4
    having sum(d.eligible) <> 0 or coalesce(max(s.accepts), 0) <> 0
    order by 1, 2, 3, 4
    on conflict (tenant, scope_kind, scope_id, user_id) do update
    set
        submits = c.submits + excluded.submits,
        accepts = c.accepts + excluded.accepts
)

select coalesce(sum(cardinality(submits)), 0)::bigint
from taken
