//! `outbox`: counts, lists and shows outbox rows.

use std::process::ExitCode;

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::reports::outbox::{self, OutboxFilter};
use judge_relay_operations::reports::submissions::selection::resolve_all;
use judge_relay_protocol::Destination;
use judge_relay_store::reports::outbox_reads as store;
use judge_relay_store::reports::outbox_reads::{OutboxPage, OutboxRow, WAITING, Waiting};
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, refused, table, time};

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
    /// Count the unpublished rows of all tenants, for each lane and for events.
    ///
    /// Rows are counted by state: due, leased, later, held or quarantined.
    Summary,
    /// List unpublished rows user by user, or list all the rows for one submission.
    List {
        /// The destination to list, either `judge:<lane>` or `events`.
        #[arg(value_parser = parse_id, required_unless_present = "submission", conflicts_with = "submission")]
        destination: Option<String>,
        /// Only rows in this state.
        #[arg(long, value_parser = PossibleValuesParser::new(WAITING), conflicts_with = "submission")]
        state: Option<String>,
        /// List every row for this submission, including published rows. Pass its ID or external ID.
        #[arg(long, value_name = "ID", value_parser = parse_id)]
        submission: Option<String>,
        /// The maximum number of rows to show.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
        /// Continue from the cursor that was printed with the previous page.
        #[arg(long, value_name = "ID")]
        after: Option<Uuid>,
    },
    /// Show all of a row's columns, including its payload.
    Show {
        /// The row's event ID.
        id: Uuid,
    },
}

/// Runs the subcommand.
pub(super) fn outbox(arguments: &Arguments) -> ExitCode {
    let tenant = &*arguments.operation.tenant;
    arguments.operation.operate(async |session| match &arguments.verb {
        Verb::Summary => {
            let rows = store::summary(session.pool).await?;
            let text = summary_table(&rows);
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::List { destination: Some(name), .. } if name == Destination::OWN_EVENTS.as_str() => {
            Ok(refused("own events are in the table own_events; see `outbox summary` and `quarantine list`".to_owned()))
        }
        Verb::List { destination, state, submission, limit, after } => {
            let (destination, state) = (destination.as_deref(), state.as_deref());
            let submission = resolve_all(session, submission.as_slice()).await?.pop();
            let filter = OutboxFilter { submission, destination, state, after: *after };
            Ok(page(&outbox::list(session, filter, *limit).await?))
        }
        Verb::Show { id } => {
            let Some(row) = store::read(session.pool, tenant, *id).await? else {
                return Ok(refused(format!("tenant {tenant} has no outbox row {id}")));
            };
            let host = row.claimed_host.clone().unwrap_or_default();
            let own =
                [vec!["state".to_owned(), row.state.to_string()], vec!["claimed by the process on".to_owned(), host]];
            let columns = row.columns.iter().map(|(name, value)| vec![name.clone(), plain(value)]);
            let text = table(&["column", "value"], &own.into_iter().chain(columns).collect::<Vec<_>>());
            Ok(CommandOutput::of(&row, text, true))
        }
    })
}

/// Formats a JSON value without quotes; null is empty.
fn plain(value: &serde_json::Value) -> String {
    match value {
        serde_json::Value::Null => String::new(),
        serde_json::Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn summary_table(rows: &[Waiting]) -> String {
    let row = |row: &Waiting| {
        let mut cells = vec![row.destination.clone()];
        cells.extend([row.due, row.leased, row.later, row.held, row.quarantined].map(|number| number.to_string()));
        cells.push(row.oldest_at.map(time).unwrap_or_default());
        let more = if row.has_more { "and more than were counted" } else { "" };
        cells.push([if row.paused { "paused" } else { "" }, more].join(" ").trim().to_owned());
        cells
    };
    let head = ["destination", "due", "leased", "later", "held", "quarantined", "oldest", ""];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}

fn page(page: &OutboxPage) -> CommandOutput {
    let row = |row: &OutboxRow| {
        let mut cells =
            vec![row.event_id.to_string(), row.state.to_string(), time(row.occurred_at), row.event_type.clone()];
        cells.extend([row.cause.clone(), row.submission_id.to_string(), row.generation.to_string()]);
        cells.push(row.last_error.clone().unwrap_or_default());
        cells
    };
    let head = ["event", "state", "written", "type", "cause", "submission", "generation", "last error"];
    let mut text = table(&head, &page.rows.iter().map(row).collect::<Vec<_>>());
    if let Some(next) = page.next {
        text.push_str(&format!("\n\nThere may be more: --after {next}"));
    }
    CommandOutput::of(&serde_json::json!({ "items": page.rows, "next": page.next }), text, true)
}
