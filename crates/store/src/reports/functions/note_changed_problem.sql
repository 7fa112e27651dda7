-- Queues a review of all stored gradings of a problem that has a new version, or whose verification has moved on.

create or replace function note_changed_problem() returns trigger language plpgsql as $$
declare
    changed constant jsonb := to_jsonb(new);
    version constant uuid := coalesce(changed ->> 'version_id', changed ->> 'id');
begin
    insert into grading_changes (tenant, problem_id, course_id, contest_id)
    select tenant, problem_id, course_id, contest_id
    from gradings
    where (tenant, problem_id) = (select tenant, problem_id from problem_versions where id = version);
    return null;
end
$$;
