-- The event log, which the feed, webhooks and CDC read. Rows are only appended, by append_event_log(), and expire from the start.
create table event_log (
    -- Consecutive. A reader that sees one position also sees all lower ones.
    position bigint primary key,
    id uuid not null,
    tenant text collate "C" not null,
    aggregatetype text collate "C" not null,
    aggregateid text collate "C" not null,
    type text collate "C" not null,
    payload jsonb not null,
    sequence bigint not null,
    schema_version integer not null,
    occurred_at timestamptz not null,
    -- Never decreases, so a time is found by bisection, without an index.
    logged_at timestamptz not null
);

create index event_log_by_tenant on event_log (tenant, position);

-- The last event that retention has deleted: the oldest valid cursor.
create table event_log_start (
    only_row boolean primary key default true check (only_row),
    position bigint not null,
    id uuid not null,
    logged_at timestamptz not null
);

insert into event_log_start (position, id, logged_at) values (0, '00000000-0000-0000-0000-000000000000', 'epoch');

-- The newest cursor. A row that every append updated would pile up versions while a snapshot is open.
create view event_log_head as
(select position, id, logged_at from event_log order by position desc limit 1)
union all
select position, id, logged_at from event_log_start where only_row
order by position desc limit 1;

-- Events that are not in the log yet. A row either names the outbox events of one statement, or holds one event of another source.
-- It is inserted under the aggregate's lock, so `number` has the order of each aggregate.
create table event_log_queue (
    transaction_id bigint not null default pg_current_xact_id()::text::bigint,
    number bigint generated always as identity,
    outbox_ids uuid[],
    id uuid,
    tenant text collate "C",
    aggregatetype text collate "C",
    aggregateid text collate "C",
    type text collate "C",
    payload jsonb,
    sequence bigint,
    schema_version integer,
    occurred_at timestamptz,
    primary key (transaction_id, number),
    constraint event_log_queue_complete check (
        outbox_ids is not null
        or num_nulls(id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version, occurred_at) = 0)
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 5000, vacuum_truncate = false);

alter table event_log_queue alter outbox_ids set storage external;

-- Outbox events that wait for a repair or a skip, and the later events of their submissions.
create table event_log_held (
    submission_id uuid not null,
    sequence bigint not null,
    event_id uuid not null,
    primary key (submission_id, sequence, event_id)
);

-- Named readers of the feed, for their lag. They have processed everything up to `position`.
create table feed_readers (
    tenant text collate "C" not null,
    name text collate "C" not null,
    position bigint not null,
    seen_at timestamptz not null default clock_timestamp(),
    primary key (tenant, name)
) with (fillfactor = 25);

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- A trigger, so that the events of every writer are queued, also those of a replica that predates the log.
create function queue_outbox_events() returns trigger language plpgsql as $$
declare
    ids uuid[];
begin
    ids := array(select event_id from added where destination = 'events' and superseded_at is null);
    if pg_catalog.cardinality(ids) > 0 then
        insert into @schema@.event_log_queue (outbox_ids) values (ids);
    end if;
    return null;
end
$$;

-- Is the event in quarantine, or will StreamPublisher put it there? Only large payloads are converted to text.
create function event_needs_repair(published_at timestamptz, quarantined_at timestamptz, payload jsonb) returns boolean
language sql stable as $$
    select published_at is null and (
        quarantined_at is not null or jsonb_typeof(payload) <> 'object'
        or (pg_column_size(payload) > 2000 or pg_column_compression(payload) is not null) and octet_length(payload::text) > 65536)
$$;

-- Moves about `batch` committed events from the queue to the log. Returns how many it took, or null if another writer is active.
-- With `release_held` it first takes the held events that nothing blocks any more.
create function append_event_log(batch integer, release_held boolean) returns bigint language plpgsql as $$
declare
    -- The session remembers the last snapshot in which it emptied the queue, and scans only the transactions that had not committed
    -- by then. So it does not visit deleted rows again and again while an open snapshot keeps them. The setting is rolled back with
    -- the transaction and ends with the connection, so it cannot survive a failover or restore.
    queue constant oid := $name$@schema@.event_log_queue$name$::regclass;
    setting constant text := 'judge_relay.emptied_' || queue;
    emptied constant pg_snapshot := coalesce(nullif(current_setting(setting, true), ''), '1:1:');
    snapshot pg_snapshot;
    chosen tid[];
    has_more boolean;
    released uuid[] := '{}';
    taken bigint;
begin
    -- The lock is released after the commit has become visible, and each statement below takes a new snapshot.
    if not pg_try_advisory_xact_lock(1701211239, queue::integer) then
        return null;
    end if;

    select pg_current_snapshot(), array_agg(ctid) filter (where ahead < batch), bool_or(ahead >= batch)
    into snapshot, chosen, has_more
    from (
        select ctid, sum(events) over (order by number) - events as ahead
        from (
            select ctid, number, coalesce(cardinality(outbox_ids), 1) as events
            from (
                select ctid, number, outbox_ids from @schema@.event_log_queue
                where transaction_id >= pg_snapshot_xmax(emptied)::text::bigint
                union all
                select ctid, number, outbox_ids from @schema@.event_log_queue
                where transaction_id = any(array(select pg_snapshot_xip(emptied)::text::bigint))
            ) committed
            order by number limit batch + 1
        ) oldest
    ) counted;
    -- A snapshot does not list its own transaction as running.
    if has_more is not true and pg_current_xact_id_if_assigned() is null then
        perform set_config(setting, snapshot::text, false);
    end if;

    if release_held then
        with checked as (
            select h.ctid, h.submission_id, h.sequence, bool_or(o.needs_repair) over earlier as is_blocked
            from @schema@.event_log_held h
            left join lateral (
                select superseded_at is null and @schema@.event_needs_repair(published_at, quarantined_at, payload) as needs_repair
                from @schema@.outbox_events where event_id = h.event_id offset 0) o on true
            window earlier as (partition by h.submission_id order by h.sequence)
        ), deleted as (
            delete from @schema@.event_log_held
            where ctid = any(array(select ctid from checked where is_blocked is not true order by submission_id, sequence limit batch))
            returning event_id
        )
        select array(select event_id from deleted) into released;
    end if;
    if chosen is null and cardinality(released) = 0 then
        return 0;
    end if;

    -- A position that a reader has seen must survive a crash.
    if current_setting('synchronous_commit') = 'off' then
        perform set_config('synchronous_commit', 'on', true);
    end if;

    with queued as (
        delete from @schema@.event_log_queue where ctid = any(chosen) returning *
    ), named as (
        select 0::bigint as number, unnest(released) as id
        union all
        select number, unnest(outbox_ids) from queued
    ), event as materialized (
        select named.number, named.id, o.*
        from named cross join lateral (
            select coalesce(payload ->> 'tenant', (select s.tenant from @schema@.submissions s where s.id = aggregate_id)) as tenant,
                   aggregate_type as aggregatetype, aggregate_id::text collate "C" as aggregateid, event_type as type, payload,
                   aggregate_sequence as sequence, schema_version::integer, occurred_at, aggregate_id as submission_id,
                   @schema@.event_needs_repair(published_at, quarantined_at, payload) as needs_repair
            from @schema@.outbox_events where event_id = named.id and superseded_at is null offset 0) o
        union all
        select number, id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version, occurred_at,
               case when aggregatetype = 'submission' and type = 'SubmissionJudging' then aggregateid::uuid end, false
        from queued where outbox_ids is null
    ), invalid as materialized (
        select submission_id, sequence from event where needs_repair
    ), blocked as materialized (
        select e.submission_id, e.sequence, e.id, e.type from event e
        where (exists (select from invalid) or exists (select from @schema@.event_log_held))
          and (exists (select from @schema@.event_log_held h where h.submission_id = e.submission_id and h.sequence <= e.sequence)
               or exists (select from invalid i where i.submission_id = e.submission_id and i.sequence <= e.sequence))
    ), held as (
        -- A blocked SubmissionJudging is dropped: it would be out of date by the time of the repair.
        insert into @schema@.event_log_held select submission_id, sequence, id from blocked where type <> 'SubmissionJudging'
        on conflict do nothing
    ), head as materialized (
        select position, greatest(logged_at, clock_timestamp()) as logged_at from @schema@.event_log_head
    ), logged as (
        insert into @schema@.event_log (position, id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version,
                                        occurred_at, logged_at)
        select (select position from head) + row_number() over (order by number, sequence, id), id, tenant, aggregatetype,
               aggregateid, type, payload, sequence, schema_version, occurred_at, (select logged_at from head)
        from event where tenant is not null and id not in (select id from blocked)
    )
    select count(*) into taken from event;
    return taken;
end
$$;

-- The last position that was logged before this time, or the start of the log.
create function event_log_position_before(instant timestamptz) returns bigint language plpgsql stable as $$
declare
    low bigint := (select position from @schema@.event_log_start);
    high bigint := (select position from @schema@.event_log_head);
    middle bigint;
begin
    while low < high loop
        middle := (low + high + 1) / 2;
        if (select logged_at from @schema@.event_log where position >= middle order by position limit 1) < instant then
            low := middle;
        else
            high := middle - 1;
        end if;
    end loop;
    return low;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

revoke all on function append_event_log(integer, boolean) from public;

-- From here to the commit no event can be written, so each is queued exactly once: below, or by the trigger.
create trigger outbox_events_queued after insert on outbox_events referencing new table as added
    for each statement execute function queue_outbox_events();

-- The log begins with the unpublished events, those of the last seven days, and all later ones of the same submissions.
with recent as (
    select aggregate_id, aggregate_sequence from outbox_events
    where destination = 'events' and published_at >= (select clock_timestamp() - interval '7 days')
    union all
    select aggregate_id, aggregate_sequence from outbox_events
    where destination = 'events' and published_at is null and superseded_at is null and quarantined_at is null
    union all
    select aggregate_id, aggregate_sequence from outbox_events where destination = 'events' and quarantined_at is not null
), event as (
    select o.event_id, o.aggregate_sequence, max(o.occurred_at) over (partition by o.aggregate_id order by o.aggregate_sequence) as at
    from (select aggregate_id, min(aggregate_sequence) as sequence from recent group by 1) oldest
    join outbox_events o on o.aggregate_id = oldest.aggregate_id and o.aggregate_sequence >= oldest.sequence
    where o.destination = 'events' and o.superseded_at is null
)
insert into event_log_queue (outbox_ids)
select array_agg(event_id)
from (select event_id, row_number() over (order by at, aggregate_sequence) / 100 as chunk from event) chunked
group by chunk order by chunk;
