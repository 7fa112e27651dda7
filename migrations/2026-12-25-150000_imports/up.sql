-- Imports of submissions that another system has judged. Such a submission starts with last_sequence = 0: it has no outbox row.

-- Like the counters, a row outlives its submission, so that a repeated import does not count it again.
create table imported_submissions (
    tenant text collate "C" not null,
    external_id text collate "C" not null,
    submission_id uuid not null unique,
    -- Of user, problem, contest, course and submission time.
    identity_hash bigint not null,
    -- Of verdict, time and memory.
    result_hash bigint not null,
    request_hash bigint,
    imported_at timestamptz not null default clock_timestamp(),
    primary key (tenant, external_id)
);

-- The submission times of the live submissions that retention has deleted. They are still in the counters, and an import cannot
-- recognise them.
create table expired_periods (
    tenant text collate "C" primary key,
    first_at timestamptz not null,
    last_at timestamptz not null
);

-- Replicas and readers lock these in any order. Give way to them instead of running into a deadlock.
do $$
begin
    set local lock_timeout = '300ms';
    for tries_left in reverse 600..0 loop
        begin
            lock table balloons_now, sweeps in access exclusive mode;
            exit;
        exception when lock_not_available or deadlock_detected then
            if tries_left = 0 then
                raise;
            end if;
            perform pg_sleep(0.5);
        end;
    end loop;
end
$$;

-- The retention of the last sweep. Commands do not have the replicas' environment.
alter table sweeps add column keep_days integer, add column swept_at timestamptz;

alter table accepted_submissions add column is_imported boolean not null default false;

-- A problem that an import marked as solved earns no balloon, then or later. A balloon from before the import stays.
create or replace view balloons_now as
select tenant, scope_kind, scope_id, user_id, problem_id, min(accepted_at) as earned_at, bool_or(counts) as is_solved
from accepted_submissions
cross join lateral (values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)) scope (scope_kind, scope_id)
where scope_id is not null and not starts_with(tenant, '~shadow:')
group by 1, 2, 3, 4, 5
having min(accepted_at) filter (where not is_imported) = min(accepted_at);

-- The statistics describe this service's own work.
do $$
begin
    execute format($function$
        create or replace function note_uncounted_submissions() returns trigger language plpgsql
        security definer set search_path = pg_catalog, pg_temp as $body$
        begin
            insert into %I.uncounted_submissions (lane, created_at) select lane, created_at from added where last_sequence > 0;
            return null;
        end
        $body$
    $function$, current_schema());
end
$$;
