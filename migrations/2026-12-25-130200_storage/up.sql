-- The last measurement of each replication slot and of the disk. Growth needs a memory that outlives a replica and that
-- `judge-relay status` can read.
create table storage_samples (
    -- A slot's name, or empty for the disk.
    slot text collate "C" primary key,
    bytes bigint not null,
    -- Bytes per second, averaged over about ten minutes. Null until the second measurement.
    growth double precision,
    -- The size of the disk.
    capacity bigint,
    sampled_at timestamptz not null default clock_timestamp()
) with (fillfactor = 50);
