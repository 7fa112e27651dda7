-- The last position that was logged before `time`. Unlike the function, it also finds events before the log's start.
select case
    when {time} > s.logged_at then event_log_position_before({time})
    else (select coalesce(max(position), 0) from event_log where position <= s.position and logged_at < {time})
end
from event_log_start s
