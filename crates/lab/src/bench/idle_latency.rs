//! Measures the latency of one submission on an idle system, against its SQL alone, one row per statement.

use std::ops::Range;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, ensure};
use judge_relay_fake_controller::{CallbackRecord, Journal, JournalDetail};
use judge_relay_protocol::CallbackKind;
use uuid::Uuid;

use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, FINISH, Job};
use super::report::Figure;
use super::rounds::latency;
use super::{BenchSettings, ProgressSink, TENANT};
use crate::sql::baseline::{self, SeedStage, SubmissionSet};

/// The timeout for one submission.
const LIMIT: Duration = Duration::from_secs(90);
/// Long enough for the system to become idle, and never in phase with a poll.
const REST_MS: std::ops::Range<u64> = 5..40;

/// Milliseconds of each submission until its POST and until its verdict, round by round.
#[derive(Default)]
struct Taken {
    post: Vec<Vec<f64>>,
    verdict: Vec<Vec<f64>>,
}

impl Taken {
    fn add(&mut self, round: Vec<(f64, f64)>) {
        let (post, verdict) = round.into_iter().unzip();
        self.post.push(post);
        self.verdict.push(verdict);
    }
}

/// Measures the journey of one submission at a time.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    // Room for callbacks that had to come again.
    let all = options.rounds * options.single;
    let journal = JournalDetail::Records { max: 10 * all.max(1) };
    let here = BenchEnvironment::start(Plan { journal, ..Plan::of(options) }).await?;
    let (mut service, mut baseline) = (Taken::default(), Taken::default());
    for round in 0..options.rounds {
        progress(&format!("idle-latency: one submission at a time, round {}", round + 1));
        let numbers = round * options.single..(round + 1) * options.single;
        service.add(journeys(&here, numbers.clone()).await?);
        baseline.add(bare(&here, numbers).await?);
    }
    here.verify(TENANT, SeedStage::Judged, all).await?;
    here.verify(baseline::TENANT, SeedStage::Judged, all).await?;
    let latency = |id: &str, until: &str, share: f64, pick: fn(&Taken) -> &[Vec<f64>]| {
        let name = format!("idle, submit to {until}, p{:.0} ms", share * 100.0);
        latency(&format!("idle_latency/{id}"), &name, share, pick(&service), pick(&baseline))
    };
    let verdict = "verdict committed";
    Ok(vec![
        latency("post_p50_ms", "POST", 0.5, |taken| &taken.post),
        latency("post_p99_ms", "POST", 0.99, |taken| &taken.post),
        latency("verdict_p50_ms", verdict, 0.5, |taken| &taken.verdict),
        latency("verdict_p99_ms", verdict, 0.99, |taken| &taken.verdict),
    ])
}

/// The clocks are all this machine's.
async fn journeys(here: &BenchEnvironment, numbers: Range<usize>) -> anyhow::Result<Vec<(f64, f64)>> {
    let clients = Clients::new(&here.urls, 1, Job::default());
    let controller = &here.controller;
    let mut sent_at = Vec::with_capacity(numbers.len());
    for number in numbers.clone() {
        rest().await;
        sent_at.push(SystemTime::now());
        clients.submit(number).await?;
        let has_finished = |journal: &Journal| journal.jobs().nth(number).is_some_and(|job| job.finishes_delivered > 0);
        controller.wait_until(LIMIT, has_finished).await?;
    }
    here.until_judged(Uuid::nil(), numbers.end).await?;
    let journal = controller.journal();
    let created = journal.counters.created;
    ensure!(
        created == numbers.end as u64,
        "something was doubled: the controller got {created} jobs for {} submissions",
        numbers.end
    );
    let mut taken = Vec::with_capacity(numbers.len());
    for (job, sent_at) in journal.jobs().skip(numbers.start).zip(sent_at) {
        let has_finished = |tried: &&CallbackRecord| tried.kind == CallbackKind::Finish && tried.outcome.is_delivered();
        let mut finishes = journal.callbacks_of(job.number).filter(has_finished);
        let finish = finishes.next().context("a finish is missing in the controller's records")?;
        taken.push((since(sent_at, job.created_at), since(sent_at, finish.ended_at)));
    }
    Ok(taken)
}

/// The SQL of one submission at a time and nothing else: no HTTP, no Redis, no controller.
async fn bare(here: &BenchEnvironment, numbers: Range<usize>) -> anyhow::Result<Vec<(f64, f64)>> {
    let request = Job::default().request;
    let mut connection = here.pool.get().await?;
    let mut taken = Vec::with_capacity(numbers.len());
    for number in numbers {
        rest().await;
        let lives = SubmissionSet::new(baseline::TENANT, number, 1);
        let began = Instant::now();
        baseline::submitted(&mut connection, &lives, &request).await?;
        baseline::sent(&mut connection, &lives).await?;
        let post = began.elapsed().as_secs_f64() * 1000.0;
        baseline::applied(&mut connection, &lives, FINISH).await?;
        taken.push((post, began.elapsed().as_secs_f64() * 1000.0));
        baseline::publish_events(&mut connection, &lives).await?;
    }
    Ok(taken)
}

async fn rest() {
    let range = REST_MS;
    let rest = range.start + rand::random::<u64>() % (range.end - range.start);
    tokio::time::sleep(Duration::from_millis(rest)).await;
}

fn since(begin: SystemTime, end: SystemTime) -> f64 {
    end.duration_since(begin).unwrap_or_default().as_secs_f64() * 1000.0
}
