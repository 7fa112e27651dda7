//! `redrive`: retries parked submissions, selected by id, by conditions or by the cause of their dead letters.

use std::collections::HashSet;
use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::operator::dead_letters::{self, RedriveDeadLetters};
use judge_relay_operations::operator::submissions::bulk::{self, Bulk, ChangeMany};
use judge_relay_operations::operator::submissions::single;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::operator::redrive::Redriven;

use super::bulk::{Line, all_dead_letters, apply, output};
use super::conditions::{self, Conditions};
use super::operation::{self, CommandOutput, Operation, refused};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP)]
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
    let dry_run = Some(arguments.dry_run);
    arguments.operation.operate(async |session| {
        if arguments.cause_class.is_some() {
            return of_cause(session, arguments).await;
        }
        let one = async |id| single::redrive(session, id).await;
        let page =
            async |selection, after| bulk::redrive(session, ChangeMany { selection, dry_run, after }.into()).await;
        Ok(match apply(session, &arguments.ids, &arguments.conditions, one, page).await? {
            Bulk::DryRun(found) => conditions::preview(&found, "redriven"),
            Bulk::Page { answers, .. } => {
                output("submission", answers.into_iter().map(|one| Line::of(one, Redriven::outcome)))
            }
        })
    })
}

async fn of_cause(session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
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
    let answers = all_dead_letters(async || dead_letters::redrive(session, command.clone().into()).await).await?;
    // A submission can have several dead letters.
    let mut listed = HashSet::new();
    let lines = answers.into_iter().filter_map(|answer| Some(Line::of_dead_letter(answer.submission_id?, answer)));
    Ok(output("submission", lines.filter(|line| listed.insert(line.id))))
}
