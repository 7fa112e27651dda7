-- Only 0.5.0 named this column. The fair order uses that of `outbox_events`.
select judge_relay_drop_column('submissions', 'fair_tag');

drop function judge_relay_drop_column;
