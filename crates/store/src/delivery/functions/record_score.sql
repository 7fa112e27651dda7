-- Keeps a submission's row in `counted_scores` current. It has one while it has a score and is not excluded.
-- A single group would only repeat the score, so it isn't copied.

create or replace function record_score() returns trigger language plpgsql as $$
begin
    delete from counted_scores
    where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id);
    if new.score is not null and new.excluded_at is null then
        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, arrived_at, contest_id, course_id,
            score, max_score, group_results
        ) values (
            new.tenant, new.problem_id, new.user_id, new.id, coalesce(new.backdated_to, new.created_at), new.created_at,
            new.contest_id, new.course_id,
            new.score, new.max_score, case when new.group_scores -> 1 is not null then group_results_of(new.group_scores) end
        );
    end if;
    return null;
end
$$;
