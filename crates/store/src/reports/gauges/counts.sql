-- Returns (kind, label, value) for live attempts, open dead letters, quarantined rows and open data losses.

select 'attempts', state, count(*)
from judge_attempts
where finished_at is null
group by state
union all
select 'dead_letters', cause_class, count(*)
from dead_letters
where resolved_at is null
group by cause_class
union all
select 'quarantined', '', count(*) + (select count(*) from own_events where state = 'quarantined')
from outbox_events
where quarantined_at is not null
union all
select 'data_losses', '', count(*)
from data_losses
where is_confirmed and acknowledged_at is null
union all
select 'event_gaps', '', (select count(*) from missed_events) + count(*)
from consumer_groups
where lacks_room and lost_from is not null
