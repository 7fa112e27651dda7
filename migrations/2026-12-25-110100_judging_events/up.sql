-- Apart from the event log's migration, so that no transaction locks two tables that running replicas write in either order.

-- SubmissionJudging events are written only for tenants with a row here. The subscriber is `feed` or a webhook endpoint.
create table judging_event_subscriptions (
    tenant text collate "C" not null,
    subscriber text collate "C" not null,
    expires_at timestamptz not null default 'infinity',
    primary key (tenant, subscriber)
);

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- The event has the attempt's id, and takes no sequence number of its own: the outbox and the Redis stream do not know it.
create function queue_judging_events() returns trigger language plpgsql as $$
begin
    if exists (select from @schema@.judging_event_subscriptions) then
        insert into @schema@.event_log_queue (id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version, occurred_at)
        select a.judge_id, s.tenant, 'submission', s.id::text, 'SubmissionJudging',
               jsonb_build_object('tenant', s.tenant, 'submission_id', s.id, 'external_id', s.external_id, 'generation', a.generation,
                                  'sequence', s.last_sequence),
               s.last_sequence, 1, a.started_at
        from added a cross join lateral (
            select id, tenant, external_id, last_sequence from @schema@.submissions where id = a.submission_id offset 0) s
        where a.state = 'sending' and s.tenant not like '~shadow:%'
          and s.tenant = any(array(select tenant from @schema@.judging_event_subscriptions));
    end if;
    return null;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

create trigger judge_attempts_queued after insert on judge_attempts referencing new table as added
    for each statement execute function queue_judging_events();
