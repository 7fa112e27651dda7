-- Lists what may explain a change in the statistics, newest first: pauses of lanes, rejudges and new versions.
--
-- $1: start of the range
-- $2: end of the range (exclusive)
-- $3: the tenant whose rejudges are listed
-- $4: the lane whose pauses are listed, or null for all
-- $5: maximum number of rows

select at, action, target, actor, details ->> 'reason'
from operator_actions
where at >= $1
    and at < $2
    and outcome = 'done'
    and (
        action in ('lane.pause', 'lane.resume') and ($4::text is null or target = $4)
        or action = 'rejudge_batch.create' and tenant = $3
    )
union all
select at, 'version', version, null, null
from version_changes
where at >= $1 and at < $2
order by at desc
limit $5
