-- Queues a review of the stored gradings whose grades may depend on a changed row, which belongs to a user's submission.

create or replace function note_changed_evidence() returns trigger language plpgsql as $$
declare
    changed record;
begin
    if tg_op = 'DELETE' then
        changed := old;
    else
        changed := new;
    end if;
    insert into grading_changes (tenant, problem_id, course_id, contest_id)
    select tenant, problem_id, course_id, contest_id
    from gradings
    where (tenant, problem_id) = (changed.tenant, changed.problem_id)
        and (course_id in ('', changed.course_id) and contest_id in ('', changed.contest_id) or has_unchecked_driver);
    return null;
end
$$;
