create or replace function queue_for_archive() returns trigger language plpgsql as $$
begin
    if exists (select from archive_switch) then
        insert into archive_queue (line) select format('{"table": "%s", "row": %s}', tg_table_name, to_jsonb(deleted)) from deleted;
    end if;
    return null;
end
$$;

do $$ begin
    execute format('alter function queue_for_archive() set search_path = %I, pg_temp', current_schema());
    if not exists (select from submissions where lane = 'run') then
        delete from lane_clocks where lane = 'run';
        delete from lanes where name = 'run';
    end if;
end $$;
