drop trigger judge_attempts_queued on judge_attempts;
drop function queue_judging_events;
drop table judging_event_subscriptions;
