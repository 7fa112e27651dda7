//! `audit`: lists operator actions, newest first.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::Args;
use judge_relay_operations::common::fields::{parse_id, parse_search};
use judge_relay_store::reports::audit_log::{self, AuditFilter, RecordedAction};
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, table, time};
use super::values;

/// Which actions. All given conditions must match.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// Only actions by this token or user. Pass a token's name, or text such as `command line of ann`.
    #[arg(long, value_parser = parse_id)]
    actor: Option<String>,
    /// Only actions of this kind, such as `lane.pause`. Use `lane` to match all actions on lanes.
    #[arg(long, value_parser = parse_id)]
    action: Option<String>,
    /// Only actions on this target, which can be a submission ID, a lane or an actor.
    #[arg(long, value_parser = parse_id)]
    target: Option<String>,
    /// Only actions that match all of these words, such as `pause contest`. The search covers the actor, action,
    /// target, outcome and reason, and the submissions that the action affected.
    #[arg(long, value_name = "WORDS", value_parser = parse_search)]
    search: Option<String>,
    /// Only actions at or after this time, such as 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    from: Option<DateTime<Utc>>,
    /// Only actions before this time.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    to: Option<DateTime<Utc>>,
    /// The maximum number of rows to show.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
    limit: i64,
    /// Continue after this action. To get the next page, pass the last ID on the previous one.
    #[arg(long, value_name = "ID")]
    after: Option<Uuid>,
}

/// Lists the actions.
pub(super) fn audit(arguments: &Arguments) -> ExitCode {
    let filter = AuditFilter {
        actor: arguments.actor.clone(),
        action: arguments.action.clone(),
        target: arguments.target.clone(),
        search: arguments.search.clone(),
        from: arguments.from,
        to: arguments.to,
        before: arguments.after,
        ..AuditFilter::default()
    };
    arguments.operation.run(async |pool| {
        let rows = audit_log::list(pool, &arguments.operation.tenant, &filter, arguments.limit).await?;
        let row = |row: &RecordedAction| {
            let count = row.details.get("count").map(ToString::to_string).unwrap_or_default();
            let mut cells = vec![time(row.at), row.actor.clone(), row.action.clone(), row.target.clone(), count];
            cells.push(row.outcome.clone());
            cells.push(row.details.get("reason").and_then(|reason| reason.as_str()).unwrap_or_default().to_owned());
            cells
        };
        let head = ["at", "who", "what", "to", "how many", "outcome", "reason"];
        let text = table(&head, &rows.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&rows, text, true))
    })
}
