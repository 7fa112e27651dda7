//! Cancel: a submission, or a rejudge of one, is withdrawn before its verdict. Nothing is counted, nothing that stands is touched.

use std::collections::HashMap;

use diesel_async::{AsyncConnection, AsyncPgConnection};

use super::operator::audit::{self, Action, DONE};
use super::operator::{Answered, LockedSubmission};
use super::{Pool, StoreResult, transitions};
use crate::protocol::submission::operator::{self, Cancelled};
use crate::protocol::{Generation, SubmissionId};

/// What a cancel did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Withdrawn {
    /// The generation that will not be judged.
    pub generation: Generation,
    /// What is left.
    pub left: Cancelled,
}

/// So many submissions are cancelled in one transaction.
pub const TOGETHER_MAX: usize = 500;

/// Cancels a submission of the tenant and writes down who did it.
pub async fn cancel(pool: &Pool, tenant: &str, id: SubmissionId, by: &str) -> StoreResult<Answered<Withdrawn>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let Some((found, answered)) = withdraw(connection, tenant, &[id], by).await?.remove(&id) else {
                return Ok(Answered::Missing);
            };
            let outcome = match &answered {
                Answered::Refused(reason) => reason,
                _ => DONE,
            };
            let details = serde_json::json!({
                "tenant": tenant, "generation": found.standing.generation, "state_before": found.standing.state.as_str(),
                "count": i32::from(outcome == DONE),
            });
            let action = Action { actor: by, action: "submission.cancel", target: &id.to_string(), outcome, details };
            audit::record(connection, &action).await?;
            Ok(answered)
        })
        .await
}

/// Cancels submissions of the tenant together, [`TOGETHER_MAX`] at most, and writes down who did it to what `target` says. The answers
/// are in the order of `ids`.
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

/// Decides and writes under the submissions' locks; what the tenant does not have is not in the answer.
async fn withdraw(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    ids: &[SubmissionId],
    by: &str,
) -> StoreResult<HashMap<SubmissionId, (LockedSubmission, Answered<Withdrawn>)>> {
    let found = super::operator::lock(connection, tenant, ids).await?;
    let answer = |(id, row): (SubmissionId, LockedSubmission)| {
        let generation = row.standing.generation;
        let answered = match operator::cancel(&row.standing, row.verdict_generation) {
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
