//! `quarantine`: lists, repairs and skips outbox rows that cannot be published.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::events::quarantine::{self, RepairRow, SkipRows, SkippedRow};
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::events::quarantine::{self as store, Quarantined, TOGETHER_MAX};
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, table, time};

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
    /// List quarantined rows and what they're blocking, newest first.
    List {
        /// Only rows from submissions for this problem.
        #[arg(long, value_parser = parse_id)]
        problem: Option<String>,
        /// The maximum number of rows to show.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
        /// Continue after this row. To get the next page, pass the last ID on the previous one.
        #[arg(long, value_name = "ID")]
        after: Option<Uuid>,
    },
    /// Show a row and its payload.
    Show {
        /// The row's event ID.
        id: Uuid,
    },
    /// Replace a row's payload.
    ///
    /// The new payload must be consistent with the row's columns. The row becomes due again in its original order, and
    /// a copy of the old payload is kept.
    Repair {
        /// The row's event ID.
        id: Uuid,
        /// A JSON file that contains the new payload.
        #[arg(long, value_name = "FILE")]
        payload: PathBuf,
        /// Your reason, in your own words.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Skip rows permanently, which unblocks later events for their submissions.
    ///
    /// To send the rows unchanged instead, use `redrive`.
    Skip {
        /// The event IDs of the rows to skip.
        #[arg(required = true)]
        ids: Vec<Uuid>,
        /// Your reason, in your own words.
        #[arg(long)]
        reason: String,
        /// Show what would happen to each row, without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
}

/// Runs the subcommand.
pub(super) fn quarantine(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate(async |session| match &arguments.verb {
        Verb::List { problem, limit, after } => {
            let rows = store::list(session.pool, session.tenant, problem.as_deref(), *after, *limit).await?;
            Ok(CommandOutput::of(&rows, row_table(&rows), true))
        }
        Verb::Show { id } => show(session, *id).await,
        Verb::Repair { id, payload, reason } => repair(session, *id, payload, reason.clone()).await,
        Verb::Skip { ids, reason, dry_run } => skip(session, ids, reason, *dry_run).await,
    })
}

async fn show(Session { pool, tenant, .. }: Session<'_>, id: Uuid) -> Outcome<CommandOutput> {
    let missing = || OperationError::NotNow(format!("tenant {tenant} has no row {id} in quarantine"));
    let (row, payload) = store::read(pool, tenant, id).await?.ok_or_else(missing)?;
    let text = format!("{}\n\n{payload}", row_table(std::slice::from_ref(&row)));
    let mut output = CommandOutput::of(&row, text, true);
    output.json["payload"] = payload.get().parse().unwrap_or_else(|_| payload.get().into());
    Ok(output)
}

async fn repair(session: Session<'_>, id: Uuid, file: &Path, reason: Option<String>) -> Outcome<CommandOutput> {
    let unusable = |why: String| OperationError::NotNow(format!("{} {why}", file.display()));
    let text = std::fs::read(file).map_err(|error| unusable(format!("cannot be read: {error}")))?;
    let payload = serde_json::from_slice(super::without_byte_order_mark(&text))
        .map_err(|error| unusable(format!("is not JSON: {error}")))?;
    let repaired = quarantine::repair(session, id, RepairRow { payload, reason }.into()).await;
    let repaired =
        repaired.map_err(|error| error.if_missing(format!("tenant {} has no outbox row {id}", session.tenant)))?;
    Ok(CommandOutput::of(&repaired, format!("event {id} is due again with the new payload"), true))
}

async fn skip(session: Session<'_>, ids: &[Uuid], reason: &str, dry_run: bool) -> Outcome<CommandOutput> {
    let (mut rows, mut skipped) = (Vec::new(), 0);
    for ids in ids.chunks(TOGETHER_MAX) {
        let command = SkipRows { ids: ids.to_vec(), reason: reason.to_owned(), dry_run: Some(dry_run) };
        let answer = quarantine::skip(session, command.into()).await?;
        skipped += answer.skipped;
        rows.extend(answer.items);
    }
    // Scripts know this outcome with a space.
    rows.iter_mut().filter(|row| row.outcome == "not_found").for_each(|row| row.outcome = "not found");
    let cells = |row: &SkippedRow| {
        vec![row.event_id.to_string(), row.outcome.to_owned(), row.reason.clone().unwrap_or_default()]
    };
    let text = table(&["event", "outcome", "reason"], &rows.iter().map(cells).collect::<Vec<_>>());
    Ok(CommandOutput::of(&rows, text, skipped == rows.len()))
}

fn row_table(rows: &[Quarantined]) -> String {
    let row = |row: &Quarantined| {
        let blocks = match (row.blocks_judging, row.blocked_events) {
            (true, _) => "the judging".to_owned(),
            (false, 0) => String::new(),
            (false, number) => format!("{number} events"),
        };
        let mut cells = vec![row.event_id.to_string(), time(row.quarantined_at), row.event_type.clone()];
        let own = || format!("{} {}", row.aggregate_type, row.aggregate_id);
        cells.extend([row.submission_id.map_or_else(own, |id| id.to_string()), row.sequence.to_string(), blocks]);
        cells.push(row.reason.clone().unwrap_or_default());
        cells
    };
    let head = ["event", "since", "type", "submission or aggregate", "sequence", "blocks", "reason"];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
