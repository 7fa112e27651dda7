//! What the drills `links` and `stores` share: a table of cells that run side by side, each in an installation of its
//! own.

use std::time::SystemTime;

use anyhow::ensure;
use futures_util::{StreamExt, stream};
use judge_relay_fake_controller::Random;
use tokio::sync::Mutex;

use super::client::Client;
use super::environment::DrillEnvironment;
use super::oracle::{Database, Job};
use super::recorder::Recorder;
use super::report::DrillReport;
use super::run::{DrillParameters, summary};
use super::speed;

/// How long a fault may hold up work before the status names it.
pub(super) const NOTICE_SECONDS: f64 = 60.0;
pub(super) const RECOVERY_SECONDS: f64 = 90.0;
const SHORT_CELLS: usize = 3;

pub(super) struct Cell<S> {
    pub name: String,
    pub row: &'static str,
    pub situation: S,
}

impl<S> Cell<S> {
    pub fn new(row: &'static str, column: &str, situation: S) -> Cell<S> {
        Cell { name: format!("{row}-{column}"), row, situation }
    }
}

/// The row or cell that `--variant` names. Otherwise all cells, or in a short drill a few faults that the seed chooses.
pub(super) fn chosen<'a, S>(
    cells: &'a [Cell<S>],
    parameters: &DrillParameters<'_>,
    is_fault: impl Fn(&S) -> bool,
) -> Vec<&'a Cell<S>> {
    let mut cells: Vec<&Cell<S>> = cells.iter().collect();
    if let Some(variant) = parameters.variant {
        cells.retain(|cell| cell.row == variant || cell.name == variant);
    } else if parameters.is_short {
        cells.retain(|cell| is_fault(&cell.situation));
        Random::new(parameters.seed).shuffle(&mut cells);
        cells.truncate(SHORT_CELLS);
    }
    cells
}

/// `run_cell` holds the lock while it starts its installation: a start takes much processor time, which would distort
/// the times of the other cells.
pub(super) async fn run<S>(
    cells: Vec<&Cell<S>>,
    at_once: usize,
    parameters: &DrillParameters<'_>,
    run_cell: impl AsyncFn(&S, &DrillParameters<'_>, &Mutex<()>) -> anyhow::Result<DrillReport>,
) -> DrillReport {
    let starting = Mutex::new(());
    let measure = async |cell: &Cell<S>| {
        let say = |text: &str| (parameters.say)(&format!("{}: {text}", cell.name));
        let parameters = DrillParameters { logs: &parameters.logs.join(&cell.name), say: &say, ..*parameters };
        let once =
            async |parameters: &DrillParameters<'_>| Box::pin(run_cell(&cell.situation, parameters, &starting)).await;
        let report = speed::measure(&parameters, once).await;
        say(&if report.violations.is_empty() { "clean".to_owned() } else { report.violations.join("; ") });
        (cell.name.clone(), report)
    };
    let mut reports: Vec<_> = stream::iter(cells).map(measure).buffer_unordered(at_once).collect().await;
    reports.sort_by(|(one, _), (other, _)| one.cmp(other));
    let mut total = DrillReport::default();
    for (name, report) in reports {
        total.add_variant(&name, report);
    }
    total
}

/// Fails unless all submissions have ended, and no notice is urgent but those with this code.
pub(super) async fn check_settled(
    database: &Database,
    client: &Client,
    expected_code: Option<&str>,
) -> anyhow::Result<()> {
    let open = database.number("select count(*) from submissions where state not in ('judged', 'cancelled')").await?;
    ensure!(open == 0.0, "{open} submissions have no verdict");
    let mut urgent = client.urgent_notices().await?;
    urgent.retain(|notice| notice.split(':').next() != expected_code);
    ensure!(urgent.is_empty(), "the status says {urgent:?}");
    Ok(())
}

/// Ends a cell with the oracle's check. `jobs` are those of the fake judge.
pub(super) async fn examine(
    environment: &DrillEnvironment,
    client: &Client,
    record: &Recorder<'_>,
    began: SystemTime,
    jobs: impl Fn() -> Option<Vec<Job>>,
) -> anyhow::Result<DrillReport> {
    let observe = async || environment.replicas.observations(client.heard().answered, jobs()).await;
    let findings = environment.examine(observe).await?;
    let mut report = summary(began, None, &findings);
    report.violations = [environment.replicas.anomalies(), client.heard().anomalies, findings.violations].concat();
    record.add_to(&mut report);
    // Dropping it would block the thread that all cells share.
    environment.with_postgres(|postgres| Ok(postgres.stop()?)).await?;
    Ok(report)
}
