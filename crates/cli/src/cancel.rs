//! `cancel`: cancels submissions or their rejudges before the verdict.

use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::common::shell;
use judge_relay_operations::operator::preview::PreviewAnswer;
use judge_relay_operations::operator::submissions::bulk::SubmissionOutcome;
use serde::Serialize;

use super::backend::actions::Action;
use super::bulk::{self, Applied, Line, apply};
use super::conditions::Conditions;
use super::confirmation::Confirmation;
use super::operation::{self, CommandOutput, Operation, table};

const CONFIRM_HELP: &str = "Confirm that you want to go ahead. Without this option, the command shows a preview and \
    fails. To undo a cancellation, rejudge the submission";

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE, mut_arg("confirm", |confirm| confirm.help(CONFIRM_HELP)))]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// The submissions to cancel, by ID or external ID. If you don't list any, the command cancels all open submissions
    /// that match the conditions, and you must specify at least one condition. Only conditions need --confirm.
    #[arg(conflicts_with = "dry_run", value_parser = parse_id)]
    ids: Vec<String>,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    conditions: Conditions,
}

#[derive(Serialize)]
struct Cancellation {
    #[serde(flatten)]
    line: Line,
    generation: Option<i32>,
    state: Option<String>,
}

fn cancellation(
    SubmissionOutcome { id, outcome, reason, cancelled_generation, state }: SubmissionOutcome,
) -> Cancellation {
    Cancellation { line: Line::new(id, &outcome, reason), generation: cancelled_generation, state }
}

fn preview(found: &PreviewAnswer, tenant: &str) -> CommandOutput {
    let mut output = bulk::preview(found, "cancelled");
    let has_rejudges = found.by.iter().any(|group| group.verdict.is_some());
    let has_unjudged = found.by.iter().any(|group| group.verdict.is_none());
    if has_rejudges && has_unjudged {
        let list = shell::command("rejudge list", tenant);
        output.text += &format!(
            ". Only some of them are rejudges, and the others would never get a verdict. To stop a rejudge batch \
             instead, find it with `{list}` and cancel the batch."
        );
    }
    output
}

/// Cancels the submissions and prints the outcome of each.
pub(super) fn cancel(arguments: &Arguments) -> ExitCode {
    let Arguments { operation, ids, confirmation, conditions } = arguments;
    operation.operate_anywhere(async |backend| {
        let all: Vec<_> = match apply(backend, Action::Cancel, ids, conditions, !confirmation.is_given()).await? {
            Applied::DryRun(found) => return Ok(confirmation.ask(preview(&found, backend.tenant()))),
            Applied::Done(all) => all.into_iter().map(cancellation).collect(),
        };
        let row = |Cancellation { line, generation, state }: &Cancellation| {
            let left = state.clone().or_else(|| line.reason.clone());
            let generation = generation.map(|generation| generation.to_string());
            vec![line.id.to_string(), line.outcome.clone(), generation.unwrap_or_default(), left.unwrap_or_default()]
        };
        let text = table(&["submission", "outcome", "generation", "is now"], &all.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&all, text, all.iter().all(|one| one.line.is_done())))
    })
}
