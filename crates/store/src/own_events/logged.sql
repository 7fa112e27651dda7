-- Returns the own events after a cursor. If the log does not have the cursor's event, reading resumes by time.
--
-- $1, $2, $3: the cursor's position, event id and time, or nulls
-- $4: seconds to go back from that time, or from the present
-- $5: page size

select position, id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version, occurred_at, logged_at
from event_log
where aggregatetype <> 'submission'
    -- Most installations have none. They need not search the log for a time whenever it grows.
    and (select max(position) from event_log where aggregatetype <> 'submission') is not null
    and position > (
        select coalesce(
            (select position from event_log where position = $1 and id = $2 and logged_at = $3),
            event_log_position_before(coalesce($3, clock_timestamp()) - $4 * interval '1 second')
        )
    )
order by position
limit $5
