//! `exclude` and `include`: submissions leave the counters, or return to them.

use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::common::fields::parse_id;
pub(super) use judge_relay_store::operator::exclusions::ExclusionChange;

use super::backend::actions::Action;
use super::bulk::apply;
use super::conditions::Conditions;
use super::operation::{self, Operation};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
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
    let Arguments { operation, ids, reason, dry_run, conditions } = arguments;
    let action = Action::Exclusion(change, reason.as_deref());
    operation
        .operate_anywhere(async |backend| Ok(apply(backend, action, ids, conditions, *dry_run).await?.output(action)))
}
