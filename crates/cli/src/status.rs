//! `status`: the faults and counts of the dashboard's overview, without needing a running service.

use std::process::ExitCode;
use std::time::Duration;

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches};
use judge_relay_base::visible;
use judge_relay_operations::reports::status::{Facts, Notice, StoreFacts, incidents};
use judge_relay_protocol::Destination;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::judger_status::SandboxStatus;
use judge_relay_store::db::locks;
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::recovery::reconciliation::{self, CountsByKind, ReconciliationCounts};
use judge_relay_store::reports::gauges;
use judge_relay_store::{Pool, StoreResult};
use judge_relay_stream::Streams;
use serde::Serialize;

use super::operation::{CommandOutput, Operation, table};

const HELP: &str = "\
This command reads directly from the database, so it works even when the service isn't running. If you set \
REDIS_URL, it also reports an outdated PostgreSQL server and any replicas that can't write to the database. Unless \
you use --tenant, it also shows the urgent notices for all other tenants.

Exit codes: 0 if nothing is urgent, 1 if something is urgent or the database doesn't respond, 2 if the command line \
is invalid.";
const LOCK_SEARCH_LIMIT: Duration = Duration::from_secs(5);

/// Only the common options.
#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    // This comes first, because `Operation` takes its values out of the matches.
    #[command(flatten)]
    tenants: Tenants,
    #[command(flatten)]
    operation: Operation,
}

/// Whether the command line has `--tenant`. Its value cannot tell, because it has a default.
#[derive(PartialEq, Eq)]
enum Tenants {
    Named,
    All,
}

impl FromArgMatches for Tenants {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Tenants, clap::Error> {
        Ok(if matches.value_source("tenant") == Some(ValueSource::CommandLine) { Tenants::Named } else { Tenants::All })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Tenants::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for Tenants {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

/// A snapshot of the whole service.
#[derive(Serialize)]
struct Status {
    problems: Vec<Notice>,
    #[serde(flatten)]
    counts: CountsByKind,
    #[serde(flatten)]
    facts: Facts,
}

/// Prints the status.
pub(super) fn status(arguments: &Arguments) -> ExitCode {
    arguments.operation.run_unchecked(async |pool, streams| match look(pool, streams, arguments).await {
        Ok(said) => Ok(said),
        Err(error) => {
            let mut stores = StoreFacts::unreadable(pool, &error, LOCK_SEARCH_LIMIT).await;
            if let Some(streams) = streams {
                stores.add_shared(streams).await;
            }
            let problems = stores.problems();
            let text = problems_text(&problems).trim_end().to_owned();
            Ok(CommandOutput::of(&serde_json::json!({ "problems": problems }), text, false))
        }
    })
}

async fn look(pool: &Pool, streams: Option<&Streams>, arguments: &Arguments) -> StoreResult<CommandOutput> {
    let Arguments { tenants, operation } = arguments;
    pool.connector().check_requirements().await?;
    locks::limit_waits(pool).await?;
    if let Some(refusal) = operation.unknown_tenant(pool).await? {
        return Ok(refusal);
    }
    let whose = TenantScope { tenant: &operation.tenant, include_unowned: true };
    let backlog = gauges::backlog(pool).await?;
    let ages =
        backlog.iter().filter(|row| Destination::named(&row.destination).is_lane()).map(|row| row.oldest_seconds);
    let mut facts = Facts::read(pool, whose, Some(ages.fold(0.0, f64::max))).await?;
    if *tenants == Tenants::All {
        facts.add_other_tenants(pool).await?;
    }
    if let Some(streams) = streams {
        facts.stores.add_shared(streams).await;
    }
    let status = Status { problems: facts.problems(), counts: reconciliation::read_by_kind(pool).await?, facts };
    let is_well = status.problems.iter().all(|problem| !problem.urgent);
    Ok(CommandOutput::of(&status, text(&status), is_well))
}

fn problems_text(problems: &[Notice]) -> String {
    let problem = |problem: &Notice| {
        let mark = if problem.urgent { "URGENT" } else { "note" };
        let cause = problem.cause.as_ref().map(ToString::to_string);
        let indented = |line: &String| format!("        {}\n", visible::line(line));
        let details: String = problem.detail.iter().chain(&cause).map(indented).collect();
        format!("{mark:<8}{}\n{details}        {}\n", visible::line(&problem.text), visible::line(&problem.advice))
    };
    if problems.is_empty() {
        return "Nothing needs attention.\n".to_owned();
    }
    incidents(problems).iter().map(problem).collect()
}

fn text(status: &Status) -> String {
    let problems = problems_text(&status.problems);
    let lane = |lane: &judge_relay_store::delivery::lanes::LaneReport| {
        let state = if lane.paused { "paused" } else { "open" };
        vec![lane.name.clone(), state.to_owned(), lane.waiting.to_string(), lane.in_flight.to_string()]
    };
    let lanes: Vec<Vec<String>> = status.facts.lanes.iter().map(lane).collect();
    let lanes = table(&["lane", "", "waiting", "at the judge"], &lanes);
    let hosts: Vec<&str> = status.facts.processes.iter().map(|process| process.hostname.as_str()).collect();
    let processes = if hosts.is_empty() { "none".to_owned() } else { visible::line(&hosts.join(", ")) };
    let controller = &status.facts.controller;
    let state = controller.state.as_str();
    let judgers = match (controller.judge, &controller.judgers) {
        (JudgeKind::Heng, Some(all)) => {
            let load: usize = all.iter().map(|judger| judger.load).sum();
            let capacity: usize = all.iter().map(|judger| judger.capacity).sum();
            format!("; {} workers are holding {load} jobs and can hold up to {capacity}", all.len())
        }
        _ => String::new(),
    };
    let sandboxes = controller.sandboxes.as_deref().map_or_else(String::new, sandboxes_text);
    format!(
        "{problems}\n{lanes}\n\n{sandboxes}judge: {state}{judgers}\nprocesses: {processes}\n{}",
        reconciliation_counts(&status.counts.without_runs()) + &runs_text(&status.counts.runs)
    )
}

fn sandboxes_text(sandboxes: &[SandboxStatus]) -> String {
    let row = |sandbox: &SandboxStatus| {
        let failed = sandbox.broken_languages();
        let state = match sandbox.fault {
            Some(_) if sandbox.is_starting() => "starting",
            Some(_) => "failing",
            None => "working",
        };
        let load = format!("{} of {}", sandbox.load, sandbox.slots);
        vec![sandbox.name.clone(), state.to_owned(), load, sandbox.languages.join(", "), failed.join(", ")]
    };
    let rows: Vec<Vec<String>> = sandboxes.iter().map(row).collect();
    let mut text = table(&["sandbox", "", "slots busy", "languages", "not working"], &rows);
    for sandbox in sandboxes.iter().filter(|sandbox| !sandbox.protections.is_empty()) {
        text += &format!("\nprotections: {}", visible::line(&sandbox.protections.join(", ")));
    }
    text + "\n\n"
}

fn runs_text(runs: &ReconciliationCounts) -> String {
    let open = runs.waiting + runs.at_controller;
    match runs.committed {
        0 => String::new(),
        started => format!("\nruns: {started} started = {} ended + {open} open", started - open),
    }
}

/// Formats the reconciliation counts. JSON and the metrics show them together with the runs.
fn reconciliation_counts(reconciliation_counts: &ReconciliationCounts) -> String {
    let open = if reconciliation_counts.is_cut_short {
        "many".to_owned()
    } else {
        (reconciliation_counts.waiting + reconciliation_counts.at_controller).to_string()
    };
    format!(
        "submissions: {} committed = {} judged + {open} open + {} parked + {} cancelled + {} removed",
        reconciliation_counts.committed,
        reconciliation_counts.judged,
        reconciliation_counts.parked,
        reconciliation_counts.cancelled,
        reconciliation_counts.removed
    )
}
