-- Returns a user's result for a problem whose scale `goes_by_groups`, and the places of the submissions that earned it.
-- The three arrays have an element for each submission, oldest first.
--
-- Each group keeps its share of that group's current points. A submission with other groups than the current ones keeps
-- its share of the total instead, and isn't combined with any other.

create or replace function best_by_groups(
    scale problem_scales, scores numeric[], max_scores numeric[], group_scores jsonb[],
    out score numeric, out places integer[]
) language plpgsql immutable parallel safe as $$
declare
    points constant numeric[] := scale.group_points;
    best_of_group numeric[] := array_fill(0, array[cardinality(points)]);
    place_of_group integer[] := array_fill(null::integer, array[cardinality(points)]);
    combined numeric := 0;
    alone numeric;
    groups jsonb;
    earned numeric;
begin
    for place in 1 .. cardinality(scores) loop
        continue when scores[place] is null or scores[place] = 0 and score is not null;
        groups := group_scores[place];
        if jsonb_path_query_array(groups, '$[*].name') = scale.group_names then
            alone := 0;
            for number in 1 .. cardinality(points) loop
                earned := (groups -> number - 1 -> 'score')::numeric;
                if scale.have_groups_changed then
                    -- A group that had no points has no share. It earns its new points if nothing else lost any.
                    earned := coalesce(
                        round(earned * points[number] / nullif((groups -> number - 1 -> 'max_score')::numeric, 0), 6),
                        case when scores[place] = nullif(max_scores[place], 0) then points[number] else 0 end
                    );
                end if;
                alone := alone + earned;
                if scale.adds_best_groups and earned > best_of_group[number] then
                    combined := combined + earned - best_of_group[number];
                    best_of_group[number] := earned;
                    place_of_group[number] := place;
                end if;
            end loop;
        else
            alone := coalesce(round(scores[place] * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;

        if score is null or alone > score then
            score := alone;
            places := array[place];
        end if;
        if combined > score then
            score := combined;
            places := place_of_group;
        end if;
        exit when score >= scale.max_score;
    end loop;

    score := trim_scale(score);
    if cardinality(places) > 1 then
        places := array(select distinct place from unnest(places) as place where place is not null order by place);
    end if;
end
$$;

grant execute on function best_by_groups(problem_scales, numeric[], numeric[], jsonb[]) to public;
