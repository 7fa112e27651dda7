//! `exclude` and `include`: judged submissions leave the counters, or return to them.

use std::process::ExitCode;

use clap::Args;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::StoreResult;
pub(super) use judge_relay_store::exclusions::Change;
use judge_relay_store::exclusions::{self, Command};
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
    /// Submissions. Without any: all that match every condition, at least one of which must be given.
    #[arg(conflicts_with = "dry_run")]
    ids: Vec<Uuid>,
    /// Why, in at most 128 characters.
    #[arg(long, value_parser = reason)]
    reason: Option<String>,
    /// Only show which submissions would be affected.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    conditions: Conditions,
}

fn reason(text: &str) -> Result<String, &'static str> {
    judge_relay_operations::fields::id_problem(text).map_or_else(|| Ok(text.to_owned()), Err)
}

#[derive(Serialize)]
struct Line {
    id: Uuid,
    outcome: &'static str,
    reason: Option<String>,
}

/// Applies the change and prints the outcome for each submission.
pub(super) fn change(arguments: &Arguments, change: Change) -> ExitCode {
    let line = |(id, answered): (&SubmissionId, Answered<()>)| match answered {
        Answered::Done(()) => Line { id: id.0, outcome: change.outcome(), reason: None },
        Answered::Refused(reason) => Line { id: id.0, outcome: "refused", reason: Some(reason) },
        Answered::Missing => Line { id: id.0, outcome: "not found", reason: None },
    };
    arguments.operation.run(async |pool| {
        let (by, tenant, selection) = (actor(), &arguments.operation.tenant, arguments.conditions.selection());
        let work = async |ids: &[SubmissionId], target: &str| -> StoreResult<Vec<Line>> {
            let command = Command { change, tenant, by: &by, reason: arguments.reason.as_deref(), target };
            Ok(ids.iter().zip(exclusions::change(pool, ids, &command).await?).map(line).collect())
        };
        let mut lines = Vec::new();
        if arguments.ids.is_empty() {
            let (state, outcome) = (change.default_state(), change.outcome());
            match conditions::each(pool, tenant, selection, state, arguments.dry_run, outcome, work).await? {
                Ok(all) => lines = all,
                Err(said) => return Ok(said),
            }
        } else if selection.is_everything() {
            for id in &arguments.ids {
                lines.extend(work(&[SubmissionId(*id)], &id.to_string()).await?);
            }
        } else {
            return Ok(refused("give either ids or conditions, not both".to_owned()));
        }
        let row =
            |line: &Line| vec![line.id.to_string(), line.outcome.to_owned(), line.reason.clone().unwrap_or_default()];
        let text = table(&["submission", "outcome", "why"], &lines.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&lines, text, lines.iter().all(|line| line.outcome == change.outcome())))
    })
}
