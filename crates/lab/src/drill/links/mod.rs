//! The drill `links`: each link of a judger fails in each way, first without a standby and then beside one. Every cell
//! of that table has an installation of its own, and must meet the same rule.

mod harmless;
mod installation;
mod proxy;
mod table;

use std::time::Duration;

use anyhow::{bail, ensure};
use serde_json::Value;
use tokio::sync::Mutex;

use self::installation::{CORRECT, Installation};
use self::table::{CELLS, Fault, Situation};
use super::catalogue::{Drill, Kind, Size};
use super::cells::{self, NOTICE_SECONDS, RECOVERY_SECONDS};
use super::report::DrillReport;
use super::run::DrillParameters;

pub(super) const DRILL: Drill = Drill {
    name: "links",
    boundary: "the links between the service, the judger, its sandbox and its disk",
    what: "Each link fails in each way. Without a standby, the status must name the link within 60 s; with one, \
           verdicts must go on within 20 or 45 s. Within 90 s of the repair, all must be judged. With --short, the \
           seed chooses three cells.",
    size: Size { count: 12, replicas: 1, seconds: 60.0 },
    dies_at_points: false,
    kind: Kind::Links,
};

/// A cell mostly waits.
const CELLS_AT_ONCE: usize = 8;
/// The service lets a standby take over once it has been unchanged for this long.
const STANDBY_SETTLES: Duration = Duration::from_secs(10);
const EARLY_TAKEOVERS_MAX: u32 = 3;

/// The names of the rows, and of the cells.
pub(super) fn variants() -> Vec<&'static str> {
    let mut names: Vec<&str> = CELLS.iter().map(|cell| cell.row).collect();
    names.dedup();
    names.extend(CELLS.iter().map(|cell| &*cell.name));
    names
}

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let chosen = cells::chosen(&CELLS, parameters, |situation| matches!(situation, Situation::Fault(_)));
    Ok(cells::run(chosen, CELLS_AT_ONCE, parameters, run_cell).await)
}

async fn run_cell(
    situation: &Situation,
    parameters: &DrillParameters<'_>,
    starting: &Mutex<()>,
) -> anyhow::Result<DrillReport> {
    let turn = starting.lock().await;
    let mut installation = Installation::start(parameters).await?;
    drop(turn);
    match *situation {
        Situation::Harmless(harmless) => harmless::run(harmless, &mut installation).await?,
        Situation::Fault(fault) => {
            without_standby(fault, &installation).await?;
            with_standby(fault, &mut installation).await?;
        }
    }
    installation.examine().await
}

async fn without_standby(fault: Fault, installation: &Installation<'_>) -> anyhow::Result<()> {
    begin(fault, installation, installation.prepare_large().await?, "without a standby").await?;
    let is_named = async || {
        let urgent = installation.client.urgent_notices().await?;
        let names_link = |notice: &String| fault.link.phrases().iter().any(|phrase| notice.contains(phrase));
        ensure!(urgent.iter().any(names_link), "the urgent notices are {urgent:?}");
        Ok(())
    };
    under_load(installation, installation.record.within("notice", NOTICE_SECONDS, is_named)).await?;
    recover(installation, "recovery").await
}

async fn with_standby(fault: Fault, installation: &mut Installation<'_>) -> anyhow::Result<()> {
    let first = installation.active().await?;
    let large = installation.prepare_large().await?;
    add_standby(installation, &first).await?;
    let installation = &*installation;
    let large = begin(fault, installation, large, "beside a standby").await?;
    let is_judged = async || {
        ensure!(installation.active().await? != first, "the standby has not taken over");
        ensure!(installation.count(&format!("id = '{large}' and state = 'judged'")).await? > 0.0, "no verdict");
        Ok(())
    };
    under_load(installation, installation.record.within("takeover", fault.takeover_seconds(), is_judged)).await?;
    recover(installation, "recovery after the takeover").await
}

/// A busy host can stall the first judger until the standby rightly takes over. That misses a limit of speed, and the
/// roles are restored, because only the first judger's links can fail.
async fn add_standby(installation: &mut Installation<'_>, first: &str) -> anyhow::Result<()> {
    for takeovers in 0..=EARLY_TAKEOVERS_MAX {
        installation.start_standby().await?;
        tokio::time::sleep(STANDBY_SETTLES).await;
        if installation.active().await? == first {
            installation.record.speed_at_most("takeovers before the fault", f64::from(takeovers), 0.0, "");
            return Ok(());
        }
        installation.hand_back_to(first).await?;
    }
    bail!("the standby keeps taking over without a fault")
}

/// Returns the id of the large submission, which meets the fault.
async fn begin(fault: Fault, installation: &Installation<'_>, large: Value, what: &str) -> anyhow::Result<String> {
    installation.record.fault(what).await?;
    installation.inject(fault)?;
    installation.submit(large).await
}

/// Small submissions arrive meanwhile. Their verdicts must not hide a fault that spares them.
async fn under_load(installation: &Installation<'_>, wait: impl Future<Output = ()>) -> anyhow::Result<()> {
    let Size { count, seconds, .. } = installation.parameters.size;
    let mut wait = std::pin::pin!(wait);
    while tokio::time::timeout(Duration::from_secs_f64(seconds / count as f64), &mut wait).await.is_err() {
        installation.submit_small(CORRECT).await?;
    }
    Ok(())
}

async fn recover(installation: &Installation<'_>, what: &str) -> anyhow::Result<()> {
    installation.repair()?;
    installation.record.within(what, RECOVERY_SECONDS, async || installation.check_settled(None).await).await;
    Ok(())
}
