-- The lane of runs. It comes last, and leaves the positions before it to the operator's own lanes.
insert into lanes (name, weight, in_flight_cap, position)
select 'run', 1, 8, greatest(max(position) + 1, 1000) from lanes
on conflict (name) do nothing;

-- The transaction that deletes runs sets judge_relay.skip_archive.
create or replace function queue_for_archive() returns trigger language plpgsql as $$
begin
    if exists (select from archive_switch) and current_setting('judge_relay.skip_archive', true) is distinct from 'on' then
        insert into archive_queue (line)
        select format('{"table": "%s", "row": %s}', tg_table_name, to_jsonb(deleted)) from deleted;
    end if;
    return null;
end
$$;

do $$ begin
    execute format('alter function queue_for_archive() set search_path = %I, pg_temp', current_schema());
end $$;
