//! `dead-letters`: lists, groups, shows and dismisses dead letters.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand};
use judge_relay_operations::common::fields::{parse_id, parse_search};
use judge_relay_operations::operator::dead_letters::{DeadLetterDetails, DismissDeadLetters, Payload, STATES, is_open};
use judge_relay_store::operator::dead_letters::{DeadLetter, DeadLetterFilter, Group, TOGETHER_MAX};
use uuid::Uuid;

use super::bulk::{Line, all_dead_letters, output};
use super::operation::{self, CommandOutput, Operation, table, time};
use super::{details, values};

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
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
        /// The maximum number of rows to show.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
        /// Continue after this dead letter. To get the next page, pass the last ID on the previous one.
        #[arg(long, value_name = "ID")]
        after: Option<Uuid>,
    },
    /// Count dead letters by cause, showing an example and the first and last occurrence of each.
    Groups {
        #[command(flatten)]
        which: Conditions,
    },
    /// Show a dead letter with its payload or the failed checker's error output.
    Show {
        /// The dead letter's ID.
        id: Uuid,
    },
    /// Dismiss dead letters.
    ///
    /// You can't dismiss a dead letter that belongs to a parked submission. Redrive, rejudge or cancel the submission
    /// instead.
    Dismiss {
        /// The IDs of the dead letters to dismiss.
        #[arg(required_unless_present = "cause_class", conflicts_with = "cause_class")]
        ids: Vec<Uuid>,
        /// Dismiss all open dead letters with this cause, except those that belong to parked submissions.
        #[arg(long)]
        cause_class: Option<String>,
        /// Limit --cause-class to dead letters written by this actor.
        #[arg(long, requires = "cause_class", conflicts_with = "ids")]
        boundary: Option<String>,
        /// Limit --cause-class to dead letters from submissions for this problem.
        #[arg(long, requires = "cause_class", conflicts_with = "ids", value_parser = parse_id)]
        problem: Option<String>,
        /// Limit --cause-class to dead letters that don't have a known submission, and therefore don't have a problem.
        #[arg(long, requires = "cause_class", conflicts_with_all = ["ids", "problem"])]
        without_problem: bool,
        /// Your reason, in your own words.
        #[arg(long)]
        reason: String,
        /// Show what would happen to each dead letter, without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Args)]
struct Conditions {
    /// Only dead letters in this state.
    #[arg(long, value_parser = STATES, default_value = STATES[0])]
    state: String,
    /// Only dead letters with this cause.
    #[arg(long, value_parser = parse_id)]
    cause_class: Option<String>,
    /// Only dead letters written by this actor.
    #[arg(long, value_parser = parse_id)]
    boundary: Option<String>,
    /// Only dead letters from submissions for this problem.
    #[arg(long, value_parser = parse_id)]
    problem: Option<String>,
    /// Only dead letters from submissions that have these words in their ID, external ID, user, problem or contest.
    #[arg(long, value_name = "TEXT", value_parser = parse_search)]
    search: Option<String>,
    /// Only dead letters written at or after this time, such as 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    since: Option<DateTime<Utc>>,
}

impl Conditions {
    fn filter(&self) -> DeadLetterFilter {
        DeadLetterFilter {
            is_open: is_open(&self.state),
            cause_class: self.cause_class.clone(),
            boundary: self.boundary.clone(),
            problem_id: self.problem.clone(),
            has_problem: None,
            search: self.search.clone(),
            since: self.since,
            before: None,
        }
    }
}

/// Runs the subcommand.
pub(super) fn dead_letters(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate_anywhere(async |backend| match &arguments.verb {
        Verb::List { which, limit, after } => {
            let filter = DeadLetterFilter { before: *after, ..which.filter() };
            let rows = backend.dead_letters(&filter, *limit).await?;
            let text = dead_letter_table(&rows);
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Groups { which } => {
            let rows = backend.dead_letter_groups(&which.filter()).await?;
            let row = |group: &Group| {
                let mut cells = vec![group.cause_class.clone(), group.boundary.clone(), group.count.to_string()];
                cells.extend([time(group.first_seen), time(group.last_seen), group.example.message.clone()]);
                cells
            };
            let head = ["cause", "boundary", "letters", "first", "last", "example"];
            let text = table(&head, &rows.iter().map(row).collect::<Vec<_>>());
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Show { id } => backend.dead_letter(*id).await.map(show),
        Verb::Dismiss { ids, cause_class, boundary, problem, without_problem, reason, dry_run } => {
            // There are either ids or a cause.
            let pages =
                ids.chunks(TOGETHER_MAX).map(|ids| Some(ids.to_vec())).chain(cause_class.as_ref().map(|_| None));
            let mut answers = Vec::new();
            for ids in pages {
                let command = DismissDeadLetters {
                    ids,
                    cause_class: cause_class.clone(),
                    boundary: boundary.clone(),
                    problem_id: problem.clone(),
                    without_problem: Some(*without_problem),
                    before: None,
                    reason: reason.clone(),
                    dry_run: Some(*dry_run),
                };
                answers.extend(all_dead_letters(async || backend.dismiss_dead_letters(&command).await).await?);
            }
            Ok(output("letter", answers.into_iter().map(|one| Line::new(one.dead_letter_id, &one.outcome, one.reason))))
        }
    })
}

fn show(
    DeadLetterDetails { dead_letter, payload, payload_redacted, checker_failure }: DeadLetterDetails,
) -> CommandOutput {
    let payload = payload.map(Payload::into_text);
    if payload_redacted {
        err!("The payload is shown to operators only.");
    }
    let mut text = dead_letter_table(std::slice::from_ref(&dead_letter));
    if let Some(payload) = &payload {
        text += &format!("\n\n{}", judge_relay_base::visible::line(payload));
    }
    let mut said = CommandOutput::of(&dead_letter, text, true);
    said.json["payload"] = payload.into();
    details::add_checker_failure(checker_failure.as_ref(), &mut said);
    said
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
