-- Which new submissions of a tenant are live while it moves from another pipeline. Without a row, all are.
create table cutover_rules (
    tenant text collate "C" primary key,
    live_from timestamptz,
    contests text[] collate "C" not null default '{}',
    percent integer not null default 100 check (percent between 0 and 100),
    -- Which failing case decides the verdict, the highest first. Empty: the first failing case.
    verdict_order text[] collate "C" not null default '{}',
    -- When the last rollback began; null once the rule lets submissions be live again.
    rolled_back_at timestamptz
);

-- The mode of each idempotency key. A shadow is stored under another tenant, and a cancelled key may have no submission, so the
-- unique index of `submissions` cannot decide between concurrent requests. This primary key does. Tenants without a rule have rows
-- too, because a request may be in progress when the first rule is set. A submission without a row is live.
create table submission_keys (
    tenant text collate "C" not null,
    idempotency_key text collate "C" not null,
    mode text collate "C" not null check (mode in ('live', 'shadow')),
    -- As the caller gave it.
    submitted_at timestamptz,
    cancelled_at timestamptz,
    -- The old pipeline's result for a shadow.
    old_verdict text collate "C",
    old_time_ms bigint,
    old_memory_bytes bigint,
    old_judged_at timestamptz,
    primary key (tenant, idempotency_key)
);

-- The tenant's order when the result arrived. Null: the first failing case decided.
alter table results add column verdict_order text[] collate "C";

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- 0 to 99. Users below the rule's percentage are live, so raising it only adds users.
create function cutover_bucket(tenant text, user_id text) returns integer language sql stable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
    select (('x' || left(encode(sha256(convert_to(tenant || chr(10) || user_id, 'UTF8')), 'hex'), 8))::bit(32)::bigint % 100)::integer
$$;

-- Stores the mode of each new key, and returns live, shadow or cancelled for each item, with the tenant and lane to write it to.
create function decide_modes(
    inout tenants text[], inout lanes text[], keys text[], user_ids text[], contest_ids text[], submitted_ats timestamptz[],
    asked_modes text[], out modes text[]
) language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
    with added as (
        insert into @schema@.submission_keys (tenant, idempotency_key, submitted_at, mode)
        select item.tenant, key, submitted_at,
               case when coalesce(asked = 'live', r.tenant is null or (
                        coalesce(submitted_at, clock_timestamp()) >= coalesce(r.live_from, '-infinity')
                        and (contest_id = any(r.contests) or r.percent = 100 or @schema@.cutover_bucket(r.tenant, user_id) < r.percent)))
                    then 'live'
                    -- An import or an earlier version may have written the submission.
                    else coalesce((select 'live' from @schema@.submissions s where s.tenant = item.tenant and s.idempotency_key = key),
                                  'shadow') end
        from unnest(tenants, keys, user_ids, contest_ids, submitted_ats, asked_modes)
            as item (tenant, key, user_id, contest_id, submitted_at, asked)
        left join @schema@.cutover_rules r on r.tenant = item.tenant
        -- Two batches with keys in common cannot deadlock in this order.
        order by item.tenant collate "C", key collate "C"
        on conflict do nothing
        returning mode
    )
    select array_agg(mode) into modes from added where mode = 'live';
    if cardinality(modes) = cardinality(keys) then
        return;
    end if;

    -- Only the caller can make a shadow's key live, and only until the old pipeline's submission is imported.
    if 'live' = any(asked_modes) then
        update @schema@.submission_keys k set mode = 'live'
        from unnest(tenants, keys, asked_modes) as item (tenant, key, asked)
        where k.tenant = item.tenant and k.idempotency_key = key and asked = 'live' and k.mode = 'shadow' and k.cancelled_at is null
          and not exists (select from @schema@.submissions s where s.tenant = item.tenant and s.idempotency_key = key offset 0);
    end if;

    select array_agg(k.mode order by place),
           array_agg(case k.mode when 'shadow' then '~shadow:' || item.tenant else item.tenant end order by place),
           -- add_submissions() skips an item without a lane.
           array_agg(case k.mode when 'live' then lane when 'shadow' then 'rejudge' end order by place)
    into modes, tenants, lanes
    from unnest(tenants, keys, lanes) with ordinality as item (tenant, key, lane, place)
    cross join lateral (
        -- The lock makes a cancel of the key wait until it can see the submission.
        select case when cancelled_at is null then mode else 'cancelled' end as mode
        from @schema@.submission_keys k where k.tenant = item.tenant and k.idempotency_key = key for share) k;
    if coalesce(cardinality(modes), 0) < cardinality(keys) then
        raise exception using errcode = 'serialization_failure', message = 'retention has just deleted this key: repeat the transaction';
    end if;
end
$$;

-- For callers of enqueue(). It is volatile, so that it sees a submission of the same statement.
create function submission_mode(id uuid) returns text language sql volatile security definer set search_path = pg_catalog, pg_temp as $$
    select case when starts_with(s.tenant, '~shadow:') then 'shadow' else 'live' end from @schema@.submissions s where s.id = $1
$$;
grant execute on function submission_mode(uuid) to public;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
