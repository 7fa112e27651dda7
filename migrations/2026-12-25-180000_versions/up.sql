-- When a replica started with another version than the one before it. The dashboard marks these times in its charts.
create table version_changes (
    at timestamptz primary key default clock_timestamp(),
    version text collate "C" not null
);

-- A trigger, so that going back to a version that does not know this table is recorded too.
create function note_version() returns trigger language plpgsql as $$
begin
    if new.version is distinct from (select version from version_changes order by at desc limit 1) then
        insert into version_changes (version) values (new.version) on conflict do nothing;
    end if;
    return null;
end
$$;

create trigger instances_version after insert on instances for each row execute function note_version();
