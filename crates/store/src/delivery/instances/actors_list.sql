-- Lists the actors of each live replica, as JSON for `InstanceActors`. Liveness is defined as in `instances::alive`.
--
-- `dead_after_seconds`: age of a heartbeat, in seconds, from which its replica is dead

select row_to_json(l)::text
from (
    select
        i.instance_id, i.hostname, i.started_at, a.reported_at,
        coalesce(a.drills, false) as drills,
        coalesce(a.actors, '[]') as actors
    from instances i
    left join instance_actors a using (instance_id)
    where i.heartbeat_at > clock_timestamp() - {dead_after_seconds} * interval '1 second'
        and i.heartbeat_at < clock_timestamp() + {dead_after_seconds} * interval '1 second'
    order by i.hostname, i.instance_id
) l
