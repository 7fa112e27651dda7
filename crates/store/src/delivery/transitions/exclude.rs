//! Exclude and include: a submission leaves the counters or returns to them, and the consumers get an event.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::operator::{self, Exclusion};
use uuid::Uuid;

use crate::StoreResult;
use crate::db::sql::{column, sql_file};
use crate::delivery::lifecycle::LockedSubmission;

/// A submission with its new exclusion.
pub struct Exclude<'a> {
    pub id: SubmissionId,
    pub row: &'a LockedSubmission,
    pub to: Exclusion,
}

/// Changes the submissions. `reason` is what the operator gave for a direct exclusion.
pub async fn set_excluded(
    connection: &mut AsyncPgConnection,
    all: &[Exclude<'_>],
    reason: Option<&str>,
) -> StoreResult<()> {
    if all.is_empty() {
        return Ok(());
    }
    let statement = sql_file!(
        "exclude.sql",
        ids = column(all, |one| one.id.0),
        unused_generations = column(all, |one| operator::rejudge(&one.row.lifecycle, one.row.newest_heard).0),
        event_ids = column(all, |_| Uuid::now_v7()),
        are_excluded = column(all, |one| one.to != Exclusion::None),
        are_disqualified = column(all, |one| one.to == Exclusion::ByDisqualification),
        reason,
        standing_verdict = sql_file!("standing_verdict.sql"),
        write_events = super::write_events()
    );
    statement.execute(connection).await?;
    Ok(())
}
