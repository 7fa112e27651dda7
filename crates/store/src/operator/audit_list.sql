-- Lists audit log entries as JSON, newest first. The tenant's entries and the shared ones are two scans of one index,
-- so the entries of other tenants are never read.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `has_word` says whether the submission
-- `s` has the folded `word`, and `submissions_max` how many submissions of a bulk action count.
--
-- $1: tenant
-- $2: only entries with a lower id
-- $3: target, or null
-- $4: actor, or null
-- $5: action or its prefix, such as `lane`, or null
-- $6: earliest time, or null
-- $7: end of the time range (exclusive), or null
-- $8: page size
-- $9: words that must all occur in an entry or in one of its submissions
-- $10: actions that match without these words
-- $11: the same words, folded

with matching as not materialized (
    select id, at, actor, action, target, outcome, tenant, details
    from operator_actions
    where id < $2
        and {index_condition}
        and ($3::text is null or target = $3)
        and ($4::text is null or actor = $4)
        and ($5::text is null or action = $5 or starts_with(action, $5 || '.'))
        and ($6::timestamptz is null or at >= $6)
        and ($7::timestamptz is null or at < $7)
        and (
            action = any($10::text[])
            or cardinality($9::text[]) = 0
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
                    where tenant = $1
                        and submission_id = case when affected.id ~ '^[0-9a-f]{{8}}(-[0-9a-f]{{4}}){{3}}-[0-9a-f]{{12}}$' then affected.id::uuid end
                    offset 0
                ) s on true
                where not exists (
                    select
                    from (select unnest($9) as typed, unnest($11::text[]) as word) words
                    where (
                        strpos(
                            lower(concat_ws(' ', actor, action, target, outcome, details ->> 'reason') collate "C"),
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
    (select * from matching where tenant = $1 order by id desc limit $8)
    union all
    (select * from matching where tenant is null order by id desc limit $8)
) a
order by a.id desc
limit $8
