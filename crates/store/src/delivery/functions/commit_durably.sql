-- Makes the current transaction wait for the disk when it commits, even in a backend's session that has turned this
-- off. Every other value of the setting already does, so it's left alone.

create or replace function commit_durably() returns void language plpgsql as $$
begin
    if pg_catalog.current_setting('synchronous_commit') = 'off'::text then
        set local synchronous_commit = on;
    end if;
end
$$;
