-- Runs at the end of a migration. Fails if its transaction has read all of a table that grows with the submissions, and holds a lock
-- that stops writes to such a table.
do $$
declare
    large constant regclass[] := array['submissions', 'judge_requests', 'judge_attempts', 'results', 'outbox_events', 'event_log',
        'processed_events', 'accepted_submissions', 'first_accepts', 'rejudge_items', 'webhook_deliveries'];
begin
    if exists (select from pg_stat_xact_user_tables where relid = any (large) and seq_scan > 0)
        and exists (
            select from pg_locks
            where pid = pg_backend_pid() and relation = any (large)
                and mode in ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
        )
    then
        raise exception 'it stops writes while it reads a large table; see "Write a migration" in docs/internals/database.md';
    end if;
end
$$;
