-- Remembers how far each consumer group has acknowledged and how far own events have been copied, so that a loss in
-- Redis skips no events, and records the events that were missed anyway.

alter table consumer_groups
    -- The group has acknowledged every event that was published before this time. Null if that isn't known yet.
    add column acknowledged_until timestamptz,
    -- Whether it had an unacknowledged event at that position.
    add column is_behind boolean not null default false,
    -- The period that has yet to be compared with the stream after a loss. `lost_from` is null once that's done.
    add column lost_from timestamptz,
    add column lost_until timestamptz,
    -- Whether the event at `lost_from` is waiting for memory in Redis.
    add column lacks_room boolean not null default false;

-- For `own-events`: the own events after this position of the event log aren't in the stream yet.
alter table stream_marks add column copied_through bigint;

-- A row stays until an operator acknowledges it. It gets a new ID when its period grows, so that nobody acknowledges
-- more than they've seen.
create table missed_events (
    id uuid primary key default gen_random_uuid(),
    stream text collate "C" not null,
    -- Empty for own events, which never entered their stream.
    group_name bytea not null,
    missed_from timestamptz not null,
    missed_until timestamptz not null,
    -- Only own events can be counted.
    events bigint,
    unique (stream, group_name)
);
