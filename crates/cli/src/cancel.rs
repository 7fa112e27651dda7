//! `cancel`: cancels submissions or their rejudges before the verdict.

use std::process::ExitCode;

use clap::Args;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::cancel as store;
use judge_relay_store::cancel::Withdrawn;
use judge_relay_store::operator::Answered;
use serde::Serialize;
use uuid::Uuid;

use super::conditions::{self, Conditions};
use super::operation::{self, CommandOutput, Operation, actor, refused, table};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// Submission ids. Without ids: all open submissions that match the conditions; at least one condition is required.
    #[arg(conflicts_with = "dry_run")]
    ids: Vec<Uuid>,
    #[command(flatten)]
    conditions: Conditions,
    /// Only show which submissions would be affected.
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize)]
struct Line {
    id: Uuid,
    outcome: &'static str,
    generation: Option<i32>,
    state: Option<&'static str>,
    reason: Option<String>,
}

fn line(id: Uuid, answered: Answered<Withdrawn>) -> Line {
    let empty = Line { id, outcome: "not found", generation: None, state: None, reason: None };
    match answered {
        Answered::Done(done) => Line {
            outcome: "cancelled",
            generation: Some(done.generation.0),
            state: Some(done.left.state.as_str()),
            ..empty
        },
        Answered::Refused(reason) => Line { outcome: "refused", reason: Some(reason), ..empty },
        Answered::Missing => empty,
    }
}

/// Cancels the submissions and prints the outcome of each.
pub(super) fn cancel(arguments: &Arguments) -> ExitCode {
    arguments.operation.run(async |pool| {
        let (by, tenant, selection) = (actor(), &arguments.operation.tenant, arguments.conditions.selection());
        let lines = if arguments.ids.is_empty() {
            let work = async |ids: &[SubmissionId], target: &str| {
                let answered = store::cancel_many(pool, tenant, ids, &by, target).await?;
                Ok(ids.iter().zip(answered).map(|(id, answer)| line(id.0, answer)).collect())
            };
            match conditions::each(pool, tenant, selection, Some("open"), arguments.dry_run, "cancelled", work).await? {
                Ok(lines) => lines,
                Err(said) => return Ok(said),
            }
        } else if selection.is_everything() {
            let mut lines = Vec::new();
            for id in &arguments.ids {
                lines.push(line(*id, store::cancel(pool, tenant, SubmissionId(*id), &by).await?));
            }
            lines
        } else {
            return Ok(refused("give either ids or conditions, not both".to_owned()));
        };
        let row = |line: &Line| {
            let left = line.state.map(str::to_owned).or_else(|| line.reason.clone());
            let generation = line.generation.map(|generation| generation.to_string());
            vec![line.id.to_string(), line.outcome.to_owned(), generation.unwrap_or_default(), left.unwrap_or_default()]
        };
        let head = ["submission", "outcome", "generation", "is now"];
        let text = table(&head, &lines.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&lines, text, lines.iter().all(|line| line.outcome == "cancelled")))
    })
}
