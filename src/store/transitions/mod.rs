//! Changes of a submission's state, each written once with what follows from it: next intent, event, dead letter.
//!
//! The caller opens the transaction, locks the submissions, and has `protocol` decide. Submissions are always locked first, in the
//! order of their ids; then the controller's row; then attempts.

mod park;
mod requeue;

use diesel::sql_types::{Array, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

pub(super) use self::park::park_with;
pub use self::park::{Park, park};
pub(super) use self::requeue::{BudgetChange, Requeue, requeue};
use super::StoreResult;
use super::statement::command;

/// Closes live attempts without a verdict. A verdict that arrives later still counts.
pub(super) async fn close_attempts(
    connection: &mut AsyncPgConnection,
    judge_ids: &[Uuid],
    reason: &str,
) -> StoreResult<()> {
    if judge_ids.is_empty() {
        return Ok(());
    }
    let sql = "update judge_attempts set state = 'closed', close_reason = $2, finished_at = clock_timestamp()
               where judge_id = any($1) and state in ('sending', 'accepted', 'ambiguous')";
    command(sql).bind::<Array<SqlUuid>, _>(judge_ids).bind::<Text, _>(reason).execute(connection).await?;
    Ok(())
}

/// The higher fence keeps a publisher that still holds an intent from marking it.
const END_OPEN_WORK: &str = "
    with superseded as (
        update outbox_events
        set superseded_at = clock_timestamp(), claimed_by = null, claim_until = null, claim_fence = claim_fence + 1,
            quarantined_at = null
        where aggregate_id = any($1) and destination <> 'events' and published_at is null and superseded_at is null
    ), closed as (
        update judge_attempts set state = 'closed', close_reason = $2, finished_at = clock_timestamp()
        where submission_id = any($1) and purpose = 'live' and finished_at is null
        returning judge_id
    ), withdrawn as (
        insert into withdrawn_jobs select judge_id from closed
    )
    update dead_letters set resolved_at = clock_timestamp(), resolved_by = $3, resolution = $2
    where submission_id = any($1) and resolved_at is null";

/// Ends what is open of these submissions: unpublished intents and their quarantine, the live attempt, dead letters.
pub(super) async fn end_open_work(
    connection: &mut AsyncPgConnection,
    ids: &[Uuid],
    reason: &str,
    by: &str,
) -> StoreResult<()> {
    if ids.is_empty() {
        return Ok(());
    }
    command(END_OPEN_WORK)
        .bind::<Array<SqlUuid>, _>(ids)
        .bind::<Text, _>(reason)
        .bind::<Text, _>(by)
        .execute(connection)
        .await?;
    Ok(())
}

/// These jobs are not in flight any more, if they were withdrawn: they have finished, are lost, or were never created.
pub(super) async fn forget_withdrawn(connection: &mut AsyncPgConnection, judge_ids: &[Uuid]) -> StoreResult<()> {
    command("delete from withdrawn_jobs where judge_id = any($1)")
        .bind::<Array<SqlUuid>, _>(judge_ids)
        .execute(connection)
        .await?;
    Ok(())
}
