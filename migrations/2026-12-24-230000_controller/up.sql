-- One model of the controller for all replicas. The columns probed_at, failing, failing_since and recovered_at of controller_state, and
-- judge_attempts.is_graced, stay for replicas of the previous version.

-- Replicas lock these two tables in either order. Give way to them instead of running into a deadlock.
do $$
begin
    loop
        begin
            perform set_config('lock_timeout', '300ms', true);
            lock table controller_state, judge_attempts in access exclusive mode;
            exit;
        exception when lock_not_available or deadlock_detected then
            perform pg_sleep(0.5);
        end;
    end loop;
end
$$;

alter table controller_state
    -- What `model` amounts to: available, unreachable, rejecting, silent or failing.
    add column state text collate "C" not null default 'available',
    -- protocol::controller::Model. A missing field has its default.
    add column model jsonb not null default '{}',
    -- When the newest job that has called back was sent. The controller's queue is first in, first out: older jobs have left it.
    add column started_until timestamptz;

alter table judge_attempts
    -- Since when a later job has started while this one has sent nothing.
    add column overtaken_at timestamptz,
    -- When its system error was found to be the judgers' fault, and taken off the budget.
    add column refunded_at timestamptz;

-- Attempts that were closed while the controller had their job. It cannot cancel a job, so they are in flight until their finish
-- arrives or they count as lost.
create table withdrawn_jobs (judge_id uuid primary key);

-- What the controller last reported to the observer key, one row.
create table controller_reports (
    only_row boolean primary key default true check (only_row),
    -- The replica that moves this asks next.
    polled_at timestamptz,
    -- protocol::controller::report::Report.
    report jsonb,
    -- Why the last poll failed.
    error text collate "C"
) with (fillfactor = 25);

insert into controller_reports default values;
