//! `exclude` and `include`: submissions leave the counters, or return to them.

use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::operator::submissions::bulk::{self, Bulk, SetManyExcluded};
use judge_relay_operations::operator::submissions::single::{self, SetExcluded};
pub(super) use judge_relay_store::operator::exclusions::ExclusionChange;

use super::bulk::{Line, apply, output};
use super::conditions::{self, Conditions};
use super::operation::{self, Operation};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// The submissions, by ID or external ID. If you don't list any, the command applies to all submissions that match
    /// the conditions, and you must specify at least one condition.
    #[arg(conflicts_with = "dry_run", value_parser = parse_id)]
    ids: Vec<String>,
    /// Your reason, in up to 128 characters.
    #[arg(long, value_parser = parse_id)]
    reason: Option<String>,
    /// Show which submissions would be affected, without changing anything.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    conditions: Conditions,
}

/// Applies the change and prints the outcome for each submission.
pub(super) fn change(arguments: &Arguments, change: ExclusionChange) -> ExitCode {
    let (reason, dry_run) = (&arguments.reason, Some(arguments.dry_run));
    arguments.operation.operate(async |session| {
        let one =
            async |id| single::set_excluded(session, id, change, SetExcluded { reason: reason.clone() }.into()).await;
        let page = async |selection, after| {
            let command = SetManyExcluded { selection, reason: reason.clone(), dry_run, after };
            bulk::set_excluded(session, change, command.into()).await
        };
        Ok(match apply(session, &arguments.ids, &arguments.conditions, one, page).await? {
            Bulk::DryRun(found) => conditions::preview(&found, change.outcome()),
            Bulk::Page { answers, .. } => {
                output("submission", answers.into_iter().map(|one| Line::of(one, |()| change.outcome())))
            }
        })
    })
}
