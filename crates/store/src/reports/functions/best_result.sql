-- Returns a user's result for a problem on a scale, and the places of the submissions that earned it. The three arrays
-- have an element for each submission, oldest first. Without a scale, the best score keeps its own points.
--
-- Each group keeps its share of the scale's points for that group. A submission with other groups keeps its share of
-- the total instead, and is only combined with those that have the same groups and points.

create or replace function best_result(
    scale problem_scales, scores numeric[], max_scores numeric[], group_scores jsonb[],
    out score numeric, out max_score numeric, out places integer[]
) language plpgsql immutable parallel safe as $$
declare
    best integer;
    groups jsonb;
    -- The groups of all submissions, side by side. Each distinct set of groups has its own range in these arrays.
    sets jsonb[];
    set_starts integer[];
    best_of_group numeric[];
    place_of_group integer[];
    this_set jsonb;
    start integer;
    size integer;
    alone numeric;
    combined numeric;
    earned numeric;
begin
    if scale.goes_by_groups is not true then
        for place in 1 .. cardinality(scores) loop
            if scores[place] is not null and (
                best is null or scores[place] * coalesce(nullif(max_scores[best], 0), 1) > scores[best] * max_scores[place]
                    and scores[place] > 0
            ) then
                best := place;
            end if;
        end loop;
        if best is not null then
            max_score := coalesce(scale.max_score, max_scores[best]);
            score := case
                when max_score = max_scores[best] then scores[best]
                else trim_scale(coalesce(round(scores[best] * max_score / nullif(max_scores[best], 0), 6), 0))
            end;
            places := array[best];
        end if;
        return;
    end if;

    for place in 1 .. cardinality(scores) loop
        continue when scores[place] is null or scores[place] = 0 and score is not null;
        groups := group_scores[place];
        size := coalesce(jsonb_array_length(groups), 0);
        this_set := jsonb_path_query_array(groups, '$[*].name');
        if this_set = scale.group_names then
            this_set := 'null';
            alone := 0;
        else
            this_set := this_set || jsonb_path_query_array(groups, '$[*].max_score');
            alone := coalesce(round(scores[place] * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;
        start := set_starts[array_position(sets, this_set)];
        if start is null and size > 0 then
            start := coalesce(cardinality(best_of_group), 0);
            sets := array_append(sets, this_set);
            set_starts := set_starts || start;
            best_of_group := best_of_group || array_fill(0::numeric, array[size]);
            place_of_group := place_of_group || array_fill(null::integer, array[size]);
        end if;

        combined := 0;
        for number in 1 .. size loop
            earned := (groups -> number - 1 -> 'score')::numeric;
            if this_set = 'null' then
                if scale.have_groups_changed then
                    -- A group that had no points has no share. It earns its new points if nothing else lost any.
                    earned := coalesce(
                        round(
                            earned * scale.group_points[number] / nullif((groups -> number - 1 -> 'max_score')::numeric, 0),
                            6
                        ),
                        case when scores[place] = nullif(max_scores[place], 0) then scale.group_points[number] else 0 end
                    );
                end if;
                alone := alone + earned;
            end if;
            if scale.adds_best_groups then
                if earned > best_of_group[start + number] then
                    best_of_group[start + number] := earned;
                    place_of_group[start + number] := place;
                end if;
                combined := combined + best_of_group[start + number];
            end if;
        end loop;
        if this_set <> 'null' then
            combined := coalesce(round(combined * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;

        if score is null or alone > score then
            score := alone;
            places := array[place];
        end if;
        if combined > score then
            score := combined;
            places := place_of_group[start + 1 : start + size];
        end if;
        exit when score >= scale.max_score;
    end loop;

    score := trim_scale(score);
    max_score := case when score is not null then scale.max_score end;
    if cardinality(places) > 1 then
        places := array(select distinct place from unnest(places) as place where place is not null order by place);
    end if;
end
$$;

grant execute on function best_result(problem_scales, numeric[], numeric[], jsonb[]) to public;
