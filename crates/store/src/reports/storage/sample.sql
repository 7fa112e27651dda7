-- Measures each slot and the disk at most once a minute, and updates the moving average of their growth. The average
-- starts at zero, so that one busy minute raises no alert.
--
-- `disk_bytes`: size of the disk in bytes, or 0

with slots as (
    {slots}
),

dropped as (
    delete from storage_samples where slot <> '' and slot not in (select name from slots)
),

recent as (
    select slot from storage_samples where sampled_at > clock_timestamp() - interval '1 minute'
)

insert into storage_samples as before (slot, bytes, capacity)
select name, bytes, null
from slots
where name not in (select slot from recent)
union all
select
    '',
    ({databases}) + greatest((select max(bytes) from slots), pg_size_bytes(current_setting('max_wal_size'))),
    {disk_bytes}::bigint
where {disk_bytes} > 0 and '' not in (select slot from recent)
order by 1
on conflict (slot) do update
set
    growth = (
        select round((coalesce(before.growth, 0) * greatest(600 - seconds, 0) + excluded.bytes - before.bytes)::numeric
                     / greatest(seconds, 600), 3)
        from extract(epoch from excluded.sampled_at - before.sampled_at) as seconds
    ),
    bytes = excluded.bytes,
    capacity = excluded.capacity,
    sampled_at = excluded.sampled_at
