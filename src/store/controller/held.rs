//! Submissions that failed by the judgers' fault: their intents (cause `streak`) wait while the controller is `failing`.

use std::time::Duration;

use diesel::sql_types::{Array, Bool, Integer, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, RunQueryDsl};
use uuid::Uuid;

use crate::protocol::model::Cause;
use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::transitions::{self, BudgetChange, Requeue};
use crate::store::{Pool, StoreResult};

/// Added to the back-off of a held intent, which then becomes due by itself. Less than a day: what is due later counts as due.
pub const HOLD: Duration = Duration::from_secs(3600);

/// Takes the hold off, and leaves the back-off: every verdict would otherwise have all hopeless submissions judged again.
const RELEASE: &str = "
    update outbox_events set available_at = greatest(available_at - $2 * interval '1 ms', clock_timestamp())
    where event_id = any(array(
        select event_id from outbox_events
        where cause = 'streak' and published_at is null and superseded_at is null and quarantined_at is null
          and available_at > clock_timestamp() and available_at > occurred_at + $2 * interval '1 ms' - interval '1 minute'
        order by available_at limit $1 for update skip locked))";

/// Releases up to `limit` held intents, and returns how many.
pub async fn release(pool: &Pool, limit: i32) -> StoreResult<usize> {
    let release = command(RELEASE).bind::<Integer, _>(limit).bind::<Integer, _>(milliseconds(HOLD));
    Ok(release.execute(&mut pool.get().await?).await?)
}

const PROBE: &str = "
    update outbox_events set available_at = clock_timestamp()
    where event_id = any(array(
        select event_id from outbox_events
        where cause = 'streak' and published_at is null and superseded_at is null and quarantined_at is null
          and available_at > clock_timestamp()
        order by occurred_at limit 1 for update skip locked))";

/// Makes the submission that failed longest ago due. Returns 1 if there is one.
pub async fn release_probe(pool: &Pool) -> StoreResult<usize> {
    Ok(command(PROBE).execute(&mut pool.get().await?).await?)
}

const LOCK: &str = "
    select id from submissions where id = any(array(select submission_id from judge_attempts where judge_id = any($1)))
    order by id for update";

/// Returns each submission, and whether a spent budget has parked it.
const REFUND: &str = "
    with refunded as (
        update judge_attempts a set refunded_at = clock_timestamp()
        where a.judge_id = any($1) and a.refunded_at is null and a.event_id is not null
          and a.generation = (select generation from submissions where id = a.submission_id)
        returning a.submission_id
    )
    update submissions s
    set attempts_used = greatest(s.attempts_used - (select count(*) from refunded where submission_id = s.id),
                                 (s.state = 'judging')::int)
    where s.id = any(array(select submission_id from refunded))
    returning s.id, s.state = 'parked' and exists (
        select 1 from dead_letters d
        where d.submission_id = s.id and d.resolved_at is null and d.cause_class = 'attempt_budget_spent')";

/// Takes attempts off their budgets, each once, and reinstates the submissions that they parked.
pub async fn refund(pool: &Pool, judge_ids: &[Uuid]) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            command(LOCK).bind::<Array<SqlUuid>, _>(judge_ids).execute(connection).await?;
            let (mut model, _) = super::lock(connection).await?;
            let refunded: Vec<(Uuid, bool)> =
                statement::<(SqlUuid, Bool)>(REFUND).bind::<Array<SqlUuid>, _>(judge_ids).load(connection).await?;
            let parked: Vec<Uuid> =
                refunded.into_iter().filter_map(|(id, is_parked)| is_parked.then_some(id)).collect();
            transitions::end_open_work(connection, &parked, "the judgers were at fault", "judge-relay").await?;
            transitions::requeue(connection, &Requeue::at_once(&parked, Cause::JudgeUnhealthy, BudgetChange::Keep))
                .await?;
            model.failures.to_refund.retain(|judge_id| !judge_ids.contains(judge_id));
            super::write(connection, &model).await
        })
        .await
}
