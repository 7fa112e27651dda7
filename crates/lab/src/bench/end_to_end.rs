//! Measures end-to-end throughput under load, against the submissions' SQL alone.

use std::time::{Duration, SystemTime};

use anyhow::ensure;
use futures_util::future::try_join_all;
use uuid::{NoContext, Timestamp, Uuid};

use super::environment::{BenchEnvironment, Plan};
use super::load::{self, Clients, FINISH, Job};
use super::report::{Figure, count, ratio};
use super::rounds::{Effort, Rounds, nothing, observed};
use super::{BenchSettings, CONTROLLER_CALLBACKS_PER_SECOND, ProgressSink, TENANT, median};
use crate::sql::baseline::{self, Judged, SeedStage, SubmissionSet};

/// The baseline's connections: more gain nothing on few cores.
const BASELINE_CONNECTIONS: usize = 4;
/// The baseline's rows per statement.
const BASELINE_ROWS: usize = 100;
/// Two updates and a finish.
const CALLBACKS_PER_JOB: f64 = 3.0;

/// The steps that are measured separately, and how often a submission passes each. It has two outbox rows: an intent and an event.
const STEPS: [(&str, f64); 4] = [
    ("submit_batch/per_second", 1.0),
    ("relay/per_second", 2.0),
    ("dispatch/per_second", 1.0),
    ("callbacks/per_second", 1.0),
];

/// Measures the journey under load.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let plan = Plan { connections: u32::try_from(BASELINE_CONNECTIONS)? + 1, ..Plan::of(options) };
    let here = BenchEnvironment::start(plan).await?;
    let clients = Clients::new(&here.urls, options.clients, Job::default());
    let each = options.submissions;
    let mut journeys: Vec<Judged> = Vec::new();
    let service = async |round| {
        let effort = observed(&here, nothing(), async |()| {
            let judged = journey(&here, &clients, round * each, each, options.clients).await?;
            journeys.push(judged);
            Ok(judged.seconds)
        });
        effort.await
    };
    let floor = async |round| baseline_round(&here, round * each, each).await;
    let rounds = Rounds::run(("end_to_end", "end to end, verdicts", each), options, progress, service, floor).await?;
    verify(&here, each * options.rounds).await?;
    here.verify(baseline::TENANT, SeedStage::Judged, each * options.rounds).await?;
    let mut figures = rounds.figures();
    figures[0].note = Some(format!(
        "one process of the real controller tells about {} jobs/s ({CONTROLLER_CALLBACKS_PER_SECOND:.0} callbacks/s, one at a time, \
         {CALLBACKS_PER_JOB:.0} a job)",
        count(CONTROLLER_CALLBACKS_PER_SECOND / CALLBACKS_PER_JOB)
    ));
    figures.extend(rounds.shares());
    let of = |pick: fn(&Judged) -> f64| median(&journeys.iter().map(pick).collect::<Vec<_>>());
    let taken = of(|judged| ratio(judged.judged as f64, judged.intake_seconds));
    figures.push(Figure::alone("end_to_end/taken_per_second", "  taken by HTTP meanwhile, submissions/s", taken));
    figures.push(Figure::alone("end_to_end/p50_ms", "  submit to verdict under this load, p50 ms", of(|j| j.p50_ms)));
    figures.push(Figure::alone("end_to_end/p99_ms", "  submit to verdict under this load, p99 ms", of(|j| j.p99_ms)));
    Ok(figures)
}

/// Adds the throughput that the baselines of all steps would allow in sequence, if all were measured. It is an upper
/// bound for this machine.
pub(super) fn add_best(figures: &mut Vec<Figure>) {
    let floor = |id: &str| figures.iter().find(|figure| figure.id == id)?.floor.filter(|floor| *floor > 0.0);
    let seconds = STEPS.iter().map(|(id, times)| Some(times / floor(id)?)).sum::<Option<f64>>();
    let place = figures.iter().position(|figure| figure.id == "end_to_end/per_second");
    if let (Some(seconds), Some(place)) = (seconds, place) {
        let best = Figure::alone("end_to_end/best_per_second", "  the floors of its steps allow, /s", 1.0 / seconds);
        let note =
            "submissions in batches, two events relayed, dispatch, callbacks; each by its floor, one after another";
        figures.insert(place + 1, best.note(note));
    }
}

/// Submits `count` from the number `from` on and waits until each has its verdict and its event is out.
pub(super) async fn journey(
    here: &BenchEnvironment,
    clients: &Clients,
    from: usize,
    count: usize,
    side_by_side: usize,
) -> anyhow::Result<Judged> {
    let first = just_before();
    let delivered = || here.controller.with_journal(|journal| journal.counters.finishes_delivered);
    let wanted = i64::try_from(delivered())? + i64::try_from(count)?;
    load::all(from, count, side_by_side, async |number| clients.submit(number).await).await?;
    // The fake's own count costs the stores nothing while they work. A finish whose answer came too late is delivered once more.
    here.until("finishes that were answered", wanted, async || Ok(i64::try_from(delivered())?.min(wanted))).await?;
    here.until_judged(first, count).await?;
    Ok(baseline::judged(&here.pool, TENANT, first).await?)
}

/// An id that is smaller than any that the service makes from now on: ids of one millisecond have no order between processes.
pub(super) fn just_before() -> Uuid {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let before = now.saturating_sub(Duration::from_millis(2));
    Uuid::new_v7(Timestamp::from_unix(NoContext, before.as_secs(), before.subsec_nanos()))
}

/// Errors: something of this many journeys is missing, or was done twice.
pub(super) async fn verify(here: &BenchEnvironment, submissions: usize) -> anyhow::Result<()> {
    here.verify(TENANT, SeedStage::Judged, submissions).await?;
    let created = here.controller.with_journal(|journal| journal.counters.created);
    ensure!(
        u64::try_from(submissions) == Ok(created),
        "something was doubled: the controller got {created} jobs for {submissions} submissions"
    );
    Ok(())
}

/// Runs only the SQL of as many submissions, 100 per statement, from a few connections.
async fn baseline_round(here: &BenchEnvironment, first: usize, submissions: usize) -> anyhow::Result<Effort> {
    let request = Job::default().request;
    let one_connection = async |part: usize| {
        let mut connection = here.pool.get().await?;
        for from in (part * BASELINE_ROWS..submissions).step_by(BASELINE_CONNECTIONS * BASELINE_ROWS) {
            let lives = SubmissionSet::new(baseline::TENANT, first + from, BASELINE_ROWS.min(submissions - from));
            baseline::submitted(&mut connection, &lives, &request).await?;
            baseline::sent(&mut connection, &lives).await?;
            baseline::applied(&mut connection, &lives, FINISH).await?;
            baseline::publish_events(&mut connection, &lives).await?;
        }
        anyhow::Ok(())
    };
    let began = Uuid::now_v7();
    observed(here, nothing(), async |()| {
        try_join_all((0..BASELINE_CONNECTIONS).map(one_connection)).await?;
        Ok(baseline::judged(&here.pool, baseline::TENANT, began).await?.seconds)
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_best_is_what_the_baselines_of_all_steps_take_together() {
        let mut figures: Vec<Figure> = STEPS.iter().map(|(id, _)| Figure::beside(id, "", 1.0, 10_000.0)).collect();
        add_best(&mut figures);
        assert_eq!(figures.len(), STEPS.len(), "there is nothing that it belongs to");
        figures.insert(0, Figure::beside("end_to_end/per_second", "", 1.0, 1.0));
        add_best(&mut figures);
        assert_eq!((&*figures[1].id, figures[1].figure.round()), ("end_to_end/best_per_second", 2_000.0));
        figures.retain(|figure| figure.id != "relay/per_second" && figure.id != "end_to_end/best_per_second");
        add_best(&mut figures);
        assert_eq!(figures.len(), STEPS.len(), "a step was not measured");
    }
}
