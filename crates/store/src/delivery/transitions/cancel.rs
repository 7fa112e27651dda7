//! Cancel: a submission is cancelled, or returns to its earlier verdict, and the consumers get an event.
//!
//! A canceled rejudge returns to `judged`, because `cancelled` would hide a verdict that's still valid.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::submission::operator::Cancelled;
use judge_relay_protocol::{Generation, SubmissionId};
use uuid::Uuid;

use crate::db::sql::{column, sql_file};
use crate::{StoreError, StoreResult};

/// What a cancel did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Withdrawn {
    /// The generation that will not be judged.
    pub generation: Generation,
    /// The submission's resulting state and generation.
    pub left: Cancelled,
}

/// Cancels these generations and ends their open work.
pub async fn cancel(
    connection: &mut AsyncPgConnection,
    done: &[(SubmissionId, Withdrawn)],
    by: &str,
) -> StoreResult<()> {
    if done.is_empty() {
        return Ok(());
    }
    let ids: Vec<Uuid> = done.iter().map(|one| one.0.0).collect();
    super::end_open_work(connection, &ids, "cancelled", by).await?;
    let statement = sql_file!(
        "cancel.sql",
        ids = &ids,
        new_states = column(done, |one| one.1.left.state.as_str()),
        new_generations = column(done, |one| one.1.left.generation.0),
        cancelled_generations = column(done, |one| one.1.generation.0),
        event_ids = column(done, |_| Uuid::now_v7()),
        standing_verdict = sql_file!("standing_verdict.sql"),
        write_events = super::write_events()
    );
    let written = statement.execute(connection).await?;
    // The caller decided under locks that it still holds, so a row that does not match is a bug.
    if written == done.len() {
        Ok(())
    } else {
        Err(StoreError::refused(format!("only {written} of {} submissions were cancelled", done.len())))
    }
}
