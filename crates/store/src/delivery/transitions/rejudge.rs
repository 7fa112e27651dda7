//! Rejudge: a submission is pending in a new generation. Its verdict stays until the new one arrives.
//!
//! A rejudge uses whichever version of the problem is current when it reaches each submission. If a batch stuck to the
//! version that it started with, a slow batch could move a submission back to an older version.

use std::collections::HashMap;

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::heng::request::{JudgeRequest, Patch, RequestFacts};
use judge_relay_protocol::retry::RetryPlace;
use judge_relay_protocol::{Generation, OutboxCause, SubmissionId};
use uuid::Uuid;

use super::{BudgetChange, Requeue};
use crate::StoreResult;
use crate::db::sql::{Sql, column, sql_file};

/// A submission to rejudge.
#[derive(Clone, Debug)]
pub struct RejudgeItem {
    /// Its id.
    pub submission: SubmissionId,
    /// The generation that the caller read. Nothing happens if the submission has left it.
    pub from: Generation,
    /// The new request; `None` reuses that of generation `from`, with the current version of an uploaded problem.
    pub request: Option<NewRequest>,
}

impl RejudgeItem {
    /// A figure of the new request, for its column in `judge_requests`.
    pub(crate) fn fact(&self, pick: fn(RequestFacts) -> u32) -> Option<i32> {
        Some(i32::try_from(pick(self.request.as_ref()?.facts?)).unwrap_or(i32::MAX))
    }
}

/// A request that is stored as it is.
#[derive(Clone, Debug)]
pub struct NewRequest {
    pub text: String,
    /// `None` for the short form, whose version has them.
    pub facts: Option<RequestFacts>,
}

impl From<JudgeRequest> for NewRequest {
    fn from(request: JudgeRequest) -> NewRequest {
        NewRequest { text: request.text, facts: Some(request.facts) }
    }
}

/// The tenant, lane, operator, patch and reason of a rejudge.
#[derive(Clone, Copy, Debug)]
pub struct RejudgeOrder<'a> {
    pub tenant: &'a str,
    /// The lane to wait in.
    pub lane: &'a str,
    /// The operator, for the audit log.
    pub by: &'a str,
    /// The patch of a single rejudge; that of a batch is in its row. Older batches leave its parts alone.
    pub patch: Option<&'a Patch>,
    /// The reason of a single rejudge, for the audit log; that of a batch is in its row.
    pub reason: Option<&'a str>,
}

/// The subquery that moves a request to the current version of its problem.
pub fn with_current_version() -> Sql<'static> {
    sql_file!("with_current_version.sql")
}

/// Starts the planned generations, ends the open work of the previous ones and requeues. Returns the generations that were started.
pub async fn rejudge(
    connection: &mut AsyncPgConnection,
    planned: &[(&RejudgeItem, Generation)],
    command: &RejudgeOrder<'_>,
    batch: Option<Uuid>,
) -> StoreResult<HashMap<SubmissionId, Generation>> {
    if planned.is_empty() {
        return Ok(HashMap::new());
    }
    let fact = |pick: fn(RequestFacts) -> u32| planned.iter().map(|item| item.0.fact(pick)).collect::<Vec<_>>();
    let text = |item: &(&RejudgeItem, Generation)| item.0.request.as_ref().map(|request| request.text.clone());
    let statement = sql_file!(
        "rejudge.sql",
        submissions = column(planned, |item| item.0.submission.0),
        previous_generations = column(planned, |item| item.0.from.0),
        new_generations = column(planned, |item| item.1.0),
        requests = column(planned, text),
        case_counts = fact(|facts| facts.cases),
        cpu_time_ms = fact(|facts| facts.cpu_time_ms),
        compile_time_ms = fact(|facts| facts.compile_time_ms),
        lane = command.lane,
        batch,
        patch_parts = command.patch.map(Patch::parts).unwrap_or_default(),
        with_current_version = with_current_version()
    );
    let mut started: Vec<(Uuid, i32, bool)> = statement.load(connection).await?;
    // Each user's oldest submission is judged first.
    started.sort_unstable();
    let ids: Vec<Uuid> = started.iter().map(|(id, ..)| *id).collect();
    super::end_open_work(connection, &ids, "rejudged", command.by).await?;
    let mut requeues = Requeue::at_once(&ids, OutboxCause::Rejudge, BudgetChange::Reset);
    for (requeue, (_, _, keeps_place)) in requeues.iter_mut().zip(&started) {
        requeue.retry.place = if *keeps_place { RetryPlace::Kept } else { RetryPlace::New };
    }
    super::requeue(connection, &requeues).await?;
    Ok(started.into_iter().map(|(id, generation, _)| (SubmissionId(id), Generation(generation))).collect())
}
