-- Returns the tables that are empty, although a migration filled them and the service never empties them.
--
-- `service`: the service's role; null if it is the current one

select name
from (
    select 'controller_reports' where not exists (select 1 from controller_reports)
    union all
    select 'controller_state' where not exists (select 1 from controller_state)
    union all
    select 'event_log_start' where not exists (select 1 from event_log_start)
    union all
    select 'journey_statistics_mark' where not exists (select 1 from journey_statistics_mark)
    union all
    select 'lanes' where not exists (select 1 from lanes)
    union all
    select 'ledger' where not exists (select 1 from ledger)
    union all
    select 'sweeps' where not exists (select 1 from sweeps)
) as emptied (name)
-- Another role's policy may hide rows that the service can see.
where coalesce(current_user::text = {service}, true) or not row_security_active(name)
