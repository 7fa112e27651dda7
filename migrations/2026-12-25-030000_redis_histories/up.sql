-- While Redis has two masters, replicas of the service see different histories. They agree on `history` with the help of these.
alter table stream_marks
    -- When a replica last reached the master that has `history`.
    add column history_seen_at timestamptz,
    -- The last few histories before it, the newest first.
    add column replaced_histories jsonb not null default '[]';
