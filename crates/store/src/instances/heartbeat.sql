-- Records a heartbeat. `started_at` is the start of the current unbroken series; a clock that jumped back also breaks
-- it.
--
-- $1: instance id
-- $2: host name
-- $3: version
-- $4: longest gap in seconds that does not break the series
-- $5: features

insert into instances (instance_id, hostname, version, supports_problems, supports_jobs, features)
values ($1, $2, $3, true, true, $5)
on conflict (instance_id) do update
set
    heartbeat_at = clock_timestamp(),
    started_at = case
        when instances.heartbeat_at >= clock_timestamp() - $4 * interval '1 second'
            and instances.heartbeat_at <= clock_timestamp()
            then instances.started_at
        else clock_timestamp()
    end
