//! Park: a submission stops with a dead letter and an event, until a person acts or a late verdict arrives.
//!
//! A run is cancelled in the same transaction. Its resolved dead letter keeps the reason.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::submission::State;
use judge_relay_protocol::submission::operator::Cancelled;
use judge_relay_protocol::{Generation, SubmissionId};
use uuid::Uuid;

use super::Withdrawn;
use crate::StoreResult;
use crate::db::sql::{column, sql_file};

/// A submission to park.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Park {
    pub submission: SubmissionId,
    /// The submission's generation.
    pub generation: Generation,
    /// The actor that gave up.
    pub boundary: &'static str,
    /// The cause by which dead letters are grouped.
    pub cause_class: String,
    /// What happened, without third-party text. It goes into the event, which the consumers of all tenants can read.
    pub summary: &'static str,
    /// What happened, for the tenant's operators. It may quote the controller, a judger or a store.
    pub message: String,
    /// The intent that led here.
    pub event_id: Option<Uuid>,
}

/// Parks submissions inside the caller's transaction.
pub async fn park(connection: &mut AsyncPgConnection, parks: &[Park]) -> StoreResult<()> {
    park_with(connection, parks, true).await
}

/// Parks submissions. `with_dead_letters` is false if the caller has written them already.
pub async fn park_with(connection: &mut AsyncPgConnection, parks: &[Park], with_dead_letters: bool) -> StoreResult<()> {
    if parks.is_empty() {
        return Ok(());
    }
    let fresh = || parks.iter().map(|_| Uuid::now_v7()).collect::<Vec<_>>();
    let statement = sql_file!(
        "park.sql",
        submissions = column(parks, |park| park.submission.0),
        generations = column(parks, |park| park.generation.0),
        boundaries = column(parks, |park| park.boundary),
        cause_classes = column(parks, |park| &*park.cause_class),
        messages = column(parks, |park| &*park.message),
        intent_ids = column(parks, |park| park.event_id),
        dead_letter_ids = fresh(),
        event_ids = fresh(),
        with_dead_letters,
        summaries = column(parks, |park| park.summary),
        standing_verdict = sql_file!("standing_verdict.sql"),
        write_events = super::write_events()
    );
    let parked: Vec<(Uuid, String)> = statement.load(connection).await?;
    for (id, problem) in parked {
        let Some(park) = parks.iter().find(|park| park.submission.0 == id) else { continue };
        let Park { submission, generation, boundary, cause_class, summary, .. } = park;
        if submission.is_run() {
            log::warn!(submission_id:% = id; "{boundary}: run {id} has failed as {cause_class}: {summary}");
            let left = Cancelled { state: State::Cancelled, generation: *generation };
            super::cancel(connection, &[(*submission, Withdrawn { generation: *generation, left })], boundary).await?;
        } else {
            log::warn!(
                submission_id:% = id;
                "{boundary}: parking submission {id} of problem {problem:?} as {cause_class}: {summary}"
            );
        }
    }
    Ok(())
}
