//! The drill `stores`: each table that a submission's journey writes is locked and loses its rights, and each command
//! that the service sends to Redis is refused. A trace supplies both lists. Every cell of that table has an
//! installation of its own, and must meet the same rule.

mod fault;
mod installation;
mod receiver;
mod usage;

use std::time::{Duration, Instant};

use anyhow::ensure;
use futures_util::future::try_join;
use tokio::sync::Mutex;

use self::fault::Fault;
pub(super) use self::fault::ROWS;
use self::installation::Installation;
use super::catalogue::{Drill, Kind, Size};
use super::cells::{self, NOTICE_SECONDS, RECOVERY_SECONDS};
use super::report::DrillReport;
use super::run::DrillParameters;

pub(super) const DRILL: Drill = Drill {
    name: "stores",
    boundary: "single tables of PostgreSQL, and single commands of Redis",
    what: "Each table that a traced load writes is locked and loses its rights, and each Redis command is refused. \
           Verdicts and webhooks must go on, or the status must name the table or command within 60 s. Within 90 s \
           of the repair, all must be judged and sent. A variant may also be one cell, such as locked-results. With \
           --short, the seed chooses three cells.",
    size: Size { count: 40, replicas: 1, seconds: 40.0 },
    dies_at_points: false,
    kind: Kind::Stores,
};

/// A cell mostly waits, and has no judger.
const CELLS_AT_ONCE: usize = 16;
const LOOK_EVERY: Duration = Duration::from_secs(3);

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let usage = usage::trace(parameters).await?;
    let tables = usage.tables.join(", ");
    let commands = usage.commands.join(", ");
    let traced = format!("the trace has the tables {tables}, and the commands {commands}");
    (parameters.say)(&traced);
    let all = fault::cells(&usage);
    let chosen = cells::chosen(&all, parameters, |_| true);
    ensure!(!chosen.is_empty(), "there is no such cell; {traced}");
    Ok(cells::run(chosen, CELLS_AT_ONCE, parameters, run_cell).await)
}

async fn run_cell(
    faults: &impl AsRef<[Fault]>,
    parameters: &DrillParameters<'_>,
    starting: &Mutex<()>,
) -> anyhow::Result<DrillReport> {
    let turn = starting.lock().await;
    let installation = Installation::start(parameters).await?;
    drop(turn);
    for fault in faults.as_ref() {
        installation.record.fault(&fault.to_string()).await?;
        installation.inject(fault).await?;
        let watch_and_repair = async {
            watch(fault, &installation).await;
            installation.repair(fault).await
        };
        try_join(installation.submit_load(), watch_and_repair).await?;
        let is_settled = async || installation.check_settled().await;
        installation.record.within(&format!("{fault}: recovery"), RECOVERY_SECONDS, is_settled).await;
    }
    installation.examine().await
}

/// Measures how long a submission waits for its webhook while no urgent notice names the fault. It watches the whole
/// load, because a notice that comes must also stay.
async fn watch(fault: &Fault, installation: &Installation<'_>) {
    let Installation { parameters, record, client, .. } = installation;
    let began = Instant::now();
    let mut unreported = Duration::ZERO;
    let outcome = loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let urgent = client.urgent_notices().await;
        let status = urgent.as_ref().map_or_else(ToString::to_string, |all| format!("the urgent notices are {all:?}"));
        let is_named = urgent.is_ok_and(|urgent| urgent.iter().any(|notice| fault.is_named_in(notice)));
        let wait = installation.longest_wait();
        unreported = unreported.max(wait.filter(|_| !is_named).unwrap_or_default());
        if unreported > record.timeout(NOTICE_SECONDS) {
            return record.violation(format!("{fault}: work waits, and no notice names the fault; {status}"));
        }
        match wait {
            _ if began.elapsed().as_secs_f64() < parameters.size.seconds => {}
            None => break format!("work goes on; {status}"),
            Some(_) if is_named => break format!("work waits; {status}"),
            Some(_) => {}
        }
    };
    (parameters.say)(&format!("{fault}: {outcome}"));
    record.speed_at_most(&format!("{fault}: wait without a notice"), unreported.as_secs_f64(), NOTICE_SECONDS, "s");
}
