-- Records a new version's points in `problem_scales`. Groups that a grader combines needn't add up to the score, so
-- they aren't recorded. Contests and courses keep their points, and those that were imported before the problem's first
-- upload learn its score mode.

create or replace function note_problem_scale() returns trigger language plpgsql as $$
declare
    is_first constant boolean := not exists (
        select from problem_scales where (tenant, problem_id, scope_kind, scope_id) = (new.tenant, new.problem_id, 'all', '')
    );
begin
    insert into problem_scales as earlier (tenant, problem_id, max_score, group_names, group_points, adds_best_groups)
    select
        new.tenant, new.problem_id, trim_scale(sum(points)),
        jsonb_agg(name order by number) filter (where not new.definition ? 'folders'),
        array_agg(points order by number) filter (where not new.definition ? 'folders'),
        new.details ->> 'score_mode' is not distinct from 'max_subtask'
    from rows from (jsonb_to_recordset(new.definition -> 'groups') as (name text, points numeric))
        with ordinality as one (name, points, number)
    on conflict (tenant, problem_id, scope_kind, scope_id) do update set
        max_score = excluded.max_score,
        group_names = excluded.group_names,
        group_points = excluded.group_points,
        adds_best_groups = excluded.adds_best_groups,
        have_groups_changed = earlier.have_groups_changed
            or (earlier.group_names, earlier.group_points)
                is distinct from (excluded.group_names, excluded.group_points);
    update problem_scales kept
    set
        have_groups_changed = current.have_groups_changed,
        adds_best_groups = case when is_first then current.adds_best_groups else kept.adds_best_groups end
    from problem_scales current
    where (current.tenant, current.problem_id, current.scope_kind, current.scope_id) = (new.tenant, new.problem_id, 'all', '')
        and (kept.tenant, kept.problem_id) = (new.tenant, new.problem_id)
        and (is_first or kept.have_groups_changed <> current.have_groups_changed);
    return null;
end
$$;
