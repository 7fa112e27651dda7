-- Records a new version's points in `problem_scales`. Groups that a grader combines needn't add up to the score, so
-- they aren't recorded.

create or replace function note_problem_scale() returns trigger language plpgsql as $$
begin
    insert into problem_scales as earlier (tenant, problem_id, max_score, group_names, group_points, adds_best_groups)
    select
        new.tenant, new.problem_id, trim_scale(sum(points)),
        jsonb_agg(name order by number) filter (where not new.definition ? 'folders'),
        array_agg(points order by number) filter (where not new.definition ? 'folders'),
        new.details ->> 'score_mode' is not distinct from 'max_subtask'
    from rows from (jsonb_to_recordset(new.definition -> 'groups') as (name text, points numeric))
        with ordinality as one (name, points, number)
    on conflict (tenant, problem_id) do update set
        max_score = excluded.max_score,
        group_names = excluded.group_names,
        group_points = excluded.group_points,
        adds_best_groups = excluded.adds_best_groups,
        have_groups_changed = earlier.have_groups_changed
            or (earlier.group_names, earlier.group_points)
                is distinct from (excluded.group_names, excluded.group_points);
    return null;
end
$$;
