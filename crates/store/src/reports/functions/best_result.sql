-- Returns a user's result for a problem on a scale, and the places of the submissions that earned it. The three arrays
-- have an element for each submission, oldest first. Without a scale, the best score keeps its own points.
--
-- Each group keeps its share of the scale's points for that group. A submission with other groups keeps its share of
-- the total instead, and is only combined with those that have the same groups and points.

create or replace function best_result(
    scale problem_scales, scores numeric[], max_scores numeric[], groups group_results[],
    out score numeric, out max_score numeric, out places integer[]
) language plpgsql immutable parallel safe as $$
declare
    best integer;
    scale_names text;
    -- The reader's search path may not contain the type.
    own record;
    is_rescaled boolean;
    -- The groups of all submissions, side by side. Each distinct set of groups has its own range in these arrays.
    best_of_group numeric[];
    place_of_group integer[];
    -- The scale's own set is ''.
    sets text[];
    set_starts integer[];
    set_totals numeric[];
    own_set text;
    set_number integer := 0;
    start integer;
    total numeric;
    number integer;
    best_places integer[];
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

    scale_names := scale.group_names;
    for place in 1 .. cardinality(scores) loop
        continue when scores[place] is null or scores[place] = 0 and score is not null;
        own := coalesce(groups[place], '(,{},{},{})');
        own_set := case when own.names = scale_names then '' else concat(own.names, ' ', own.max_scores) end;
        if own_set is distinct from sets[set_number] then
            set_totals[set_number] := total;
            set_number := array_position(sets, own_set);
            if set_number is null then
                sets := sets || own_set;
                set_number := cardinality(sets);
                set_starts[set_number] := coalesce(cardinality(best_of_group), 0);
                best_of_group := best_of_group || array_fill(0::numeric, array[cardinality(own.scores)]);
                place_of_group := place_of_group || array_fill(0, array[cardinality(own.scores)]);
            end if;
            start := set_starts[set_number];
            total := coalesce(set_totals[set_number], 0);
            is_rescaled := own_set = '' and scale.have_groups_changed;
        end if;

        alone := 0;
        foreach number in array own.earners loop
            earned := case
                when not is_rescaled then own.scores[number]
                -- A group that had no points has no share. It earns its new points if nothing else lost any.
                when own.max_scores[number] = 0 then
                    case when scores[place] = nullif(max_scores[place], 0) then scale.group_points[number] else 0 end
                when own.scores[number] = own.max_scores[number] then scale.group_points[number]
                else round(own.scores[number] * scale.group_points[number] / own.max_scores[number], 6)
            end;
            alone := alone + earned;
            if scale.adds_best_groups and earned > best_of_group[start + number] then
                total := total + earned - best_of_group[start + number];
                best_of_group[start + number] := earned;
                place_of_group[start + number] := place;
            end if;
        end loop;
        combined := total;
        if own_set <> '' then
            alone := coalesce(round(scores[place] * scale.max_score / nullif(max_scores[place], 0), 6), 0);
            combined := coalesce(round(total * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;

        if score is null or alone > score then
            score := alone;
            best_places := array[place];
        end if;
        if combined > score then
            score := combined;
            best_places := place_of_group[start + 1 : start + cardinality(own.scores)];
        end if;
        exit when score >= scale.max_score;
    end loop;

    score := trim_scale(score);
    max_score := case when score is not null then scale.max_score end;
    -- This sorts them and drops the repeats. A query would take longer than all of the above.
    for place in 1 .. cardinality(scores) loop
        if place = any(best_places) then
            places := places || place;
        end if;
    end loop;
end
$$;

grant execute on function best_result(problem_scales, numeric[], numeric[], group_results[]) to public;
