-- Returns the version of a problem for each trial that its verification still waits for, in all tenants. A trial that
-- waits in a paused lane is left out, because it takes no slot.
--
-- `is_checker_only`: leaves out the verifications that judge solutions

select s.id, p.tenant, p.problem_id, p.number as version
from verifications v
cross join lateral jsonb_path_query(v.plan, '$.entries[*]') as entry
cross join lateral (select * from submissions where id = (entry ->> 'submission')::uuid offset 0) s
cross join lateral (select * from problem_versions where id = v.version_id offset 0) p
where v.finished_at is null
    and (v.is_checker_only or not {is_checker_only})
    and v.deadline_at > clock_timestamp()
    and entry ->> 'ending' is null
    and not (s.state = 'pending' and s.lane in (select name from lanes where paused))
order by v.id
