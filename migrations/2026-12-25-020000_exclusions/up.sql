-- Exclusion of submissions, the record of accepts, and additions to rejudges. The next migration fills the record; that takes longer
-- and must not block submissions.

-- Replicas lock these tables in either order. Give way to them instead of running into a deadlock.
do $$
begin
    loop
        begin
            perform set_config('lock_timeout', '300ms', true);
            lock table submissions, rejudge_items in access exclusive mode;
            exit;
        exception when lock_not_available or deadlock_detected then
            perform pg_sleep(0.5);
        end;
    end loop;
end
$$;

-- An excluded submission keeps its verdict and is in no counter.
alter table submissions
    add column excluded_at timestamptz,
    add column exclusion_reason text collate "C";

-- The transaction of a verdict writes counter deltas without regard to exclusion, in every version. This writes the rest: it takes
-- out what the submission contributes while it is excluded, and puts back what was taken out before.
create function count_exclusion() returns trigger language plpgsql as $$
begin
    insert into counter_moves (id, tenants, user_ids, problem_ids, contest_ids, course_ids, submits, accepts, eligible)
    -- Deltas are summed in the order of their ids, which start with the time.
    select (lpad(to_hex((extract(epoch from clock_timestamp()) * 1000)::bigint), 12, '0') || right(gen_random_uuid()::text, 22))::uuid,
           array[new.tenant], array[new.user_id], array[new.problem_id], array[new.contest_id], array[new.course_id],
           array[sum(sign)], array[sum(sign * (verdict = 'accepted')::integer)],
           array[sum(sign * (not starts_with(verdict, 'compile_'))::integer)]
    from (values (1, old.counted_verdict, old.excluded_at), (-1, new.counted_verdict, new.excluded_at)) v (sign, verdict, excluded_at)
    where verdict is not null and excluded_at is not null
    having count(*) > 0;
    return null;
end
$$;

create trigger submissions_excluded after update of counted_verdict, excluded_at on submissions for each row
    when (old.excluded_at is not null or new.excluded_at is not null)
    execute function count_exclusion();

-- Every submission that has ever counted as accepted. Like the counters, a row outlives its submission.
create table accepted_submissions (
    tenant text collate "C" not null,
    problem_id text collate "C" not null,
    user_id text collate "C" not null,
    submitted_at timestamptz not null,
    submission_id uuid not null,
    contest_id text collate "C",
    course_id text collate "C",
    -- When it first counted. Never changes.
    accepted_at timestamptz not null default clock_timestamp(),
    -- False while it has another verdict or is excluded.
    counts boolean not null default true,
    -- Made from a row of first_accepts whose submission is unknown: the id is random, and submitted_at is the time of the verdict.
    is_reconstructed boolean not null default false,
    primary key (tenant, problem_id, user_id, submitted_at, submission_id)
);

-- A trigger, so that the record is also right for verdicts that a replica of the previous version applies.
create function record_accept() returns trigger language plpgsql as $$
begin
    if old.counted_verdict = 'accepted' then
        update accepted_submissions set counts = false
        where (tenant, problem_id, user_id, submitted_at, submission_id) = (old.tenant, old.problem_id, old.user_id, old.created_at, old.id);
    end if;
    if new.counted_verdict = 'accepted' and new.excluded_at is null then
        insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id)
        values (new.tenant, new.problem_id, new.user_id, new.created_at, new.id, new.contest_id, new.course_id)
        on conflict (tenant, problem_id, user_id, submitted_at, submission_id) do update set counts = true;
    end if;
    return null;
end
$$;

create trigger submissions_accepted after update of counted_verdict, excluded_at, created_at on submissions for each row
    when (old.counted_verdict = 'accepted' or new.counted_verdict = 'accepted')
    execute function record_accept();

-- Items whose submission waited for its first verdict are started first.
create index rejudge_items_unjudged on rejudge_items (batch_id, submission_id) where state = 'waiting' and verdict_before is null;

-- Idempotency keys of single rejudges.
create table rejudge_keys (
    tenant text collate "C" not null,
    idempotency_key text collate "C" not null,
    submission_id uuid not null,
    body_hash bytea not null,
    -- Null only inside the transaction that takes the key.
    generation integer,
    created_at timestamptz not null default clock_timestamp(),
    primary key (tenant, idempotency_key)
);

create index rejudge_keys_by_time on rejudge_keys (created_at);
