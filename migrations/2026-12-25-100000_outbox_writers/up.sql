-- The transaction that put a row into the queue. A claim compares it with its previous snapshot, and so finds new rows without
-- reading the published ones. Null in older rows, which the first scan of a replica finds.
alter table outbox_events add column written_by bigint;
alter table outbox_events alter column written_by set default pg_current_xact_id()::text::bigint;

create index outbox_events_new on outbox_events (written_by)
    where written_by is not null and published_at is null and superseded_at is null and quarantined_at is null;

-- A row that returns to the queue, or moves in it, counts as new. A BEFORE trigger would lock every updated row once more.
-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

create function note_outbox_writer() returns trigger language plpgsql as $$
begin
    update @schema@.outbox_events set written_by = default where event_id = new.event_id;
    return null;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

create trigger outbox_events_requeued
    after update of published_at, superseded_at, quarantined_at, destination, fair_tag on outbox_events for each row
    when (coalesce(new.published_at, new.superseded_at, new.quarantined_at) is null)
    execute function note_outbox_writer();
