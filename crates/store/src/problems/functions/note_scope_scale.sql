-- Gives a contest or course the points of its first score for a problem. A score without groups takes the current ones
-- if it has the current total. As in `note_problem_scale()`, groups that a grader combines aren't recorded.

create or replace function note_scope_scale() returns trigger language plpgsql as $$
declare
    kind text;
    scope text;
begin
    foreach kind in array array['contest', 'course'] loop
        scope := case kind when 'contest' then new.contest_id else new.course_id end;
        continue when scope is null or exists (
            select from problem_scales
            where (tenant, problem_id, scope_kind, scope_id) = (new.tenant, new.problem_id, kind, scope)
        );
        insert into problem_scales (
            tenant, problem_id, scope_kind, scope_id, max_score, group_names, group_points, adds_best_groups,
            have_groups_changed
        )
        select
            new.tenant, new.problem_id, kind, scope, trim_scale(new.max_score),
            coalesce(own.names::jsonb, case when current.max_score = new.max_score then current.group_names end),
            coalesce(own.max_scores, case when current.max_score = new.max_score then current.group_points end),
            current.adds_best_groups is true, current.have_groups_changed is true
        from (select) as one_row
        left join problem_scales current
            on (current.tenant, current.problem_id, current.scope_kind, current.scope_id)
                = (new.tenant, new.problem_id, 'all', '')
        left join (select (new.group_results).*) own on current.group_names is not null
        on conflict do nothing;
    end loop;
    return null;
end
$$;
