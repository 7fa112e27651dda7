//! What `redrive`, `cancel`, `exclude` and `include` share: they take ids or conditions, and print one line per submission.

use judge_relay_operations::operator::dead_letters::{DeadLetterAnswer, DeadLetterPage};
use judge_relay_operations::operator::submissions::bulk::Bulk;
use judge_relay_operations::reports::submissions::selection::resolve_all;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::reports::selection::Selection;
use serde::Serialize;
use uuid::Uuid;

use super::conditions::Conditions;
use super::operation::{CommandOutput, table};

/// Applies `one` to each named submission or, if none is named, `page` to the conditions until no page is left.
pub(super) async fn apply<T>(
    session: Session<'_>,
    ids: &[String],
    conditions: &Conditions,
    one: impl AsyncFn(SubmissionId) -> Outcome<T>,
    page: impl AsyncFn(Selection, Option<Uuid>) -> Outcome<Bulk<T>>,
) -> Outcome<Bulk<T>> {
    if !ids.is_empty() && !conditions.is_empty() {
        return Err(OperationError::NotNow("give either ids or conditions, not both".to_owned()));
    }
    let mut all = Vec::new();
    for id in resolve_all(session, ids).await?.into_iter().map(SubmissionId) {
        let answer = match one(id).await {
            Ok(done) => Answered::Done(done),
            Err(OperationError::NotNow(reason)) => Answered::Refused(reason),
            Err(OperationError::NotFound(_)) => Answered::Missing,
            Err(error) => return Err(error),
        };
        all.push((id, answer));
    }
    let (mut has_more, mut after) = (ids.is_empty(), None);
    while has_more {
        match page(conditions.selection(), after).await? {
            Bulk::Page { answers, next } => {
                all.extend(answers);
                (has_more, after) = (next.is_some(), next);
            }
            dry_run @ Bulk::DryRun(_) => return Ok(dry_run),
        }
    }
    if all.is_empty() {
        err!("{}", super::conditions::NO_MATCH);
    }
    Ok(Bulk::Page { answers: all, next: None })
}

/// Repeats a command on dead letters while it makes progress; those that it has resolved drop out of the next page.
pub(super) async fn all_dead_letters(
    page: impl AsyncFn() -> Outcome<DeadLetterPage>,
) -> Outcome<Vec<DeadLetterAnswer>> {
    let mut all = Vec::new();
    loop {
        let page = page().await?;
        let is_last = page.dry_run || page.done == 0 || page.left() <= 0;
        all.extend(page.items);
        if is_last {
            return Ok(all);
        }
    }
}

/// The outcome for one submission or dead letter.
#[derive(Serialize)]
pub(super) struct Line {
    pub(super) id: Uuid,
    pub(super) outcome: &'static str,
    pub(super) reason: Option<String>,
}

impl Line {
    /// `name` gives the outcome of what was done.
    pub(super) fn of<T>((id, answer): (SubmissionId, Answered<T>), name: impl FnOnce(T) -> &'static str) -> Line {
        let (outcome, reason) = match answer {
            Answered::Done(done) => (name(done), None),
            Answered::Refused(reason) => ("refused", Some(reason)),
            Answered::Missing => ("not found", None),
        };
        Line { id: id.0, outcome, reason }
    }

    pub(super) fn of_dead_letter(id: Uuid, DeadLetterAnswer { outcome, reason, .. }: DeadLetterAnswer) -> Line {
        Line { id, outcome: if outcome == "not_found" { "not found" } else { outcome }, reason }
    }

    pub(super) fn is_done(&self) -> bool {
        !matches!(self.outcome, "refused" | "not found")
    }
}

/// `subject` is the heading of the ids.
pub(super) fn output(subject: &str, lines: impl IntoIterator<Item = Line>) -> CommandOutput {
    let lines = Vec::from_iter(lines);
    let row = |line: &Line| vec![line.id.to_string(), line.outcome.to_owned(), line.reason.clone().unwrap_or_default()];
    let text = table(&[subject, "outcome", "reason"], &lines.iter().map(row).collect::<Vec<_>>());
    CommandOutput::of(&lines, text, lines.iter().all(Line::is_done))
}
