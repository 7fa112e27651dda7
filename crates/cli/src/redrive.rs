//! `redrive`: retries parked submissions, selected by id, by conditions or by the cause of their dead letters.

use std::collections::HashSet;
use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::Outcome;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::operator::dead_letters::RedriveDeadLetters;

use super::backend::Backend;
use super::backend::actions::Action;
use super::bulk::{Line, all_dead_letters, apply, output};
use super::conditions::Conditions;
use super::operation::{self, CommandOutput, Operation, refused};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// The submissions to retry, by ID or external ID. If you don't list any, the command retries all parked
    /// submissions that match the conditions, and you must specify at least one condition.
    #[arg(conflicts_with_all = ["cause_class", "dry_run"], value_parser = parse_id)]
    ids: Vec<String>,
    /// Retry all parked submissions that have an open dead letter with this cause. To limit them to one problem, add
    /// --problem.
    #[arg(long)]
    cause_class: Option<String>,
    /// Limit --cause-class to dead letters written by this actor.
    #[arg(long, requires = "cause_class", conflicts_with = "ids")]
    boundary: Option<String>,
    #[command(flatten)]
    conditions: Conditions,
    /// Show which submissions would be affected, without changing anything.
    #[arg(long)]
    dry_run: bool,
}

/// Redrives the submissions and prints the outcome of each.
pub(super) fn redrive(arguments: &Arguments) -> ExitCode {
    let Arguments { operation, ids, conditions, dry_run, .. } = arguments;
    operation.operate_anywhere(async |backend| {
        if arguments.cause_class.is_some() {
            return of_cause(backend, arguments).await;
        }
        Ok(apply(backend, Action::Redrive, ids, conditions, *dry_run).await?.output(Action::Redrive))
    })
}

async fn of_cause(backend: Backend<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    if arguments.conditions.has_more_than_problem() {
        return Ok(refused(
            "give either --cause-class or conditions, not both; only --problem goes with it".to_owned(),
        ));
    }
    let command = RedriveDeadLetters {
        ids: None,
        cause_class: arguments.cause_class.clone(),
        boundary: arguments.boundary.clone(),
        problem_id: arguments.conditions.selection().problem_id,
        before: None,
        dry_run: Some(arguments.dry_run),
    };
    let answers = all_dead_letters(async || backend.redrive_dead_letters(&command).await).await?;
    // A submission can have several dead letters.
    let mut listed = HashSet::new();
    let lines = answers.into_iter().filter_map(|one| Some(Line::new(one.submission_id?, &one.outcome, one.reason)));
    Ok(output("submission", lines.filter(|line| listed.insert(line.id))))
}
