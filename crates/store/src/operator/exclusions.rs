//! Exclusion: a submission leaves the counters, or returns to them. Its verdict and its history stay.
//!
//! Triggers on `submissions` move the counters and the record of accepts.

use std::collections::HashMap;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::operator::{self, CommandRefusal, Exclusion};

use crate::audit::{self, Action, Answered, DONE};
use crate::db::sql::sql;
use crate::delivery::lifecycle::{self, LockedSubmission};
use crate::delivery::submissions::{self, NewSubmission, Submitted};
use crate::delivery::transitions::{self, Exclude};
use crate::reports::selection::{Accepted, EXCLUDED};
use crate::{Pool, StoreResult};

/// The two directions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExclusionChange {
    /// Out of the counters.
    Exclude,
    /// Back into them.
    Include,
}

impl ExclusionChange {
    /// The name in responses.
    pub const fn outcome(self) -> &'static str {
        match self {
            ExclusionChange::Exclude => "excluded",
            ExclusionChange::Include => "included",
        }
    }

    /// The state filter for a selection that has none.
    pub const fn default_state(self) -> Option<&'static str> {
        match self {
            ExclusionChange::Exclude => None,
            ExclusionChange::Include => Some(EXCLUDED),
        }
    }

    fn decide(self, row: &LockedSubmission) -> Result<Exclusion, CommandRefusal> {
        match self {
            ExclusionChange::Exclude => operator::exclude(row.exclusion),
            ExclusionChange::Include if row.is_replaced => Err(CommandRefusal::Replaced),
            ExclusionChange::Include => operator::include(row.exclusion, row.is_user_disqualified),
        }
    }

    /// For previews: the submissions that `decide` accepts.
    pub const fn accepted(self) -> Accepted {
        match self {
            ExclusionChange::Exclude => Accepted::Excludable,
            ExclusionChange::Include => Accepted::Includable,
        }
    }
}

/// A request to exclude or include submissions.
#[derive(Clone, Copy, Debug)]
pub struct ExclusionOrder<'a> {
    /// Which direction.
    pub change: ExclusionChange,
    pub tenant: &'a str,
    /// The operator, for the audit log.
    pub by: &'a str,
    /// The reason that the operator gave.
    pub reason: Option<&'a str>,
    /// The target for the audit log: an id or a selection.
    pub target: &'a str,
}

/// Excludes or includes submissions in one transaction, with the audit log. The answers are in the order of `ids`.
pub async fn change(pool: &Pool, ids: &[SubmissionId], asked: &ExclusionOrder<'_>) -> StoreResult<Vec<Answered<()>>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| change_in(connection, ids, asked).await).await
}

/// Stores a submission that must not count, and excludes it in the same transaction. If its key is known, the earlier
/// submission stays as it is, because an operator may have included it.
pub async fn submit_excluded(
    pool: &Pool,
    tenant: &str,
    new: &NewSubmission,
    by: &str,
    reason: &str,
) -> StoreResult<Vec<Submitted>> {
    let target = &new.id.to_string();
    let order = ExclusionOrder { change: ExclusionChange::Exclude, tenant, by, reason: Some(reason), target };
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let submitted = submissions::submit_in(connection, &[(tenant, new)]).await?;
            if submitted == [Submitted::New] {
                change_in(connection, &[new.id], &order).await?;
            }
            Ok(submitted)
        })
        .await
}

/// Whether it was ever excluded or included after it had finished. Each such change takes a generation number that,
/// unlike that of a rejudge, has no request. A rejudge whose earlier request retention has deleted therefore counts
/// too. The audit log would err in the harmful direction, because it may expire before the submission.
pub async fn was_changed(pool: &Pool, id: SubmissionId) -> StoreResult<bool> {
    let statement = sql!(
        "select exists (select from submissions s where s.id = {id}
             and s.last_generation > (select count(*) from judge_requests r where r.submission_id = s.id))",
        id = id.0
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// Like [`change`], within the caller's transaction.
pub async fn change_in(
    connection: &mut AsyncPgConnection,
    ids: &[SubmissionId],
    asked: &ExclusionOrder<'_>,
) -> StoreResult<Vec<Answered<()>>> {
    let excludes = asked.change == ExclusionChange::Exclude;
    let found = lifecycle::lock(connection, asked.tenant, ids).await?;
    let mut changes = Vec::new();
    let mut refused = HashMap::new();
    for (&id, row) in &found {
        match asked.change.decide(row) {
            Ok(to) => changes.push(Exclude { id, row, to }),
            Err(refusal) => drop(refused.insert(id, refusal.to_string())),
        }
    }
    transitions::set_excluded(connection, &changes, asked.reason).await?;
    let done = Vec::from_iter(changes.iter().map(|change| change.id.0));
    let outcome = if done.is_empty() { refused.values().next().map(String::as_str) } else { Some(DONE) };
    if let Some(outcome) = outcome {
        let details = serde_json::json!({
            "tenant": asked.tenant, "count": done.len(), "refused": refused.len(), "reason": asked.reason, "submissions": done,
        });
        let action = if excludes { "submission.exclude" } else { "submission.include" };
        let action = Action { actor: asked.by, action, target: asked.target, outcome, details };
        audit::record(connection, &action).await?;
    }
    let answer = |id: &SubmissionId| match refused.get(id) {
        Some(reason) => Answered::Refused(reason.clone()),
        None if found.contains_key(id) => Answered::Done(()),
        None => Answered::Missing,
    };
    Ok(ids.iter().map(answer).collect())
}
