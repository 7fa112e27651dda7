-- Keeps the rows of updated submissions in `accepted_submissions` current. A row appears when its submission first
-- counts as accepted, and `counts` is false while it has another verdict or is excluded.
--
-- A row with `made_at` keeps its place among the first solves, which is that of its arrival.
--
-- It joins nothing, because a plan that was made for one submission would be quadratic for many.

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
