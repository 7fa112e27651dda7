//! `quarantine`: lists, repairs and skips outbox rows that cannot be published.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_store::operator::Answered;
use judge_relay_store::quarantine::{Quarantined, Repair, Skip, TOGETHER_MAX};
use judge_relay_store::{Pool, StoreResult, quarantine as store};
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
    /// List rows, newest first, with what they block.
    List {
        /// Of submissions for this problem.
        #[arg(long)]
        problem: Option<String>,
        /// Maximum number of rows.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
        /// Continue after this row, the last one of the previous page.
        #[arg(long, value_name = "ID")]
        after: Option<Uuid>,
    },
    /// Show a row with its payload.
    Show {
        /// The row's event id.
        id: Uuid,
    },
    /// Replace a row's payload, which must agree with the row's columns. The row is due again in its original order;
    /// the old payload is kept.
    Repair {
        /// The row's event id.
        id: Uuid,
        /// A JSON file with the new payload.
        #[arg(long, value_name = "FILE")]
        payload: PathBuf,
        /// The reason, as free text.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Skip rows for good, which unblocks later events of their submissions. To send them unchanged, use `redrive`.
    Skip {
        /// The rows' event ids.
        #[arg(required = true)]
        ids: Vec<Uuid>,
        /// The reason, as free text.
        #[arg(long)]
        reason: String,
        /// Only show the outcome for each, without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
}

/// Runs the subcommand.
pub(super) fn quarantine(arguments: &Arguments) -> ExitCode {
    let tenant = &*arguments.operation.tenant;
    arguments.operation.run(async |pool| match &arguments.verb {
        Verb::List { problem, limit, after } => {
            let rows = store::list(pool, tenant, problem.as_deref(), *after, *limit).await?;
            let text = row_table(&rows);
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Show { id } => show(pool, tenant, *id).await,
        Verb::Repair { id, payload, reason } => {
            let text = match std::fs::read(payload) {
                Ok(text) => text,
                Err(error) => return Ok(refused(format!("{} cannot be read: {error}", payload.display()))),
            };
            match serde_json::from_slice::<&serde_json::value::RawValue>(super::without_byte_order_mark(&text)) {
                Ok(payload) => repair(pool, tenant, *id, payload.get(), reason.as_deref()).await,
                Err(error) => Ok(refused(format!("{} is not JSON: {error}", payload.display()))),
            }
        }
        Verb::Skip { ids, reason, dry_run } => {
            let by = actor();
            let asked = Skip { tenant, by: &by, reason, dry_run: *dry_run };
            let mut lines = Vec::new();
            for ids in ids.chunks(TOGETHER_MAX) {
                let answers = store::skip(pool, ids, &asked).await?;
                lines.extend(ids.iter().zip(answers).map(|(id, answer)| line(*id, answer, *dry_run)));
            }
            let row = |line: &Line| {
                vec![line.event_id.to_string(), line.outcome.to_owned(), line.reason.clone().unwrap_or_default()]
            };
            let text = table(&["event", "outcome", "reason"], &lines.iter().map(row).collect::<Vec<_>>());
            let is_done = lines.iter().all(|line| !matches!(line.outcome, "refused" | "not found"));
            Ok(CommandOutput::of(&lines, text, is_done))
        }
    })
}

#[derive(Serialize)]
struct Line {
    event_id: Uuid,
    outcome: &'static str,
    reason: Option<String>,
}

fn line(event_id: Uuid, answer: Answered<()>, dry_run: bool) -> Line {
    let (outcome, reason) = match answer {
        Answered::Done(()) if dry_run => ("found", None),
        Answered::Done(()) => ("skipped", None),
        Answered::Refused(reason) => ("refused", Some(reason)),
        Answered::Missing => ("not found", None),
    };
    Line { event_id, outcome, reason }
}

async fn show(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<CommandOutput> {
    let Some((row, payload)) = store::read(pool, tenant, id).await? else {
        return Ok(refused(format!("tenant {tenant} has no row {id} in quarantine")));
    };
    let text = format!("{}\n\n{payload}", row_table(std::slice::from_ref(&row)));
    let mut said = CommandOutput::of(&row, text, true);
    said.json["payload"] = payload.get().parse().unwrap_or_else(|_| payload.get().into());
    Ok(said)
}

async fn repair(
    pool: &Pool,
    tenant: &str,
    event_id: Uuid,
    payload: &str,
    reason: Option<&str>,
) -> StoreResult<CommandOutput> {
    let by = actor();
    match store::repair(pool, &Repair { tenant, by: &by, event_id, payload, reason }).await? {
        Ok(Answered::Done(())) => {
            let json = serde_json::json!({ "event_id": event_id, "outcome": "repaired" });
            Ok(CommandOutput {
                json,
                text: format!("event {event_id} is due again with the new payload"),
                is_done: true,
            })
        }
        Ok(Answered::Refused(why)) => Ok(refused(why)),
        Ok(Answered::Missing) => Ok(refused(format!("tenant {tenant} has no outbox row {event_id}"))),
        Err(problems) => {
            let problems = problems.into_iter().map(|problem| format!("payload {problem}"));
            Ok(refused(problems.collect::<Vec<_>>().join("\n")))
        }
    }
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
