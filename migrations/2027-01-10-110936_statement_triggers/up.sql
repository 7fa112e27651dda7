-- Records accepts and exclusions once for each statement, instead of once for each submission.

create or replace function record_accept() returns trigger language plpgsql as $$
declare
    gone record;
begin
    if exists (select from before where counted_verdict = 'accepted') then
        for gone in
            select *, unnest(array_remove(array[created_at, backdated_to], null)) as submitted_at
            from (
                select tenant, problem_id, user_id, id, created_at, backdated_to
                from before where counted_verdict = 'accepted' and excluded_at is null
                except
                select tenant, problem_id, user_id, id, created_at, backdated_to
                from after where counted_verdict = 'accepted' and excluded_at is null
            ) changed
        loop
            update accepted_submissions set counts = false
            where (tenant, problem_id, user_id, submitted_at, submission_id)
                = (gone.tenant, gone.problem_id, gone.user_id, gone.submitted_at, gone.id);
        end loop;
    end if;
    if exists (select from after where counted_verdict = 'accepted') then
        insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, arrived_at, submission_id, contest_id, course_id)
        select
            tenant, problem_id, user_id,
            case when backdated_to is null or (
                select a.made_at is not null from accepted_submissions a
                where (a.tenant, a.problem_id, a.user_id, a.submitted_at, a.submission_id)
                    = (changed.tenant, changed.problem_id, changed.user_id, changed.created_at, changed.id)
            ) then created_at else backdated_to end,
            created_at, id, contest_id, course_id
        from (
            select tenant, problem_id, user_id, id, created_at, backdated_to, contest_id, course_id
            from after where counted_verdict = 'accepted' and excluded_at is null and tenant not like '~shadow:%'
            except
            select tenant, problem_id, user_id, id, created_at, backdated_to, contest_id, course_id
            from before where counted_verdict = 'accepted' and excluded_at is null
        ) changed
        on conflict (tenant, problem_id, user_id, submitted_at, submission_id) do update set counts = true;
    end if;
    return null;
end
$$;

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

create or replace trigger submissions_accepted
    after update on submissions
    referencing old table as before new table as after
    for each statement
    execute function record_accept();

create or replace trigger submissions_excluded
    after update on submissions
    referencing old table as before new table as after
    for each statement
    execute function count_exclusion();
