-- Deletes the items of expired rejudge batches.
--
-- $1: maximum number of rows
-- $2: retention in days

delete from rejudge_items
where ctid = any(array(
    select ctid
    from rejudge_items
    where batch_id = any(array(
        select id
        from rejudge_batches
        where finished_at < (select clock_timestamp() - $2 * interval '1 day')
    ))
    limit $1
))
