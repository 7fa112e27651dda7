-- Lists what may explain a change in the statistics, newest first: pauses of lanes, rejudges and new versions.
--
-- `end`: end of the range (exclusive)
-- `tenant`: the tenant whose rejudges are listed
-- `lane`: the lane whose pauses are listed, or null for all

select at, action, target, actor, case when action = 'rejudge_batch.create' then {name} else target end
from operator_actions
where at >= {start}
    and at < {end}
    and outcome = 'done'
    and (
        action in ('lane.pause', 'lane.resume') and ({lane}::text is null or target = {lane})
        or action = 'rejudge_batch.create' and tenant = {tenant}
    )
union all
select at, 'version', version, null, version
from version_changes
where at >= {start} and at < {end}
order by at desc
limit {markers_max}
