-- Lists audit log entries as JSON, newest first. The tenant's entries and the shared ones are two scans of one index,
-- so the entries of other tenants are never read.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `has_word` says whether the submission
-- `s` has the folded `word`, and `submissions_max` how many submissions of a bulk action count.
--
-- `before`: only entries with a lower id
-- `action`: action or its prefix, such as `lane`, or null
-- `from`: earliest time, or null
-- `to`: end of the time range (exclusive), or null
-- `typed_words`: words that must all occur in an entry or in one of its submissions
-- `labels`: object with what the reader sees for an action, or for a LIKE pattern of an outcome or a target
-- `words`: the same words, folded

with matching as not materialized (
    select id, at, actor, action, target, outcome, tenant, details
    from operator_actions
    where id < {before}
        and {index_condition}
        and ({target}::text is null or target = {target})
        and ({actor}::text is null or actor = {actor})
        and ({action}::text is null or action = {action} or starts_with(action, {action} || '.'))
        and ({from}::timestamptz is null or at >= {from})
        and ({to}::timestamptz is null or at < {to})
        and (
            cardinality({typed_words}::text[]) = 0
            or exists (
                select
                -- A target that is no submission stands for the entry alone.
                from jsonb_array_elements_text(
                    jsonb_build_array(target)
                    || jsonb_path_query_array(details, '$.submissions[0 to {submissions_max} - 1]')
                ) as affected (id)
                left join lateral (
                    select *
                    from submission_search
                    where tenant = {tenant}
                        and submission_id = case when affected.id ~ '^[0-9a-f]{{8}}(-[0-9a-f]{{4}}){{3}}-[0-9a-f]{{12}}$' then affected.id::uuid end
                    offset 0
                ) s on true
                where not exists (
                    select
                    from (select unnest({typed_words}::text[]) as typed, unnest({words}::text[]) as word) words
                    where (
                        strpos(
                            lower(concat_ws(
                                ' ', actor, action, target, outcome, details ->> 'reason',
                                {labels}::jsonb ->> action,
                                {labels}::jsonb ->> case when outcome = 'done' then 'done' else 'refused' end,
                                -- Only sentences need the patterns, which are slower.
                                case when outcome <> 'done' or strpos(target, ' ') > 0 then (
                                    select string_agg(value, ' ')
                                    from jsonb_each_text({labels}::jsonb)
                                    where outcome like key escape '' or target like key escape ''
                                ) end
                            ) collate "C"),
                            lower(typed collate "C")
                        ) > 0
                        or s.submission_id is not null and ({has_word})
                    ) is not true
                )
            )
        )
)

select row_to_json(a)::text
from (
    (select * from matching where tenant = {tenant} order by id desc limit {limit})
    union all
    (select * from matching where tenant is null order by id desc limit {limit})
) a
order by a.id desc
limit {limit}
