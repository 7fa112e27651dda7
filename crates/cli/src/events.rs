//! `events`: manages replays, which send published events again. The running replicas execute them.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{ArgGroup, Args, Subcommand};
use judge_relay_operations::common::creation::Created;
use judge_relay_operations::events::replays::{self, CreateReplay};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::events::event_replays::{self as store, Preview, Replay, Selection};
use uuid::Uuid;

use super::confirmation::end_advice;
use super::operation::{self, CommandOutput, Operation, operate_again, table, time};
use super::values;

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
    /// Resend published events with their original IDs.
    ///
    /// To preserve the order, all later events for the same submissions or aggregates are resent too. You must specify
    /// at least one condition, and events must match all the conditions that you specify.
    Replay(ReplayArguments),
    /// List the most recent replays.
    List,
    /// Show a replay and its progress.
    Show {
        /// The replay's ID.
        id: Uuid,
    },
    /// Cancel a replay.
    ///
    /// Events that are already due will still be sent.
    Cancel {
        /// The replay's ID.
        id: Uuid,
    },
}

const CONDITIONS: [&str; 7] = ["ids", "problem", "aggregate_type", "aggregate_id", "from", "to", "from_archive"];

#[derive(Args)]
// Not `#[group]`, which adds every field of the struct to the group.
#[command(group = ArgGroup::new("conditions").required(true).multiple(true).args(CONDITIONS))]
struct ReplayArguments {
    /// Only the event with this ID. Repeat the option for several events.
    #[arg(long = "id", value_name = "EVENT")]
    ids: Vec<Uuid>,
    /// Only events from submissions for this problem.
    #[arg(long)]
    problem: Option<String>,
    /// Only your own events with this aggregate type. Use `submission` to leave out all your own events.
    #[arg(long, value_name = "TYPE")]
    aggregate_type: Option<String>,
    /// Only your own events for this aggregate. Requires --aggregate-type.
    #[arg(long, value_name = "ID")]
    aggregate_id: Option<String>,
    /// Read the events from this archive directory or file. If you don't specify any other conditions, all of the
    /// tenant's events in it are resent.
    #[arg(long, value_name = "PATH")]
    from_archive: Option<String>,
    /// Only events that were last published at or after this time, such as 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    from: Option<DateTime<Utc>>,
    /// Only events that were last published before this time.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    to: Option<DateTime<Utc>>,
    /// Your reason, in your own words.
    #[arg(long)]
    reason: Option<String>,
    /// A key that makes the command safe to retry. Using the same key and conditions again returns the original replay
    /// [default: a new key].
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// Count the events that would be sent, without sending them.
    #[arg(long)]
    dry_run: bool,
}

/// Runs the subcommand.
pub(super) fn events(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate(async |session| match &arguments.verb {
        Verb::Replay(options) => replay(session, options).await,
        Verb::List => {
            let rows = store::list(session.pool, session.tenant, None, 100).await?;
            Ok(CommandOutput::of(&rows, replay_table(&rows), true))
        }
        Verb::Show { id } => replays::read(session, *id).await.map(show),
        Verb::Cancel { id } => replays::cancel(session, *id).await.map(show),
    })
}

async fn replay(session: Session<'_>, options: &ReplayArguments) -> Outcome<CommandOutput> {
    let selection = Selection {
        ids: (!options.ids.is_empty()).then(|| options.ids.clone()),
        problem_id: options.problem.clone(),
        aggregate_type: options.aggregate_type.clone(),
        aggregate_id: options.aggregate_id.clone(),
        from: options.from,
        to: options.to,
    };
    let command = CreateReplay { selection, reason: options.reason.clone(), dry_run: Some(options.dry_run) };
    let key = values::idempotency_key(options.idempotency_key.as_deref());
    let created = match &options.from_archive {
        Some(path) => replays::create_from_archive(session, path, command.into(), key).await?,
        None => operate_again(async || replays::create(session, command.clone().into(), key.clone()).await).await?,
    };
    Ok(match created {
        Created::Stored { row, .. } => show(row),
        Created::DryRun(preview) => {
            let Preview { selected, events, submissions } = preview.counts;
            let text = format!(
                "{selected} events are selected; {events} events of {submissions} submissions or aggregates would be sent{}",
                preview.selection.to.map(end_advice).unwrap_or_default()
            );
            CommandOutput::of(&preview, text, true)
        }
    })
}

fn show(row: Replay) -> CommandOutput {
    CommandOutput::of(&row, replay_table(std::slice::from_ref(&row)), true)
}

fn replay_table(rows: &[Replay]) -> String {
    let row = |row: &Replay| {
        let submissions = if row.is_selected { row.submissions.to_string() } else { format!("{}…", row.submissions) };
        let mut cells = vec![row.id.to_string(), row.state.to_string(), time(row.created_at), submissions];
        cells.extend([row.waiting, row.begun, row.events].map(|number| number.to_string()));
        cells.extend([row.created_by.clone(), row.reason.clone().unwrap_or_default()]);
        cells
    };
    let head = ["replay", "state", "made", "submissions", "waiting", "in flight", "events", "by", "reason"];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
