//! The drill `overload`: floods of reads, submissions and batches, and a stall after which many clients retry.
//!
//! A slow network and a trigger that sleeps make PostgreSQL the limit, so the capacity is the same on every machine.

mod traffic;

use std::cell::Cell;
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, anyhow, ensure};
use futures_util::future::join_all;
use judge_relay_protocol::callback_url::CallbackKeys;
use tokio::time::sleep;

use self::traffic::{BYSTANDER, FLOODER, NEIGHBOUR, RETRIER, Traffic, Try, at_rate};
use super::catalogue::{self, Drill, Kind, Size};
use super::client::Client;
use super::environment::DrillEnvironment;
use super::fault::Plan;
use super::oracle::Database;
use super::oracle::status::Part;
use super::recorder::Recorder;
use super::report::DrillReport;
use super::run::DrillParameters;
use super::watch::Watcher;
use crate::tcp_proxy::TcpProxy;
use crate::variables::CALLBACK_KEYS;

pub(super) const DRILL: Drill = Drill {
    name: "overload",
    boundary: "the queues of the API",
    what: "One tenant floods the service with reads, one of its users with up to ten times the submissions that \
           PostgreSQL can write, and the tenant again with batches. Then PostgreSQL stalls, and many clients retry. \
           The service must keep four fifths of its best rate, serve other users, another tenant and the judge, and \
           recover within 10 s. --count is the number of clients, and --duration that of each flood.",
    size: Size { count: 1_500, replicas: 1, seconds: 15.0 },
    dies_at_points: false,
    kind: Kind::Overload,
};

/// The floods of the full form, as multiples of the capacity.
const LOADS: [f64; 5] = [0.5, 1.0, 2.0, 5.0, 10.0];
/// The flood of the short form.
const SHORT_LOAD: f64 = 5.0;
/// How long PostgreSQL takes for one batch.
const BATCH_SECONDS: f64 = 0.75;
/// The requests of each kind that must succeed beside a flood, per second.
const USUAL_RATE: f64 = 2.0;
/// A client's pause after a refusal.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// After the stall, these many tries take at least as many seconds.
const TRIES_MAX: usize = 20;

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let plan = Plan {
        has_proxies: true,
        breaks: Some(Part::Postgres),
        callbacks_stay_answered: true,
        ..catalogue::plan(Vec::new())
    };
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    let client = Client::new(environment.replicas.urls());
    let watcher = Watcher::new(&environment, parameters)?;
    let stages = Stages {
        parameters,
        database: &environment.database,
        network: &environment.proxies.as_ref().context("there are no proxies")?.postgres,
        traffic: Traffic::start(&client, environment.replicas.urls(), &environment.database).await?,
        record: Recorder::start(parameters, &environment.database),
    };
    let began = SystemTime::now();
    watcher.during(Box::pin(stages.play())).await?.map_err(|standstill| anyhow!(standstill))?;
    let count = environment.database.number("select count(*) from submissions").await?;
    let standstill = watcher.until_settled(count as u64).await;
    let mut report = watcher.report(&plan, &client, began, None).await?;
    report.violations.extend(standstill);
    stages.record.add_to(&mut report);
    Ok(report)
}

struct Stages<'a> {
    parameters: &'a DrillParameters<'a>,
    database: &'a Database,
    /// Between the replicas and PostgreSQL.
    network: &'a TcpProxy,
    traffic: Traffic<'a>,
    record: Recorder<'a>,
}

impl Stages<'_> {
    async fn play(&self) -> anyhow::Result<()> {
        self.flood_of_reads().await?;
        self.floods_of_submissions().await?;
        self.stall().await?;
        self.traffic.repeat_unanswered(self.database).await
    }

    fn duration(&self) -> Duration {
        Duration::from_secs_f64(self.parameters.size.seconds)
    }

    /// Sends a usual request at a usual rate for as long as a flood lasts. A busy machine may fail a few.
    async fn must_succeed(&self, what: &str, request: impl AsyncFn() -> bool) {
        let outcomes = at_rate(USUAL_RATE, self.duration(), request).await;
        let failed = outcomes.iter().filter(|has_succeeded| !**has_succeeded).count() as f64;
        let name = format!("{what} that failed, of {}", outcomes.len());
        self.record.at_most(&name, failed, outcomes.len() as f64 / 4.0);
        if failed > 0.0 {
            self.record.speed_at_most(&format!("{what} that failed"), failed, 0.0, "");
        }
    }

    async fn bystander_works(&self) -> bool {
        let Some(id) = self.traffic.submit_new(BYSTANDER).await.id else { return false };
        self.traffic.read(BYSTANDER, &format!("/v1/submissions/{id}")).await
    }

    /// Another tenant, and another user of the flooding one, must get their submissions in.
    async fn others_must_succeed(&self, stage: &str) {
        let of_tenant = format!("{stage}: requests of another tenant");
        let of_user = format!("{stage}: submissions of another user");
        tokio::join!(
            self.must_succeed(&of_tenant, async || self.bystander_works().await),
            self.must_succeed(&of_user, async || self.traffic.submit_new(NEIGHBOUR).await.id.is_some()),
        );
    }

    async fn flood_of_reads(&self) -> anyhow::Result<()> {
        let download = signed_download(self.database).await?;
        let polled = self.traffic.submit_until_accepted(FLOODER).await?;
        self.traffic.submit_until_accepted(BYSTANDER).await?;
        let paths = [&format!("/v1/submissions/{polled}"), "/v1/events?limit=1", "/v1/submissions?limit=1"];
        let readers = self.parameters.size.count;
        self.record.fault(&format!("{readers} clients read, 40 ms from PostgreSQL")).await?;
        self.network.slow_down(Duration::from_millis(20));
        let read = async |number: usize| {
            sleep(RETRY_AFTER.mul_f64(number as f64 / readers as f64)).await;
            loop {
                self.traffic.read(FLOODER, paths[number % paths.len()]).await;
                sleep(RETRY_AFTER).await;
            }
        };
        let usual_requests = async {
            sleep(RETRY_AFTER).await;
            let submit = async || self.traffic.submit_new(FLOODER).await.id.is_some();
            tokio::join!(
                self.must_succeed("beside reads: submissions of the same tenant", submit),
                self.must_succeed("beside reads: requests of another tenant", async || self.bystander_works().await),
                self.must_succeed("beside reads: downloads", async || self.traffic.read(FLOODER, &download).await),
            );
        };
        tokio::select! {
            _ = join_all((0..readers).map(read)) => {}
            () = usual_requests => {}
        }
        self.network.restore();
        Ok(())
    }

    async fn floods_of_submissions(&self) -> anyhow::Result<()> {
        let capacity = if self.parameters.is_short { 50.0 } else { 200.0 };
        self.database.ask(&slow_inserts(capacity)).await?;
        let loads = if self.parameters.is_short { &[SHORT_LOAD][..] } else { &LOADS };
        // The first statements at the new speed may time out.
        at_rate(SHORT_LOAD * capacity, self.duration() / 3, async || self.traffic.submit_new(FLOODER).await).await;
        let mut rates = Vec::new();
        for load in loads {
            rates.push(self.flood(*load, capacity).await?);
        }
        let best = rates.iter().copied().fold(f64::EPSILON, f64::max);
        for (load, rate) in loads.iter().zip(rates).filter(|(load, _)| **load > 1.0) {
            self.record.speed_at_most(
                &format!("load {load}: below the best rate"),
                100.0 * (1.0 - rate / best),
                20.0,
                "%",
            );
        }
        self.flood_of_batches(capacity).await?;
        self.database.ask("drop trigger slow_inserts on submissions").await.map(drop)
    }

    async fn flood_of_batches(&self, capacity: f64) -> anyhow::Result<()> {
        let size = (capacity * BATCH_SECONDS) as usize;
        self.record.fault(&format!("batches of {size} arrive at twice the capacity")).await?;
        let began = Instant::now();
        let (outcomes, ()) = tokio::join!(
            at_rate(2.0 / BATCH_SECONDS, self.duration(), async || self.traffic.submit_batch(FLOODER, size).await),
            self.others_must_succeed("beside batches"),
        );
        let stored = size * outcomes.iter().filter(|is_stored| **is_stored).count();
        if stored == 0 {
            self.record.violation("no batch was stored".to_owned());
        }
        let unused = 1.0 - stored as f64 / (capacity * began.elapsed().as_secs_f64());
        self.record.speed_at_most("batches: below the capacity", 100.0 * unused.max(0.0), 20.0, "%");
        Ok(())
    }

    /// Returns the accepted rate in the last two thirds of the flood.
    async fn flood(&self, load: f64, capacity: f64) -> anyhow::Result<f64> {
        let rows = async || self.database.number("select last_value from rows_begun").await;
        let verdicts = async || self.database.number("select count(verdict) from submissions").await;
        self.record.fault(&format!("submissions arrive at {load} times the capacity of {capacity} a second")).await?;
        let rows_before = rows().await?;
        let verdicts_before = verdicts().await?;
        let accepted_before = self.traffic.accepted();
        let measured = Instant::now() + self.duration() / 3..Instant::now() + self.duration();
        let stage = format!("load {load}");
        let probes = format!("load {load}: readiness probes");
        let (tries, (), ()) = tokio::join!(
            at_rate(load * capacity, self.duration(), async || self.traffic.submit_new(FLOODER).await),
            self.others_must_succeed(&stage),
            self.must_succeed(&probes, async || self.traffic.read(BYSTANDER, "/readyz").await),
        );
        let begun = rows().await? - rows_before;
        let wasted = begun - (self.traffic.accepted() - accepted_before) as f64;
        self.record.at_most(&format!("load {load}: rows written without a 202, of {begun}"), wasted, begun / 5.0);
        if verdicts().await? == verdicts_before {
            self.record.violation(format!("load {load}: no verdict was applied"));
        }
        let (accepted, mut refused): (Vec<Try>, Vec<Try>) = tries.into_iter().partition(|one| one.id.is_some());
        let in_time = accepted.iter().filter(|one| measured.contains(&one.ended)).count();
        let rate = in_time as f64 / (measured.end - measured.start).as_secs_f64();
        self.record.figure(&format!("load {load}: accepted in a second"), rate, "");
        refused.sort_by_key(|one| one.took);
        if let Some(median) = refused.get(refused.len() / 2) {
            self.record.figure(
                &format!("load {load}: median time to a refusal"),
                median.took.as_secs_f64() * 1e3,
                "ms",
            );
        }
        Ok(rate)
    }

    /// The clients' token is not in the replicas' caches, so its look-up is shared work too.
    async fn stall(&self) -> anyhow::Result<()> {
        let clients = self.parameters.size.count;
        let stall = Duration::from_secs(if self.parameters.is_short { 3 } else { 16 });
        self.record
            .fault(&format!("PostgreSQL stalls for {stall:?}, and is then 100 ms away; {clients} clients retry"))
            .await?;
        self.network.hang();
        let resumed = Cell::new(None);
        let resume = async {
            sleep(stall).await;
            self.network.slow_down(Duration::from_millis(50));
            resumed.set(Some(Instant::now()));
        };
        let retry = async |number: usize| {
            sleep(stall.mul_f64(number as f64 / clients as f64)).await;
            let key = self.traffic.new_key(RETRIER);
            let mut tries = 0;
            while tries < TRIES_MAX {
                if self.traffic.submit(&key).await.id.is_some() {
                    return true;
                }
                tries += usize::from(resumed.get().is_some());
                sleep(RETRY_AFTER).await;
            }
            false
        };
        let ((), outcomes) = tokio::join!(resume, join_all((0..clients).map(retry)));
        self.network.restore();
        let refused = outcomes.iter().filter(|is_accepted| !**is_accepted).count();
        self.record.at_most(&format!("after the stall: clients refused {TRIES_MAX} times"), refused as f64, 0.0);
        let seconds = resumed.get().map_or(0.0, |at| at.elapsed().as_secs_f64());
        self.record.speed_at_most("after the stall: time until the last client is served", seconds, 10.0, "s");
        Ok(())
    }
}

/// Limits all connections together to this many new submissions a second. The sequence also counts rows that are rolled
/// back.
fn slow_inserts(capacity: f64) -> String {
    format!(
        "create sequence rows_begun;
         create function slow_inserts() returns trigger language plpgsql set lock_timeout = 0 as $$ begin
             perform nextval('rows_begun') from added;
             perform pg_advisory_xact_lock(-1);
             perform pg_sleep(count(*) / {capacity}::float8) from added;
             return null;
         end $$;
         create trigger slow_inserts after insert on submissions referencing new table as added
         execute function slow_inserts()"
    )
}

/// Uploads a problem, and returns the path under which the judger would download one of its files.
async fn signed_download(database: &Database) -> anyhow::Result<String> {
    let folder = tempfile::tempdir()?;
    for name in ["1.in", "1.out"] {
        std::fs::write(folder.path().join(name), "1\n")?;
    }
    let mut upload = Command::new(std::env::current_exe()?);
    upload.env_clear().env("DATABASE_URL", database.url()).env("TMPDIR", std::env::temp_dir());
    upload.args(["problems", "upload", "downloaded"]).arg(folder.path()).args(["--time-limit-ms", "1000"]);
    let output = tokio::task::spawn_blocking(move || upload.output()).await??;
    ensure!(output.status.success(), "the upload has failed: {}", String::from_utf8_lossy(&output.stderr));
    let file = "select version_id || ' ' || sha256 from problem_version_files join problem_files f on f.id = file_id";
    let file = database.ask(file).await?.pop().unwrap_or_default();
    let (version, hash) = file.split_once(' ').context("the problem has no file")?;
    let keys = CallbackKeys::parse(CALLBACK_KEYS).map_err(|problems| anyhow!(problems.join("; ")))?;
    let hash = hash.parse().map_err(|_| anyhow!("{hash} is no hash of a file"))?;
    Ok(keys.file_url("", version.parse()?, hash, judge_relay_base::clock::now().timestamp() + 24 * 3_600))
}
