-- Returns (kind, label, value) for live attempts, open dead letters, quarantined rows, open data losses, and dead
-- tuples of the busiest tables.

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
select 'quarantined', '', count(*)
from outbox_events
where quarantined_at is not null
union all
select 'data_losses', '', count(*)
from data_losses
where is_confirmed and acknowledged_at is null
union all
select 'dead_rows', relname, n_dead_tup
from pg_stat_user_tables
where relid = any('{submissions, outbox_events, judge_attempts, lane_clocks}'::regclass[])
