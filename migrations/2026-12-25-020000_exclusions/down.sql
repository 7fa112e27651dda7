update submissions set excluded_at = null where excluded_at is not null;
drop function count_exclusion, record_accept cascade;
drop table accepted_submissions, rejudge_keys;
drop index rejudge_items_unjudged;
alter table submissions drop column excluded_at, drop column exclusion_reason;
