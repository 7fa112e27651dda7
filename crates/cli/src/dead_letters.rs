//! `dead-letters`: lists, groups, shows and dismisses dead letters.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use judge_relay_store::dead_letters::{self, DeadLetter, Dismissal, Filter, Group, Handled, TOGETHER_MAX, TenantScope};
use judge_relay_store::operator::Answered;
use judge_relay_store::{Pool, StoreResult};
use serde::Serialize;
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, actor, refused, table, time};

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List dead letters, newest first.
    List {
        #[command(flatten)]
        which: Conditions,
        /// Maximum number of rows.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
        /// Continue after this dead letter, the last one of the previous page.
        #[arg(long, value_name = "ID")]
        after: Option<Uuid>,
    },
    /// Count dead letters by cause, with the first and last occurrence and an example.
    Groups {
        #[command(flatten)]
        which: Conditions,
    },
    /// Show a dead letter with its payload.
    Show {
        /// The dead letter's id.
        id: Uuid,
    },
    /// Dismiss dead letters. Those of parked submissions are refused: redrive, rejudge or cancel the submission instead.
    Dismiss {
        /// Dead letter ids.
        #[arg(required_unless_present = "cause_class", conflicts_with = "cause_class")]
        ids: Vec<Uuid>,
        /// All open dead letters of this cause, except those of parked submissions.
        #[arg(long)]
        cause_class: Option<String>,
        /// The reason, as free text.
        #[arg(long)]
        reason: String,
        /// Only show the outcome for each, without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Clone, Copy, ValueEnum)]
enum State {
    Open,
    Resolved,
    All,
}

#[derive(Args)]
struct Conditions {
    /// In this state.
    #[arg(long, value_enum, default_value = "open")]
    state: State,
    /// Of this cause.
    #[arg(long)]
    cause_class: Option<String>,
    /// Written by this actor.
    #[arg(long)]
    boundary: Option<String>,
    /// Of submissions for this problem.
    #[arg(long)]
    problem: Option<String>,
    /// Written at this time or later: 2030-01-31T12:00:00Z.
    #[arg(long)]
    since: Option<DateTime<Utc>>,
}

impl Conditions {
    fn filter(&self) -> Filter {
        Filter {
            is_open: match self.state {
                State::Open => Some(true),
                State::Resolved => Some(false),
                State::All => None,
            },
            cause_class: self.cause_class.clone(),
            boundary: self.boundary.clone(),
            problem_id: self.problem.clone(),
            since: self.since,
            before: None,
        }
    }
}

/// Runs the subcommand. It includes dead letters without a known submission, because the user has database access anyway.
pub(super) fn dead_letters(arguments: &Arguments) -> ExitCode {
    let scope = TenantScope { tenant: &arguments.operation.tenant, include_unowned: true };
    arguments.operation.run(async |pool| match &arguments.verb {
        Verb::List { which, limit, after } => {
            let filter = Filter { before: *after, ..which.filter() };
            let rows = dead_letters::list(pool, scope, &filter, *limit).await?;
            let text = dead_letter_table(&rows);
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Groups { which } => {
            let rows = dead_letters::groups(pool, scope, &which.filter()).await?;
            let row = |group: &Group| {
                let mut cells = vec![group.cause_class.clone(), group.boundary.clone(), group.count.to_string()];
                cells.extend([time(group.first_seen), time(group.last_seen), group.example.message.clone()]);
                cells
            };
            let head = ["cause", "boundary", "letters", "first", "last", "example"];
            let text = table(&head, &rows.iter().map(row).collect::<Vec<_>>());
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Show { id } => show(pool, scope, *id).await,
        Verb::Dismiss { ids, cause_class, reason, dry_run } => {
            let by = actor();
            let dismissal = Dismissal { scope, by: &by, reason, target: "", dry_run: *dry_run };
            match cause_class {
                Some(cause) => dismiss_cause(pool, cause, dismissal).await,
                None => {
                    let mut handled = Vec::new();
                    for ids in ids.chunks(TOGETHER_MAX) {
                        let target = format!("{} dead letters", ids.len());
                        handled.extend(
                            dead_letters::dismiss(pool, ids, &Dismissal { target: &target, ..dismissal }).await?,
                        );
                    }
                    Ok(said(&handled, *dry_run))
                }
            }
        }
    })
}

async fn show(pool: &Pool, scope: TenantScope<'_>, id: Uuid) -> StoreResult<CommandOutput> {
    let Some((dead_letter, payload)) = dead_letters::read(pool, scope, id).await? else {
        return Ok(refused(format!("tenant {} has no dead letter {id}", scope.tenant)));
    };
    let payload = payload.map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    let mut text = dead_letter_table(std::slice::from_ref(&dead_letter));
    if let Some(payload) = &payload {
        text += &format!("\n\n{}", judge_relay_base::visible::line(payload));
    }
    let mut said = CommandOutput::of(&dead_letter, text, true);
    said.json["payload"] = payload.into();
    Ok(said)
}

/// Works page by page; dismissed dead letters drop out of the query.
async fn dismiss_cause(pool: &Pool, cause: &str, dismissal: Dismissal<'_>) -> StoreResult<CommandOutput> {
    let target = format!("cause {cause}");
    let dismissal = Dismissal { target: &target, ..dismissal };
    let mut all: Vec<Handled> = Vec::new();
    loop {
        let (ids, _) = dead_letters::dismissable(pool, dismissal.scope, cause, TOGETHER_MAX).await?;
        let handled = dead_letters::dismiss(pool, &ids, &dismissal).await?;
        let has_moved = handled.iter().any(|one| one.answer == Answered::Done(()));
        all.extend(handled);
        if dismissal.dry_run || !has_moved {
            return Ok(said(&all, dismissal.dry_run));
        }
    }
}

#[derive(Serialize)]
struct Line {
    id: Uuid,
    outcome: &'static str,
    reason: Option<String>,
}

fn said(handled: &[Handled], dry_run: bool) -> CommandOutput {
    let line = |one: &Handled| {
        let (outcome, reason) = match &one.answer {
            Answered::Done(()) if dry_run => ("found", None),
            Answered::Done(()) => ("dismissed", None),
            Answered::Refused(reason) => ("refused", Some(reason.clone())),
            Answered::Missing => ("not found", None),
        };
        Line { id: one.id, outcome, reason }
    };
    let lines: Vec<Line> = handled.iter().map(line).collect();
    let row = |line: &Line| vec![line.id.to_string(), line.outcome.to_owned(), line.reason.clone().unwrap_or_default()];
    let text = table(&["letter", "outcome", "reason"], &lines.iter().map(row).collect::<Vec<_>>());
    CommandOutput::of(&lines, text, lines.iter().all(|line| !matches!(line.outcome, "refused" | "not found")))
}

fn dead_letter_table(rows: &[DeadLetter]) -> String {
    let row = |dead_letter: &DeadLetter| {
        let submission = dead_letter.submission_id.map(|id| id.to_string()).unwrap_or_default();
        let state = match (&dead_letter.resolution, &dead_letter.submission_state) {
            (Some(resolution), _) => resolution.clone(),
            (None, Some(state)) => format!("submission {state}"),
            (None, None) => String::new(),
        };
        let mut cells = vec![dead_letter.id.to_string(), time(dead_letter.created_at), dead_letter.cause_class.clone()];
        cells.extend([dead_letter.boundary.clone(), submission, state, dead_letter.message.clone()]);
        cells
    };
    let head = ["letter", "written", "cause", "boundary", "submission", "is now", "message"];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
