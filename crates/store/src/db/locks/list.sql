-- Returns the locks of other sessions that hold the service up: the process, the table if it is known, and whether reads
-- are blocked too. The process of a prepared transaction is 0. No table is read, because any of them may be locked.
--
-- `endpoint_lockers`: ids of transactions that have locked a row of `webhook_endpoints`
-- `tables`: the service's; a site may have others in the same schema

with recursive locks as materialized (
    select * from pg_locks
),

own as (
    select pid
    from pg_stat_activity
    where datname = current_database()
        and application_name in ('judge-relay engine', 'judge-relay edge', 'judge-relay heartbeat')
),

waits as (
    -- A session that waits for a row holds a lock of the type `tuple`, which names the table.
    select
        pid,
        coalesce(relation, (select relation from locks where pid = awaited.pid and locktype = 'tuple' limit 1))
            as relation
    from locks awaited
    where not granted
),

nearest (pid, relation, is_awaited, blocks_reads) as (
    select unnest(pg_blocking_pids(pid)), relation, true, false
    from waits
    where pid in (select pid from own)
    union all
    select pid, to_regclass('webhook_endpoints')::oid, true, false
    from locks
    where granted and transactionid::text = any({endpoint_lockers})
    union all
    -- The service gives up its waits and tries again later, so a lock that blocks all writes counts without a wait.
    select pid, relation, false, mode = 'AccessExclusiveLock'
    from locks
    where locktype = 'relation'
        and mode in ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
        and database = (select oid from pg_database where datname = current_database())
        and (select relname::text = any({tables}) and relnamespace = to_regnamespace(quote_ident(current_schema()))
             from pg_class where oid = relation)
),

-- A session that itself waits for the table only stands in the queue. The holder is at its head.
found as (
    select * from nearest
    union
    select unnest(pg_blocking_pids(found.pid)), found.relation, is_awaited, blocks_reads
    from found
    join waits on waits.pid = found.pid and waits.relation is not distinct from found.relation
)

select
    coalesce(pid, 0) as pid,
    (select relname::text from pg_class where oid = relation) as table_name,
    bool_or(blocks_reads) as blocks_reads
from found
where coalesce(pid, 0) not in (select pid from own)
    and not exists (select from waits where waits.pid = found.pid and waits.relation is not distinct from found.relation)
group by coalesce(pid, 0), relation
order by bool_or(is_awaited) desc, 3 desc, 2, 1
limit 3
