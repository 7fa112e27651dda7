-- The search index of submissions, and their number by day, contest, state and verdict. Writers only append to submission_changes,
-- once per statement. The indexer (src/store/search/index.rs) does the rest later.

create table submission_changes (
    id bigint generated always as identity primary key,
    tenant text collate "C" not null,
    day timestamptz not null,
    contest_id text collate "C" not null,
    state text collate "C" not null,
    verdict text collate "C" not null,
    delta bigint not null,
    -- Submissions that were added or deleted, at most 250.
    submission_ids uuid[] not null default '{}'
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 5000);

-- Exact together with the deltas in submission_changes. Days are in UTC. An empty contest or verdict stands for none.
create table submission_counts (
    tenant text collate "C" not null,
    day timestamptz not null,
    contest_id text collate "C" not null,
    state text collate "C" not null,
    verdict text collate "C" not null,
    total bigint not null,
    primary key (tenant, day, contest_id, state, verdict)
) with (fillfactor = 50);

-- No foreign key: its check would lock submissions against their verdicts.
create table submission_search (
    tenant text collate "C" not null,
    submission_id uuid not null,
    user_id text collate "C" not null,
    problem_id text collate "C" not null,
    contest_id text collate "C",
    language text collate "C",
    -- The external id as the search compares it.
    search_text text collate "C" not null,
    -- Hashes of the language, and of the characters and trigrams of search_text.
    tokens integer[] not null,
    primary key (tenant, submission_id)
);

-- Every search reads the whole pending list, so it is kept short.
create index submission_search_by_token on submission_search using gin (tokens) with (gin_pending_list_limit = 1024);

-- The language of the submitted program. It does not parse the request: that is slower, and fails on some escapes that sources have.
-- Quotes inside strings are escaped, so a source cannot imitate these keys. The second form is for requests with white space.
create function request_language(request text) returns text language sql immutable as $$
    select left(coalesce(
        nullif(split_part(split_part(split_part(request, '"user":{', 2), '"language":"', 2), '"', 1), ''),
        substring((regexp_split_to_array(request, '"user"\s*:\s*\{'))[2] from '"language"\s*:\s*"([^"]+)"')
    ), 64)
$$;

-- @schema@ stands for the schema that is being migrated. Security definer: roles that may write submissions need no further grant.
do $migration$ begin execute pg_catalog.replace($functions$

create function queue_submission_ids() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
    insert into @schema@.submission_changes (tenant, day, contest_id, state, verdict, delta, submission_ids)
    select tenant, date_bin('1 day', created_at, timestamptz 'epoch'), coalesce(contest_id, ''), state, coalesce(verdict, ''),
           case tg_op when 'INSERT' then count(*) else -count(*) end, array_agg(id)
    from (select tenant, created_at, contest_id, state, verdict, id, row_number() over () / 250 as chunk from changed) s
    where not starts_with(tenant, '~shadow:')
    group by chunk, 1, 2, 3, 4, 5;
    return null;
end
$$;

create function queue_submission_deltas() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
    insert into @schema@.submission_changes (tenant, day, contest_id, state, verdict, delta)
    select tenant, date_bin('1 day', created_at, timestamptz 'epoch'), coalesce(contest_id, ''), state, coalesce(verdict, ''),
           sum(delta)
    from (select tenant, created_at, contest_id, state, verdict, 1 as delta from after
          union all
          select tenant, created_at, contest_id, state, verdict, -1 from before) s
    where not starts_with(tenant, '~shadow:')
    group by 1, 2, 3, 4, 5
    having sum(delta) <> 0;
    return null;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

revoke all on function queue_submission_ids(), queue_submission_deltas() from public;

-- Writers queue up behind a waiting lock. So stop autovacuum first, which holds up none of them, and then wait only briefly.
do $$
begin
    lock submissions in share update exclusive mode;
    set local lock_timeout = '200ms';
    for tries_left in reverse 1000..0 loop
        begin
            lock submissions in share row exclusive mode;
            exit;
        exception when lock_not_available then
            if tries_left = 0 then
                raise;
            end if;
            perform pg_sleep(0.4);
        end;
    end loop;
end
$$;

create trigger submissions_search_added after insert on submissions referencing new table as changed
    for each statement execute function queue_submission_ids();
create trigger submissions_search_deleted after delete on submissions referencing old table as changed
    for each statement execute function queue_submission_ids();
create trigger submissions_search_updated after update on submissions referencing old table as before new table as after
    for each statement execute function queue_submission_deltas();
