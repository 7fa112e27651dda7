//! Exclusion: a judged submission leaves the counters, or returns to them. Its verdict and its history stay.
//!
//! Triggers on `submissions` move the counters and the record of accepts.

use std::collections::HashMap;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::operator::{self, CommandRefusal};

use crate::audit::{self, Action, Answered, DONE};
use crate::db::sql::sql;
use crate::delivery::lifecycle;
use crate::delivery::transitions::{self, Exclusion};
use crate::reports::selection::EXCLUDED;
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
    /// The name in events and responses.
    pub const fn outcome(self) -> &'static str {
        match self {
            ExclusionChange::Exclude => "excluded",
            ExclusionChange::Include => "included",
        }
    }

    /// The state filter for a selection that has none. An exclusion also selects unfinished submissions and reports
    /// them as refused, because they will count once they are judged.
    pub const fn default_state(self) -> Option<&'static str> {
        match self {
            ExclusionChange::Exclude => None,
            ExclusionChange::Include => Some(EXCLUDED),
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

/// Whether the submission was ever excluded or included. Each such change takes a generation number that, unlike that
/// of a rejudge, has no request. A rejudge whose earlier request retention has deleted therefore counts too. The audit
/// log would err in the harmful direction, because it may expire before the submission.
pub async fn was_changed(pool: &Pool, id: SubmissionId) -> StoreResult<bool> {
    let statement = sql!(
        "select exists (select from submissions s where s.id = {id}
             and s.last_generation > (select count(*) from judge_requests r where r.submission_id = s.id))",
        id = id.0
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

async fn change_in(
    connection: &mut AsyncPgConnection,
    ids: &[SubmissionId],
    asked: &ExclusionOrder<'_>,
) -> StoreResult<Vec<Answered<()>>> {
    let excludes = asked.change == ExclusionChange::Exclude;
    let found = lifecycle::lock(connection, asked.tenant, ids).await?;
    let (mut done, mut generations, mut refused) = (Vec::new(), Vec::new(), HashMap::new());
    for (id, row) in &found {
        if row.is_replaced && !excludes {
            refused.insert(*id, CommandRefusal::Replaced.to_string());
        } else if let Err(refusal) = operator::set_excluded(&row.lifecycle, row.is_excluded, excludes) {
            refused.insert(*id, refusal.to_string());
        } else {
            done.push(id.0);
            generations.push(operator::rejudge(&row.lifecycle, row.newest_heard).0);
        }
    }
    let exclusion = Exclusion { is_excluded: excludes, change: asked.change.outcome(), reason: asked.reason };
    transitions::set_excluded(connection, &done, &generations, &exclusion).await?;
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
