//! `cancel`: cancels submissions or their rejudges before the verdict.

use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::common::shell;
use judge_relay_operations::operator::submissions::bulk::{self, Bulk, ChangeMany};
use judge_relay_operations::operator::submissions::single;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::transitions::Withdrawn;
use judge_relay_store::operator::cancel::Canceller;
use judge_relay_store::reports::selection::Preview;
use serde::Serialize;

use super::bulk::{Line, apply};
use super::conditions::{self, Conditions};
use super::confirmation::Confirmation;
use super::operation::{self, CommandOutput, Operation, table};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP)]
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
    state: Option<&'static str>,
}

fn cancellation((id, answer): (SubmissionId, Answered<Withdrawn>)) -> Cancellation {
    let (generation, state) = match &answer {
        Answered::Done(done) => (Some(done.generation.0), Some(done.left.state.as_str())),
        _ => (None, None),
    };
    Cancellation { line: Line::of((id, answer), |_| "cancelled"), generation, state }
}

fn preview(found: &Preview, tenant: &str) -> CommandOutput {
    let mut output = conditions::preview(found, "cancelled");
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
    let dry_run = Some(!arguments.confirmation.is_given());
    arguments.operation.operate(async |session| {
        let one = async |id| single::cancel(session, id, Canceller::Operator).await;
        let page =
            async |selection, after| bulk::cancel(session, ChangeMany { selection, dry_run, after }.into()).await;
        let all: Vec<Cancellation> = match apply(session, &arguments.ids, &arguments.conditions, one, page).await? {
            Bulk::DryRun(found) => return Ok(arguments.confirmation.ask(preview(&found, session.tenant))),
            Bulk::Page { answers, .. } => answers.into_iter().map(cancellation).collect(),
        };
        let row = |Cancellation { line, generation, state }: &Cancellation| {
            let left = state.map(str::to_owned).or_else(|| line.reason.clone());
            let generation = generation.map(|generation| generation.to_string());
            vec![line.id.to_string(), line.outcome.to_owned(), generation.unwrap_or_default(), left.unwrap_or_default()]
        };
        let text = table(&["submission", "outcome", "generation", "is now"], &all.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&all, text, all.iter().all(|one| one.line.is_done())))
    })
}
