-- While the archive is on, deleted history moves to archive_queue, and stays there until it is in a verified file. Triggers do the
-- move, so nothing escapes through a cascade, a replica without the directory or a replica of the previous version.

-- Has its one row while the archive is on.
create table archive_switch (
    is_on boolean primary key default true check (is_on)
);

create table archive_queue (
    id bigint generated always as identity primary key,
    -- A line of the file: {"table": …, "row": …}.
    line text collate "C" not null,
    queued_at timestamptz not null default clock_timestamp()
);

-- Outbox rows that came back from the archive. Their submission may be gone, so retention finds them here.
create table restored_events (
    event_id uuid primary key,
    restored_at timestamptz not null default clock_timestamp()
);
create index restored_events_by_time on restored_events (restored_at);

create function queue_for_archive() returns trigger language plpgsql as $$
begin
    if exists (select from archive_switch) then
        insert into archive_queue (line) select format('{"table": "%s", "row": %s}', tg_table_name, to_jsonb(deleted)) from deleted;
    end if;
    return null;
end
$$;

do $$
declare
    tables constant text[] := '{submissions, judge_requests, judge_attempts, results, outbox_events, dead_letters, own_events,
                                outbox_repairs, operator_actions}';
    name text;
begin
    execute format('alter function queue_for_archive() set search_path = %I, pg_temp', current_schema());
    -- Running replicas write these tables in several orders. To avoid a deadlock, stop autovacuum first, which holds up no writer,
    -- and then take all locks quickly or none.
    execute format('lock %s in share update exclusive mode', array_to_string(tables, ', '));
    set local lock_timeout = '200ms';
    for tries_left in reverse 1000..0 loop
        begin
            execute format('lock %s in share row exclusive mode', array_to_string(tables, ', '));
            exit;
        exception when lock_not_available then
            if tries_left = 0 then
                raise;
            end if;
            perform pg_sleep(0.4);
        end;
    end loop;
    foreach name in array tables loop
        execute format('create trigger %I after delete on %I referencing old table as deleted
                        for each statement execute function queue_for_archive()', name || '_archived', name);
    end loop;
end
$$;
