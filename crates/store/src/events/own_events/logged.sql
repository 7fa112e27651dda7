-- Returns the own events after a cursor. If the log does not have the cursor's event, reading resumes by time, or
-- with any older events that were still waiting to be copied.
--
-- `position`, `event_id`, `logged_at`: the cursor's position, event id and time, or nulls
-- `back_seconds`: seconds to go back from that time, or from the present

select {columns}
from event_log
where aggregatetype <> 'submission'
    -- Most installations have none. They need not search the log for a time whenever it grows.
    and (select max(position) from event_log where aggregatetype <> 'submission') is not null
    and position > (
        select coalesce(
            (
                select position
                from event_log
                where position = {position} and id = {event_id} and logged_at = {logged_at}
            ),
            least(
                event_log_position_before(coalesce({logged_at}, clock_timestamp()) - {back_seconds} * interval '1 second'),
                (select copied_through from stream_marks where destination = 'own-events')
            )
        )
    )
order by position
limit {limit}
