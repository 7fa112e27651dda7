-- The percentage of a cutover no longer applies inside a contest, so all users of a contest get the same mode.

do $migration$ begin execute pg_catalog.replace($source$
create or replace function decide_modes(
    inout tenants text[], inout lanes text[], keys text[], user_ids text[], contest_ids text[],
    submitted_ats timestamptz[], asked_modes text[], out modes text[]
) language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
    with added as (
        insert into @schema@.submission_keys (tenant, idempotency_key, submitted_at, mode)
        select item.tenant, key, submitted_at,
               case when coalesce(asked = 'live', r.tenant is null or (
                        coalesce(submitted_at, clock_timestamp()) >= coalesce(r.live_from, '-infinity')
                        and (r.percent = 100 or contest_id = any(r.contests)
                             -- All users of a contest get the same mode.
                             or contest_id is null and @schema@.cutover_bucket(r.tenant, user_id) < r.percent)))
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
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
