-- Converts a submission's `group_scores` to the form that `best_result()` reads, which is several times faster than JSON.
-- `names` is a JSON array. `earners` are the numbers of the groups that can add to a result, even if the points change.

create or replace function group_results_of(group_scores jsonb) returns group_results
language plpgsql immutable strict parallel safe as $$
declare
    results group_results := row(jsonb_path_query_array(group_scores, '$[*].name'), '{}', '{}', '{}');
    one jsonb;
begin
    for number in 1 .. jsonb_array_length(group_scores) loop
        one := group_scores -> number - 1;
        results.max_scores := results.max_scores || trim_scale((one -> 'max_score')::numeric);
        results.scores := results.scores || trim_scale((one -> 'score')::numeric);
        if results.scores[number] <> 0 or results.max_scores[number] = 0 then
            results.earners := results.earners || number::smallint;
        end if;
    end loop;
    return results;
end
$$;
