-- Writes the next watermark unless another replica has just done so, and returns the newest one. The commit waits for
-- the disk and for standbys, like that of a submission.
--
-- `system`: the server's system identifier
-- `timeline`: the server's timeline

with newest as (
    select *
    from watermarks
    order by number desc
    limit 1
),

-- A new server may lack commits after the newest watermark. Record that as an unconfirmed loss.
moved as (
    insert into data_losses (id, after_number, lost_from, is_confirmed)
    select {loss_id}, number, written_at, false
    from newest
    where (system, timeline) <> ({system}, {timeline})
    on conflict do nothing
),

written as (
    insert into watermarks (number, system, timeline, origin)
    select
        coalesce((select number from newest), 0) + 1, {system}, {timeline},
        current_database() || ' ' || 'watermarks'::regclass::oid
    where not exists (
        select 1
        from newest
        where written_at between clock_timestamp() - interval '900 ms' and clock_timestamp()
    )
    on conflict do nothing
    returning *
),

expired as (
    delete from watermarks
    where number = (select number - 10000 from written)
)

select number, timeline, written_at
from (table written union all table newest) w
order by number desc
limit 1
