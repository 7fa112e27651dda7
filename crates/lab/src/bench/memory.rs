//! Measures the service's memory per job at the controller. The state of those jobs is in PostgreSQL.

use std::time::Duration;

use super::dispatch::{holding, unlimited};
use super::environment::{BenchEnvironment, Plan};
use super::load::Job;
use super::processor_time::resident_bytes;
use super::report::{Figure, ratio};
use super::rounds::count_note;
use super::{BenchSettings, ProgressSink, TENANT};
use crate::sql::baseline::{self, SeedStage};

const MEBIBYTE: f64 = 1_048_576.0;
/// Submissions made by one statement.
const MADE: usize = 20_000;

/// Measures one replica before and after it has sent this many jobs, none of which has ended.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let plan = Plan::of(options);
    let mut here = BenchEnvironment::without_service(Plan { switches: holding(&plan.switches), ..plan }).await?;
    here.serve(1, &unlimited()).await?;
    let service = here.process_ids()[0];
    let (idle, _) = resident_bytes(service)?;
    let (count, request) = (options.in_flight, Job::default().request);
    for from in (0..count).step_by(MADE) {
        baseline::pending(&here.pool, TENANT, from, MADE.min(count - from), &request, Duration::ZERO).await?;
    }
    progress(&format!("memory: {count} jobs are on their way to the controller"));
    let posted = async || Ok(here.controller.with_journal(|journal| i64::try_from(journal.counters.created))?);
    here.until("jobs at the controller", i64::try_from(count)?, posted).await?;
    let answered = async || Ok(baseline::dispatched(&here.pool, TENANT).await?.0);
    here.until("attempts that were answered", i64::try_from(count)?, answered).await?;
    let (loaded, most) = resident_bytes(service)?;
    here.verify(TENANT, SeedStage::Sent, count).await?;
    let note = format!(
        "{}; {:.1} MiB before the first, {:.1} at most",
        count_note(count, "jobs were at the controller"),
        idle / MEBIBYTE,
        most / MEBIBYTE
    );
    Ok(vec![
        Figure::alone("memory/resident_mib", "memory of a replica, MiB", loaded / MEBIBYTE).note(note).scale(count),
        Figure::alone(
            "memory/bytes",
            "  more for each job at the controller, bytes",
            ratio((loaded - idle).max(0.0), count as f64),
        ),
    ])
}
