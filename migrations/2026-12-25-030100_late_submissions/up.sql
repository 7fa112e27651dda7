-- The statistics count submissions by created_at, a few seconds later. A transaction of the judge's own may commit after that. So
-- submissions of other sessions than the service's are also noted here, until the statistics have seen them.
create table uncounted_submissions (
    id uuid primary key default gen_random_uuid(),
    lane text collate "C" not null,
    created_at timestamptz not null
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 5000);

-- Like counted_until, but replicas of the previous version, which leave that table alone, do not move it.
alter table journey_statistics_mark add column noted_until timestamptz not null default 'epoch';

-- Security definer: roles that may insert submissions need no further grant.
do $$
begin
    execute format($function$
        create function note_uncounted_submissions() returns trigger language plpgsql
        security definer set search_path = pg_catalog, pg_temp as $body$
        begin
            insert into %I.uncounted_submissions (lane, created_at) select lane, created_at from added;
            return null;
        end
        $body$
    $function$, current_schema());
end
$$;

revoke all on function note_uncounted_submissions() from public;

create trigger submissions_uncounted after insert on submissions referencing new table as added for each statement
    when (current_setting('application_name') <> 'judge-relay edge') execute function note_uncounted_submissions();
