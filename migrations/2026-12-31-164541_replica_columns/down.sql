drop function judge_relay_drop_column;

alter table rejudge_batches add column if not exists format_version integer not null default 1;
alter table instances
    add column if not exists supports_problems boolean not null default true,
    add column if not exists supports_jobs boolean not null default true;
