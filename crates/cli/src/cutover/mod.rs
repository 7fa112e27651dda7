//! `cutover`: shows and changes a tenant's cutover rule. The subcommands that work with files have their own modules.

mod attach;
mod files;
mod report;
mod rollback;

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand};
use judge_relay_base::visible;
use judge_relay_operations::common::command::Nullable;
use judge_relay_operations::common::fields::{parse_id, parse_time};
use judge_relay_operations::cutover::{self, CancelKey, SetCutover};
use judge_relay_operations::delivery::submissions::body::key_problem;
use judge_relay_store::cutover::{self as store, CutoverRule};

use super::operation::{CommandOutput, Operation, time};
use crate::values::with_midnight;

const HELP: &str = "\
This command works directly on the database. Rule changes, canceled keys and rollbacks are recorded in the audit \
log.

Exit codes: 0 on success, 1 if something was rejected or is incomplete, 2 if the command line is invalid.";

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Show which new submissions are live and which failing case decides the verdict.
    Show,
    /// Treat all new submissions as shadows.
    ///
    /// A shadow is judged only as a trial. Live submissions that are already open are still judged.
    Shadow,
    /// Change which new submissions are live.
    ///
    /// Any conditions that you don't specify keep their current values.
    Set(Conditions),
    /// Choose which failing case decides the verdict in new results.
    VerdictOrder {
        /// `first`, `leverage`, or a comma-separated list of verdicts with the highest priority first, such as
        /// runtime_error,wrong_answer.
        #[arg(value_parser = |text: &str| store::parse_order(&text.split(',').collect::<Vec<_>>()).map(|_| text.to_owned()))]
        order: String,
    },
    /// Attach the old pipeline's verdicts to shadow submissions from a CSV or JSON Lines file.
    Attach(attach::Attach),
    /// Compare shadow submissions with the old pipeline's verdicts and list every difference.
    Report(report::ReportOptions),
    /// Cancel an idempotency key and its open submission.
    ///
    /// This works even if a submission with the key hasn't arrived yet.
    CancelKey {
        /// The idempotency key to cancel.
        #[arg(value_parser = |key: &str| key_problem(key).map_or_else(|| Ok(key.to_owned()), Err))]
        key: String,
    },
    /// Treat all new submissions as shadows, then cancel and list the open live ones.
    Rollback(rollback::Rollback),
}

#[derive(Clone, Copy)]
struct Watermark(Option<DateTime<Utc>>);

fn watermark(text: &str) -> Result<Watermark, &'static str> {
    Ok(Watermark(if text == "none" { None } else { Some(parse_time(&with_midnight(text))?) }))
}

#[derive(Args)]
#[group(required = true, multiple = true)]
struct Conditions {
    /// Treat submissions made before this time as shadows, regardless of their contest and user. To schedule a switch,
    /// combine it with --percent or --contest.
    #[arg(long, value_name = "TIME|none", value_parser = watermark)]
    live_from: Option<Watermark>,
    /// Make this contest live for all users, in addition to the contests that are already listed. Repeat the option for
    /// several contests.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    contest: Vec<String>,
    /// Remove this contest from the list of live contests. Repeat the option for several contests.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    remove_contest: Vec<String>,
    /// Clear the list of live contests. Any that you name with --contest make up the new list.
    #[arg(long, conflicts_with = "remove_contest")]
    no_contests: bool,
    /// The percentage of users whose submissions outside of contests are live. Raising it adds users and never removes
    /// any. Contests that aren't listed are only live at 100.
    #[arg(long, value_parser = clap::value_parser!(i32).range(0..=100))]
    percent: Option<i32>,
}

/// Runs the subcommand.
pub(super) fn cutover(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate(async |session| {
        let (pool, tenant) = (session.pool, session.tenant);
        let command = match &arguments.verb {
            Verb::Show => return Ok(shown(&store::rule(pool, tenant).await?)),
            Verb::Attach(arguments) => return attach::attach(session, arguments).await,
            Verb::Report(arguments) => return Ok(report::report(pool, tenant, arguments).await?),
            Verb::Rollback(arguments) => return Ok(rollback::rollback(pool, tenant, arguments).await?),
            Verb::CancelKey { key } => {
                let cancelled = cutover::cancel_key(session, CancelKey { idempotency_key: key.clone() }.into()).await?;
                let text = format!("Key {key} is cancelled. The old pipeline may judge it.");
                return Ok(CommandOutput::of(&cancelled, text, true));
            }
            Verb::Shadow => SetCutover {
                live_from: Nullable(Some(None)),
                contests: Some(Vec::new()),
                percent: Some(0),
                ..SetCutover::default()
            },
            Verb::VerdictOrder { order } => SetCutover {
                verdict_order: Some(order.split(',').map(str::to_owned).collect()),
                ..SetCutover::default()
            },
            Verb::Set(given) => SetCutover {
                live_from: Nullable(given.live_from.map(|Watermark(time)| time)),
                contests: given.no_contests.then(Vec::new),
                add_contests: Some(given.contest.clone()),
                remove_contests: Some(given.remove_contest.clone()),
                percent: given.percent,
                ..SetCutover::default()
            },
        };
        Ok(shown(&cutover::set(session, command.into()).await?))
    })
}

fn shown(rule: &CutoverRule) -> CommandOutput {
    let contests = visible::line(&rule.contests.join(", "));
    let live = match (rule.percent, rule.contests.is_empty()) {
        (100, _) => "all users".to_owned(),
        (0, true) => "none; all new submissions are shadows".to_owned(),
        (0, false) => format!("only the contests {contests}"),
        (percent, true) => format!("{percent} % of the users outside of contests"),
        (percent, false) => format!("the contests {contests}, and {percent} % of the users outside of contests"),
    };
    let mut lines = vec![format!("Live: {live}")];
    lines.extend(rule.live_from.map(|from| format!("Live from: {}; earlier submissions are shadows", time(from))));
    lines.extend(rule.rolled_back_at.map(|at| format!("Rolled back: {}", time(at))));
    let order: Vec<&str> = rule.verdict_order.iter().map(|verdict| verdict.as_str()).collect();
    lines.push(format!(
        "Deciding case: {}",
        if order.is_empty() { "the first that fails".to_owned() } else { order.join(" > ") }
    ));
    if rule.live_from_is_future {
        lines.push("Warning: --live-from is in the future, so nothing is live yet. Check its time zone.".to_owned());
    }
    CommandOutput::of(rule, lines.join("\n"), true)
}
