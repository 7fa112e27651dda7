-- Subquery of all statements over a `Selection`: the submissions that match it. A filter that is null matches all.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `scan_limit` bounds the index scan
-- before the other filters apply, or is empty.
--
-- $1: tenant
-- $2: submission ids; if given, they are the `index_condition`
-- $3: user id
-- $4: problem id
-- $5: contest id
-- $6: course id
-- $7: current verdict
-- $8: state, `open` or `excluded`
-- $9: earliest submission time
-- $10: end of the time range (exclusive)
-- $11: external id
-- $12: lane
-- $13: seconds for which an open submission has not changed
-- $14: lower bound of the ids (exclusive)
-- $15: upper bound of the ids (exclusive)

select s.*
from (
    select *
    from submissions
    where tenant = $1
        and {index_condition}
        and id > $14
        and id < $15 {scan_limit}
) s
where ($3::text is null or s.user_id = $3)
    and ($4::text is null or s.problem_id = $4)
    and ($5::text is null or s.contest_id = $5)
    and ($6::text is null or s.course_id = $6)
    and ($7::text is null or s.verdict = $7)
    and (
        $8::text is null
        or s.state = $8
        or $8 = 'open' and s.state in ('pending', 'judging', 'parked')
        or $8 = 'excluded' and s.excluded_at is not null
    )
    and ($9::timestamptz is null or s.created_at >= $9)
    and ($10::timestamptz is null or s.created_at < $10)
    and ($11::text is null or s.external_id = $11)
    and ($12::text is null or s.lane = $12)
    and (
        $13::int is null
        or s.state in ('pending', 'judging') and s.updated_at < clock_timestamp() - $13 * interval '1 second'
    )
