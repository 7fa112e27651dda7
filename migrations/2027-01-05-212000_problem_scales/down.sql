create or replace function record_score() returns trigger language plpgsql as $$
begin
    delete from counted_scores
    where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id);
    if new.score is not null and new.excluded_at is null then
        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score
        ) values (
            new.tenant, new.problem_id, new.user_id, new.id, new.created_at, new.contest_id, new.course_id,
            new.score, new.max_score
        );
    end if;
    return null;
end
$$;

create or replace view best_scores_now with (security_barrier) as
select distinct on (tenant, scope_kind, scope_id, problem_id, user_id)
    tenant, scope_kind, scope_id, problem_id, user_id, score, max_score, submission_id, submitted_at
from counted_scores
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null and coalesce(tenant = any((select readable_tenants())::text[]), true)
order by tenant, scope_kind, scope_id, problem_id, user_id, score desc, submitted_at, submission_id;

drop function best_by_groups;
drop trigger problem_versions_scaled on problem_versions;
drop function note_problem_scale;
drop table problem_scales;
alter table counted_scores drop column group_scores;
