drop function submission_mode, decide_modes, cutover_bucket;
alter table results drop column verdict_order;
drop table submission_keys, cutover_rules;
