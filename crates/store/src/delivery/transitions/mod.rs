//! Changes of a submission's state, each written once with what follows from it: next intent, event, dead letter.
//!
//! The caller opens the transaction, locks the submissions, and has `protocol` decide. Submissions are always locked first, in the
//! order of their ids; then the controller's row; then attempts.
//!
//! Only `submit` and `requeue` write intents. The step from `pending` to `judging` writes nothing to the outbox; it is part of the
//! statement that begins an attempt.

mod cancel;
mod exclude;
mod judge;
mod park;
mod rejudge;
mod requeue;
mod submit;

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

pub use self::cancel::Withdrawn;
pub(crate) use self::cancel::cancel;
pub(crate) use self::exclude::{Exclude, set_excluded};
pub use self::judge::JudgedData;
pub(crate) use self::judge::{Judge, end_overtaken_work, judge};
pub(crate) use self::park::park_with;
pub use self::park::{Park, park};
pub use self::rejudge::{NewRequest, RejudgeItem, RejudgeOrder};
pub(crate) use self::rejudge::{rejudge, with_current_version};
pub(crate) use self::requeue::{BudgetChange, Requeue, requeue};
pub(crate) use self::submit::{Accepted, submit};
use crate::StoreResult;
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{Sql, sql, sql_file};

/// The end of each statement that writes events.
fn write_events() -> Sql<'static> {
    sql_file!("write_events.sql", is_hidden = HiddenTenant::Shadows.matches_column("tenant"))
}

/// Closes live attempts without a verdict. A verdict that arrives later still counts.
pub(crate) async fn close_attempts(
    connection: &mut AsyncPgConnection,
    judge_ids: &[Uuid],
    reason: &str,
) -> StoreResult<()> {
    if judge_ids.is_empty() {
        return Ok(());
    }
    let statement = sql!(
        "update judge_attempts set state = 'closed', close_reason = {reason}, finished_at = clock_timestamp()
         where judge_id = any({judge_ids}) and state in ('sending', 'accepted', 'ambiguous')",
        judge_ids,
        reason
    );
    statement.execute(connection).await?;
    Ok(())
}

/// Ends what is open of these submissions: unpublished intents and their quarantine, the live attempt, dead letters.
pub(crate) async fn end_open_work(
    connection: &mut AsyncPgConnection,
    ids: &[Uuid],
    reason: &str,
    by: &str,
) -> StoreResult<()> {
    end(connection, ids, reason, by, reason).await
}

async fn end(
    connection: &mut AsyncPgConnection,
    ids: &[Uuid],
    reason: &str,
    by: &str,
    resolution: &str,
) -> StoreResult<()> {
    if ids.is_empty() {
        return Ok(());
    }
    sql_file!("end_open_work.sql", ids, reason, by, resolution).execute(connection).await?;
    Ok(())
}

/// These jobs are not in flight any more, if they were withdrawn: they have finished, are lost, or were never created.
pub(crate) async fn forget_withdrawn(connection: &mut AsyncPgConnection, judge_ids: &[Uuid]) -> StoreResult<()> {
    sql!("delete from withdrawn_jobs where judge_id = any({judge_ids})", judge_ids).execute(connection).await?;
    Ok(())
}
