//! Many rows by one statement: backlogs to work beside, and the clean-up after a round. Ids are counted up, so that a row of each number is
//! made once.

use diesel::sql_types::{BigInt, Integer, Text};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use std::time::Duration;

use crate::store::outbox::milliseconds;
use crate::store::statement::command;
use crate::store::{Pool, StoreResult};

/// Users take turns, as the fair tags of real submissions make them.
const PENDING: &str = "
    with item as (
        select n, ('01900000-0000-7000-8000-' || lpad(to_hex(n), 12, '0'))::uuid as id,
               ('01900000-0000-7001-8000-' || lpad(to_hex(n), 12, '0'))::uuid as event_id
        from generate_series($2::bigint, $2 + $3 - 1) as n
    ), added as (
        insert into submissions (id, tenant, idempotency_key, body_hash, user_id, problem_id, lane, fair_tag)
        select id, $1, 'made-' || n, sha256(''), 'user-' || n % 500, 'problem-' || n / 7 % 100, 'default', n / 500 + 1 from item
    ), requests as (
        insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, $4, 2, 1000, 10000 from item
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag,
                               available_at)
    select event_id, id, 1, 1, 'judge:default', 'JudgeRequested', 'submit', n / 500 + 1,
           clock_timestamp() + $5 * interval '1 ms'
    from item";

/// Commits submissions with the numbers `from` on, whose intents are due after `due_in`.
pub async fn pending(
    pool: &Pool,
    tenant: &str,
    from: usize,
    count: usize,
    request: &str,
    due_in: Duration,
) -> StoreResult<()> {
    without_triggers(pool, async |connection| {
        command(PENDING)
            .bind::<Text, _>(tenant)
            .bind::<BigInt, _>(number(from))
            .bind::<BigInt, _>(number(count))
            .bind::<Text, _>(request)
            .bind::<Integer, _>(milliseconds(due_in))
            .execute(connection)
            .await?;
        Ok(())
    })
    .await
}

/// So many rows are left by a finished submission: itself, request, intent, attempt, inbox, result, event.
pub const ROWS_OF_FINISHED: usize = 7;

const FINISHED: &str = "
    with item as (
        select n, ('01800000-0000-7000-8000-' || lpad(to_hex(n), 12, '0'))::uuid as id,
               ('01800000-0000-7001-8000-' || lpad(to_hex(n), 12, '0'))::uuid as intent_id,
               ('01800000-0000-7002-8000-' || lpad(to_hex(n), 12, '0'))::uuid as event_id,
               ('01800000-0000-7003-8000-' || lpad(to_hex(n), 12, '0'))::uuid as judge_id
        from generate_series($2::bigint, $2 + $3 - 1) as n
    ), added as (
        insert into submissions (id, tenant, idempotency_key, body_hash, user_id, problem_id, lane, fair_tag, state,
                                 verdict_generation, verdict_judge_id, verdict, counted_verdict, judged_at, last_sequence)
        select id, $1, 'over-' || n, sha256(''), 'user-' || n % 500, 'problem-' || n / 7 % 100, 'default', 0, 'judged', 1,
               judge_id, 'accepted', 'accepted', clock_timestamp(), 2
        from item
    ), requests as (
        insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, '{}', 2, 1000, 10000 from item
    ), attempts as (
        insert into judge_attempts (judge_id, submission_id, generation, event_id, state, deadline_at, finished_at)
        select judge_id, id, 1, intent_id, 'finished', clock_timestamp(), clock_timestamp() from item
    ), inbox as (
        insert into processed_events (consumer_name, event_id) select 'judge-relay', judge_id from item
    ), kept as (
        insert into results (id, judge_id, submission_id, generation, disposition, body, body_hash, via, received_at)
        select event_id, judge_id, id, 1, 'applied', '{}', sha256('{}'), 'callback', clock_timestamp() from item
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause,
                               published_at, stream_id)
    select intent_id, id, 1, 1, 'judge:default', 'JudgeRequested', 'submit', clock_timestamp(), '0-' || n from item
    union all
    select event_id, id, 2, 1, 'events', 'SubmissionJudged', 'verdict', clock_timestamp() - interval '1 hour', '0-' || n from item";

/// Commits finished submissions with the numbers `from` on and all that they leave, small texts instead of real ones.
pub async fn finished(pool: &Pool, tenant: &str, from: usize, count: usize) -> StoreResult<()> {
    without_triggers(pool, async |connection| {
        command(FINISHED)
            .bind::<Text, _>(tenant)
            .bind::<BigInt, _>(number(from))
            .bind::<BigInt, _>(number(count))
            .execute(connection)
            .await?;
        Ok(())
    })
    .await
}

/// What was made is as good as old: nobody looks for lost entries among it any more, and the charts begin now.
pub async fn settle(pool: &Pool) -> StoreResult<()> {
    let sql = "
        with marks as (
            insert into stream_marks (destination, settled_until)
            select destination, clock_timestamp() from (select distinct destination from outbox_events) o
            on conflict (destination) do update set settled_until = excluded.settled_until
        )
        update journey_statistics_mark set counted_until = clock_timestamp()";
    command(sql).execute(&mut pool.get().await?).await?;
    Ok(())
}

/// The foreign keys hold by construction; checking millions of them one by one would take longer than all the rest.
async fn without_triggers(
    pool: &Pool,
    fill: impl AsyncFnOnce(&mut AsyncPgConnection) -> StoreResult<()>,
) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    command("set session_replication_role = replica").execute(&mut connection).await?;
    let filled = fill(&mut connection).await;
    command("reset session_replication_role").execute(&mut connection).await?;
    filled
}

/// Removes the submissions of a tenant and their outbox rows: the next round begins with none at the controller.
pub async fn delete_submissions(pool: &Pool, tenant: &str) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    let events = "delete from outbox_events o using submissions s where s.id = o.aggregate_id and s.tenant = $1";
    command(events).bind::<Text, _>(tenant).execute(&mut connection).await?;
    command("delete from submissions where tenant = $1").bind::<Text, _>(tenant).execute(&mut connection).await?;
    Ok(())
}

/// Makes lanes of equal weight, `bench-1` and so on.
pub async fn add_lanes(pool: &Pool, count: i32) -> StoreResult<()> {
    let sql =
        "insert into lanes (name, weight, position) select 'bench-' || n, 4, 1000 + n from generate_series(1, $1) as n";
    command(sql).bind::<Integer, _>(count).execute(&mut pool.get().await?).await?;
    Ok(())
}

fn number(number: usize) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}
