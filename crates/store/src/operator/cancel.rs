//! Cancel: withdraws a submission, or its rejudge, before the verdict. The counters and an earlier verdict do not
//! change.

use std::collections::HashMap;

use diesel_async::{AsyncConnection, AsyncPgConnection};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::operator;

use crate::audit::{self, Action, Answered, DONE};
use crate::delivery::lifecycle::{self, LockedSubmission};
use crate::delivery::transitions::{self, Withdrawn};
use crate::{Pool, StoreResult};

/// Who cancels a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Canceller {
    /// An operator, or the service itself.
    Operator,
    /// The site's backend, which can't cancel a submission that has a verdict, and so can't stop a rejudge.
    Client,
}

/// The maximum number of submissions that one transaction cancels.
pub const TOGETHER_MAX: usize = 500;

/// Cancels a submission of the tenant and writes the audit log.
pub async fn cancel(pool: &Pool, tenant: &str, id: SubmissionId, by: &str) -> StoreResult<Answered<Withdrawn>> {
    cancel_as(Canceller::Operator, pool, tenant, id, by).await
}

/// Like [`cancel`], also for a client.
pub async fn cancel_as(
    canceller: Canceller,
    pool: &Pool,
    tenant: &str,
    id: SubmissionId,
    by: &str,
) -> StoreResult<Answered<Withdrawn>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let mut answers = withdraw_as(canceller, connection, tenant, &[id], by).await?;
            let Some((found, answered)) = answers.remove(&id) else {
                return Ok(Answered::Missing);
            };
            let outcome = match &answered {
                Answered::Refused(reason) => reason,
                _ => DONE,
            };
            let details = serde_json::json!({
                "tenant": tenant, "generation": found.lifecycle.generation, "state_before": found.lifecycle.state.as_str(),
                "count": i32::from(outcome == DONE),
            });
            let action = Action { actor: by, action: "submission.cancel", target: &id.to_string(), outcome, details };
            audit::record(connection, &action).await?;
            Ok(answered)
        })
        .await
}

/// Cancels up to [`TOGETHER_MAX`] submissions in one transaction, and returns the outcomes in the order of `ids`.
/// `target` describes them in the audit log.
pub async fn cancel_many(
    pool: &Pool,
    tenant: &str,
    ids: &[SubmissionId],
    by: &str,
    target: &str,
) -> StoreResult<Vec<Answered<Withdrawn>>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let answered = withdraw(connection, tenant, ids, by).await?;
            let is_done = |id: &&SubmissionId| matches!(answered.get(id), Some((_, Answered::Done(_))));
            let done: Vec<&SubmissionId> = ids.iter().filter(is_done).collect();
            let details = serde_json::json!({
                "tenant": tenant, "count": done.len(), "refused": answered.len() - done.len(), "submissions": done,
            });
            let outcome = if done.is_empty() { "none of them could be cancelled" } else { DONE };
            let action = Action { actor: by, action: "submissions.cancel", target, outcome, details };
            audit::record(connection, &action).await?;
            let answer = |id| answered.get(id).map_or(Answered::Missing, |(_, answer)| answer.clone());
            Ok(ids.iter().map(answer).collect())
        })
        .await
}

/// Decides and writes under the submissions' locks. The result omits ids that the tenant does not have.
pub async fn withdraw(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    ids: &[SubmissionId],
    by: &str,
) -> StoreResult<HashMap<SubmissionId, (LockedSubmission, Answered<Withdrawn>)>> {
    withdraw_as(Canceller::Operator, connection, tenant, ids, by).await
}

async fn withdraw_as(
    canceller: Canceller,
    connection: &mut AsyncPgConnection,
    tenant: &str,
    ids: &[SubmissionId],
    by: &str,
) -> StoreResult<HashMap<SubmissionId, (LockedSubmission, Answered<Withdrawn>)>> {
    let decide = match canceller {
        Canceller::Operator => operator::cancel,
        Canceller::Client => operator::cancel_unjudged,
    };
    let found = lifecycle::lock(connection, tenant, ids).await?;
    let answer = |(id, row): (SubmissionId, LockedSubmission)| {
        let generation = row.lifecycle.generation;
        let answered = match decide(&row.lifecycle, row.verdict_generation) {
            Err(refusal) => Answered::Refused(refusal.to_string()),
            Ok(left) => Answered::Done(Withdrawn { generation, left }),
        };
        (id, (row, answered))
    };
    let answered: HashMap<_, _> = found.into_iter().map(answer).collect();
    let done: Vec<(SubmissionId, Withdrawn)> = answered
        .iter()
        .filter_map(|(id, (_, answer))| match answer {
            Answered::Done(withdrawn) => Some((*id, *withdrawn)),
            _ => None,
        })
        .collect();
    transitions::cancel(connection, &done, by).await?;
    Ok(answered)
}
