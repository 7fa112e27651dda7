//! Measures callback throughput, including the commit, against plain SQL with the same effects. Also measures latency
//! at a real controller's rate.

use futures_util::future::try_join_all;
use judge_relay_protocol::{CallbackKind, Generation};
use judge_relay_store::Pool;
use uuid::Uuid;

use super::environment::{BenchEnvironment, Plan};
use super::load::{self, Clients, FINISH, Job, paced};
use super::plain::beside_server;
use super::report::{Figure, ratio};
use super::rounds::{Effort, Rounds, latency, nothing, observed, timed};
use super::{BenchSettings, CONTROLLER_CALLBACKS_PER_SECOND, ProgressSink, TENANT};
use crate::sql::baseline::{self, SeedStage, SubmissionSet};

/// The baseline's connections: more gain nothing on few cores.
const BASELINE_CONNECTIONS: usize = 4;
/// The baseline's rows per statement.
const BASELINE_ROWS: usize = 100;
/// Callbacks in progress at once: as many as the baseline has in flight.
const CONCURRENCY: usize = BASELINE_CONNECTIONS * BASELINE_ROWS;
/// As many as the fake controller sends at once.
const FEW: usize = 32;
/// Rows per statement where work is prepared.
const PREPARED_ROWS: usize = 1_000;

/// Submissions at the controller, which has taken them; this many in each set.
pub(super) async fn at_controller(
    pool: &Pool,
    tenant: &str,
    from: usize,
    count: usize,
    rows: usize,
) -> anyhow::Result<Vec<SubmissionSet>> {
    let request = Job::default().request;
    let mut connection = pool.get().await?;
    let mut all = Vec::new();
    for start in (0..count).step_by(rows) {
        let lives = SubmissionSet::new(tenant, from + start, rows.min(count - start));
        baseline::submitted(&mut connection, &lives, &request).await?;
        baseline::sent(&mut connection, &lives).await?;
        all.push(lives);
    }
    Ok(all)
}

/// Where the finish of each attempt goes.
fn addresses(here: &BenchEnvironment, lives: &[SubmissionSet]) -> anyhow::Result<Vec<String>> {
    let config = here.config()?;
    let callbacks = &config.callbacks;
    let url = |(submission, judge_id)| {
        callbacks.keys.url(&callbacks.base_url, CallbackKind::Finish, submission, Generation(1), judge_id)
    };
    Ok(lives.iter().flat_map(SubmissionSet::attempts).map(url).collect())
}

/// Measures callbacks.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let plan = Plan { connections: u32::try_from(BASELINE_CONNECTIONS)? + 1, ..Plan::of(options) };
    let here = BenchEnvironment::start(plan).await?;
    let clients = Clients::new(&[], CONCURRENCY, Job::default());
    let count = options.submissions;
    let service = async |round| service_round(&here, &clients, round * count, count, CONCURRENCY).await;
    let baseline = async |round| baseline_round(&here, round * count, count).await;
    let rounds = Rounds::run(("callbacks", "callbacks answered", count), options, progress, service, baseline).await?;
    let mut figures = rounds.figures();
    figures.push(beside_constant(&here, &clients, count, figures[0].figure).await?);
    let done = count * options.rounds;
    let few = service_round(&here, &clients, done, count, FEW).await?;
    let name = format!("  {FEW} at a time, /s");
    figures.push(Figure::alone("callbacks/few_per_second", &name, ratio(count as f64, few.seconds)));
    let done = done + count;
    let (mut ours, mut plain) = (Vec::new(), Vec::new());
    for round in 0..options.rounds {
        progress(&format!("callbacks at a controller's pace, round {}", round + 1));
        let (our_round, plain_round) = at_pace(&here, &clients, options, done + round * options.paced).await?;
        ours.push(our_round);
        plain.push(plain_round);
    }
    let at_pace = options.rounds * options.paced;
    for (name, share) in [("p50", 0.5), ("p99", 0.99)] {
        let id = format!("callbacks/paced_{name}_ms");
        let name = format!("  at {CONTROLLER_CALLBACKS_PER_SECOND:.0}/s, {name} ms");
        figures.push(latency(&id, &name, share, &ours, &plain));
    }
    // On a machine that is busy with other things some are answered before they take effect.
    let late = baseline::buffered_results(&here.pool).await?;
    if late > 0 {
        figures[0].note =
            Some(format!("{late} callbacks were answered while PostgreSQL was silent, and applied later"));
    }
    here.verify(TENANT, SeedStage::Judged, done + at_pace).await?;
    here.verify(baseline::TENANT, SeedStage::Judged, count * options.rounds + at_pace).await?;
    Ok(figures)
}

async fn service_round(
    here: &BenchEnvironment,
    clients: &Clients,
    from: usize,
    count: usize,
    side_by_side: usize,
) -> anyhow::Result<Effort> {
    let prepare = at_controller(&here.pool, TENANT, from, count, PREPARED_ROWS);
    observed(here, prepare, async |lives| {
        let urls = addresses(here, &lives)?;
        let seconds =
            timed(load::all(0, count, side_by_side, async |n| clients.call_back(&urls[n], FINISH).await)).await?;
        here.until_judged(Uuid::nil(), from + count).await?;
        Ok(seconds)
    })
    .await
}

/// The same effects, 100 per statement, from a few connections. The related records are also written, outside the measured time.
async fn baseline_round(here: &BenchEnvironment, from: usize, count: usize) -> anyhow::Result<Effort> {
    let prepare = at_controller(&here.pool, baseline::TENANT, from, count, BASELINE_ROWS);
    observed(here, prepare, async |lives| {
        let one_connection = async |part: usize| {
            let mut connection = here.pool.get().await?;
            for lives in lives.iter().skip(part).step_by(BASELINE_CONNECTIONS) {
                baseline::applied(&mut connection, lives, FINISH).await?;
            }
            anyhow::Ok(())
        };
        let seconds =
            timed(async { try_join_all((0..BASELINE_CONNECTIONS).map(one_connection)).await.map(drop) }).await?;
        for lives in &lives {
            baseline::publish_events(&mut *here.pool.get().await?, lives).await?;
        }
        Ok(seconds)
    })
    .await
}

/// The same clients and bodies against a server that answers a constant: what HTTP alone allows.
async fn beside_constant(
    here: &BenchEnvironment,
    clients: &Clients,
    count: usize,
    ours: f64,
) -> anyhow::Result<Figure> {
    let effort = beside_server(&here.postgres.url(), "", async |url| {
        let url = format!("{url}/constant");
        let answered = load::all(0, count, CONCURRENCY, async |_| clients.call_back(&url, FINISH).await);
        observed(here, nothing(), async |()| timed(answered).await).await
    })
    .await?;
    let constant = ratio(count as f64, effort.seconds);
    Ok(Figure::beside(
        "callbacks/of_constant_per_second",
        "  beside a server that answers a constant, /s",
        ours,
        constant,
    ))
}

/// Milliseconds of each callback at the real controller's pace, and of each set of effects alone at the same pace.
async fn at_pace(
    here: &BenchEnvironment,
    clients: &Clients,
    options: &BenchSettings,
    from: usize,
) -> anyhow::Result<(Vec<f64>, Vec<f64>)> {
    let count = options.paced;
    let lives = at_controller(&here.pool, TENANT, from, count, PREPARED_ROWS).await?;
    let urls = addresses(here, &lives)?;
    let call_back = async |n: usize| clients.call_back(&urls[n], FINISH).await;
    let ours = paced(count, CONTROLLER_CALLBACKS_PER_SECOND, call_back).await?;
    here.until_judged(Uuid::nil(), from + count).await?;
    let lives = at_controller(&here.pool, baseline::TENANT, from, count, PREPARED_ROWS).await?;
    let single: Vec<SubmissionSet> = lives.iter().flat_map(SubmissionSet::singles).collect();
    let apply = async |n: usize| Ok(baseline::applied(&mut *here.pool.get().await?, &single[n], FINISH).await?);
    let plain = paced(count, CONTROLLER_CALLBACKS_PER_SECOND, apply).await?;
    for lives in &lives {
        baseline::publish_events(&mut *here.pool.get().await?, lives).await?;
    }
    Ok((ours, plain))
}
