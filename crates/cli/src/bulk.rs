//! What `redrive`, `cancel`, `exclude` and `include` share: they take ids or conditions, and print one line per submission.

use judge_relay_operations::operator::dead_letters::{DeadLetterAnswer, DeadLetterPage};
use judge_relay_operations::operator::preview::PreviewAnswer;
use judge_relay_operations::operator::submissions::bulk::{ChangeMany, ManyOrPreview, SubmissionOutcome};
use judge_relay_operations::{OperationError, Outcome};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::reports::selection::{Count, Group};
use serde::Serialize;
use uuid::Uuid;

use super::backend::Backend;
use super::backend::actions::Action;
use super::conditions::{self, Conditions};
use super::operation::{CommandOutput, table};

pub(super) enum Applied {
    DryRun(PreviewAnswer),
    Done(Vec<SubmissionOutcome>),
}

impl Applied {
    pub(super) fn output(self, action: Action<'_>) -> CommandOutput {
        match self {
            Applied::DryRun(found) => preview(&found, action.words().1),
            Applied::Done(all) => {
                output("submission", all.into_iter().map(|one| Line::new(one.id, &one.outcome, one.reason)))
            }
        }
    }
}

/// Acts on each named submission or, if none is named, on all that match the conditions.
pub(super) async fn apply(
    backend: Backend<'_>,
    action: Action<'_>,
    ids: &[String],
    conditions: &Conditions,
    dry_run: bool,
) -> Outcome<Applied> {
    if !ids.is_empty() && !conditions.is_empty() {
        return Err(OperationError::NotNow("give either ids or conditions, not both".to_owned()));
    }
    let mut all = Vec::new();
    for id in backend.resolve_all(ids).await?.into_iter().map(SubmissionId) {
        all.push(match backend.act_on_one(action, id).await {
            Err(OperationError::NotNow(reason)) => SubmissionOutcome::refused(id, reason),
            Err(OperationError::NotFound(_)) => SubmissionOutcome::new(id, "not_found"),
            other => other?,
        });
    }
    let (mut has_more, mut after) = (ids.is_empty(), None);
    while has_more {
        let command = ChangeMany { selection: conditions.selection(), dry_run: Some(dry_run), after };
        match backend.act_on_many(action, command).await? {
            ManyOrPreview::Done(page) => {
                all.extend(page.items);
                (has_more, after) = (page.next.is_some(), page.next);
            }
            ManyOrPreview::Preview(found) => return Ok(Applied::DryRun(found)),
        }
    }
    if all.is_empty() {
        err!("{}", conditions::NO_MATCH);
    }
    Ok(Applied::Done(all))
}

/// Shows which submissions a command would affect.
pub(super) fn preview(found: &PreviewAnswer, would_be: &str) -> CommandOutput {
    let PreviewAnswer { count, is_exact, .. } = *found;
    let group = |group: &Group| {
        let verdict = group.verdict.as_ref().map(ToString::to_string).unwrap_or_default();
        vec![group.state.to_string(), verdict, group.count.to_string()]
    };
    let by = table(&["state", "verdict", "submissions"], &found.by.iter().map(group).collect::<Vec<_>>());
    let examples: Vec<_> = found.examples.iter().map(|row| row.id).collect();
    let json = serde_json::json!({
        "dry_run": true, "count": count, "is_exact": is_exact, "by": found.by, "examples": examples,
    });
    let list = conditions::submissions(&found.examples);
    let total = conditions::number(Count { count, is_exact });
    CommandOutput { json, text: format!("{by}\n\n{list}\n\n{total} submissions would be {would_be}"), is_done: true }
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
    pub(super) outcome: String,
    pub(super) reason: Option<String>,
}

impl Line {
    pub(super) fn new(id: Uuid, outcome: &str, reason: Option<String>) -> Line {
        Line { id, outcome: outcome.replace('_', " "), reason }
    }

    pub(super) fn is_done(&self) -> bool {
        !matches!(&*self.outcome, "refused" | "not found")
    }
}

/// `subject` is the heading of the ids.
pub(super) fn output(subject: &str, lines: impl IntoIterator<Item = Line>) -> CommandOutput {
    let lines = Vec::from_iter(lines);
    let row = |line: &Line| vec![line.id.to_string(), line.outcome.clone(), line.reason.clone().unwrap_or_default()];
    let text = table(&[subject, "outcome", "reason"], &lines.iter().map(row).collect::<Vec<_>>());
    CommandOutput::of(&lines, text, lines.iter().all(Line::is_done))
}
