-- Keeps a submission's row in `accepted_submissions` current. The row appears when the submission first counts as
-- accepted, and `counts` is false while it has another verdict or is excluded.
--
-- A row with `made_at` keeps its place among the first solves, which is that of its arrival.

create or replace function record_accept() returns trigger language plpgsql as $$
declare
    ranked_at timestamptz := coalesce(new.backdated_to, new.created_at);
begin
    if old.counted_verdict = 'accepted' then
        update accepted_submissions set counts = false
        where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id)
            and submitted_at = any(array[old.created_at, old.backdated_to]);
    end if;
    if new.counted_verdict = 'accepted' and new.excluded_at is null then
        if new.backdated_to is not null and exists (
            select from accepted_submissions
            where (tenant, problem_id, user_id, submitted_at, submission_id) = (new.tenant, new.problem_id, new.user_id, new.created_at, new.id)
                and made_at is not null
        ) then
            ranked_at := new.created_at;
        end if;
        insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, arrived_at, submission_id, contest_id, course_id)
        values (new.tenant, new.problem_id, new.user_id, ranked_at, new.created_at, new.id, new.contest_id, new.course_id)
        on conflict (tenant, problem_id, user_id, submitted_at, submission_id) do update set counts = true;
    end if;
    return null;
end
$$;
