-- The transaction of a verdict writes counter deltas without regard to exclusion. This writes the rest: it takes out
-- what a submission contributes while it is excluded, and puts back what it took out before.

create or replace function count_exclusion() returns trigger language plpgsql as $$
begin
    if not exists (select from before where excluded_at is not null union all select from after where excluded_at is not null) then
        return null;
    end if;
    insert into counter_moves (id, tenants, user_ids, problem_ids, contest_ids, course_ids, submits, accepts, eligible)
    select
        new_id(), array_agg(tenant), array_agg(user_id), array_agg(problem_id), array_agg(contest_id), array_agg(course_id),
        array_agg(sign), array_agg(sign * (verdict = 'accepted')::integer),
        array_agg(sign * (not starts_with(verdict, 'compile_'))::integer)
    from (
        select tenant, user_id, problem_id, contest_id, course_id, counted_verdict as verdict, sum(sign)::integer as sign
        from (select *, 1 as sign from before union all select *, -1 from after) s
        where counted_verdict is not null and excluded_at is not null and tenant not like '~shadow:%'
        group by id, tenant, user_id, problem_id, contest_id, course_id, counted_verdict
    ) change
    where sign <> 0
    having count(*) > 0;
    return null;
end
$$;
