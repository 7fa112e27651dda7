//! The service's side of a failover drill: replicas, controller, a back end under steady load, and the final check.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, bail, ensure};
use chrono::{DateTime, Utc};
use futures_util::future::try_join_all;
use judge_relay_fake_controller::{FakeController, FakeThread, Switches};
use serde_json::Value;

use super::Failure;
use crate::drill::client::{Client, Submission};
use crate::drill::environment::{self, PREFIX};
use crate::drill::fault::Plan;
use crate::drill::fault_log::FaultLog;
use crate::drill::feed_reader::FeedReader;
use crate::drill::load_balancer::LoadBalancer;
use crate::drill::oracle::{self, Observations};
use crate::drill::report::{DrillFigure, DrillReport};
use crate::drill::run::{Course, summary};
use crate::drill::scenarios::body;
use crate::drill::waiting::eventually;
use crate::drill::watch::jobs_of;
use crate::ports::free_port;
use crate::replica::Replica;
use crate::spawning::SpawningThread;
use crate::variables::variables_for;

/// How far standbys and backups are behind.
pub(super) const LAG: Duration = Duration::from_secs(3);
/// Longer than it takes, with default settings, until a job counts as lost.
const PATIENCE: Duration = Duration::from_secs(180);
const POLL_EVERY: Duration = Duration::from_millis(100);
const SUBMITTERS: usize = 8;

/// Polls until `look` finds something.
pub(super) async fn until<T>(what: &str, look: impl AsyncFn() -> Option<T>) -> anyhow::Result<T> {
    let began = Instant::now();
    while began.elapsed() < PATIENCE {
        if let Some(found) = look().await {
            return Ok(found);
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
    bail!("waited {PATIENCE:?} for {what}")
}

/// A request that was answered 202.
#[derive(Clone)]
struct Accepted {
    submission: Submission,
    id: String,
    sent_at: SystemTime,
    answered_at: SystemTime,
}

pub(super) struct Service<'a> {
    course: &'a Course<'a>,
    replicas: RefCell<Vec<Replica>>,
    _front: LoadBalancer,
    controller: FakeThread,
    /// Takes the replicas in turn.
    client: Client,
    /// One for each replica.
    direct: Vec<Client>,
    feed: FeedReader,
    faults: FaultLog<'a>,
    accepted: RefCell<Vec<Accepted>>,
    began: SystemTime,
    figures: RefCell<Vec<DrillFigure>>,
    violations: RefCell<Vec<String>>,
}

impl<'a> Service<'a> {
    /// `database_url` gives the URL for the replica of that number. The full form runs with default settings.
    pub(super) async fn start(
        course: &'a Course<'a>,
        database_url: impl Fn(usize) -> String,
        redis_url: &str,
    ) -> anyhow::Result<Self> {
        let calm = Switches { judge_parallel: 16, judge_seconds: 0.1, ..Switches::default() };
        let controller =
            FakeController::spawn_thread(environment::controller(&Plan { calm, ..Plan::default() }, course.seed))?;
        let addresses = (0..course.size.replicas).map(|_| Ok(SocketAddr::from(([127, 0, 0, 1], free_port()?))));
        let addresses: Vec<SocketAddr> = addresses.collect::<std::io::Result<_>>()?;
        let (load_balancer, spawner) =
            (LoadBalancer::before(&addresses).await?, Arc::new(SpawningThread::start("replicas")?));
        let replica = |(number, address): (usize, &SocketAddr)| {
            let variables = variables_for(&database_url(number), redis_url, &controller.base_url(), address.port());
            let log = course.logs.join(format!("replica-{}.log", number + 1));
            let mut replica = Replica::new(number, variables, Arc::clone(&spawner), log);
            replica.set("BASE_URL", Some(format!("http://{}", load_balancer.address())));
            for name in ["JUDGE_RELAY_LOST_AFTER_MS", "JUDGE_RELAY_DEADLINE_FLOOR_MS"] {
                replica.set(name, course.is_short.then(|| "15000".to_owned()));
            }
            replica
        };
        let urls: Vec<String> = addresses.iter().map(|address| format!("http://{address}")).collect();
        let (accepted, figures, violations) = Default::default();
        let service = Service {
            course,
            replicas: RefCell::new(addresses.iter().enumerate().map(replica).collect()),
            _front: load_balancer,
            controller,
            direct: urls.iter().map(|url| Client::new(vec![url.clone()])).collect(),
            faults: FaultLog::start(course, &database_url(0)),
            feed: FeedReader::new(&urls),
            client: Client::new(urls),
            accepted,
            began: SystemTime::now(),
            figures,
            violations,
        };
        service.restart_replicas().await?;
        Ok(service)
    }

    /// One after another, each when the one before is ready.
    pub(super) async fn restart_replicas(&self) -> anyhow::Result<()> {
        for (number, client) in self.direct.iter().enumerate() {
            self.replicas.borrow_mut()[number].kill()?;
            self.replicas.borrow_mut()[number].start()?;
            until("a replica to be ready", async || (client.get("/readyz").await.ok()?["ready"] == true).then_some(()))
                .await?;
        }
        Ok(())
    }

    /// Submits at a steady rate before, during and after `failure`, which `play` brings about.
    pub(super) async fn under_load<T>(
        &self,
        failure: Failure,
        play: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let (size, is_over) = (self.course.size, Cell::new(false));
        let gap = Duration::from_secs_f64(size.seconds * SUBMITTERS as f64 / size.count.max(1) as f64);
        let submitter = async |number: usize| {
            tokio::time::sleep(gap.mul_f64(number as f64 / SUBMITTERS as f64)).await;
            while !is_over.get() {
                if self.is_overloaded() {
                    tokio::time::sleep(POLL_EVERY).await;
                    continue;
                }
                tokio::join!(self.submit(&self.client), tokio::time::sleep(gap)).0?;
            }
            anyhow::Ok(())
        };
        let half = async || {
            let goal = self.accepted.borrow().len() + size.count / 2;
            eventually(self.course, async || {
                let accepted = self.accepted.borrow().len();
                ensure!(accepted >= goal, "only {accepted} of {goal} submissions were accepted");
                Ok(())
            })
            .await
        };
        let story = async {
            half().await?;
            self.faults.note(failure.description()).await?;
            let outcome = play.await?;
            half().await?;
            is_over.set(true);
            Ok(outcome)
        };
        Ok(tokio::try_join!(self.feed.during(story), try_join_all((0..SUBMITTERS).map(submitter)))?.0)
    }

    /// The short form bounds its backlog, because a busy machine may judge more slowly than the load arrives.
    fn is_overloaded(&self) -> bool {
        let sent = self.controller.with_journal(|journal| journal.counters.created) as usize;
        self.course.is_short && self.accepted.borrow().len() > sent + self.course.size.count
    }

    async fn submit(&self, client: &Client) -> anyhow::Result<String> {
        let number = self.accepted.borrow().len();
        let body = body(&format!("p{}", number % 7), "default", ["accepted", "wrong_answer"][number % 2]);
        let (submission, sent_at) = (Submission { key: uuid::Uuid::new_v4().to_string(), body }, SystemTime::now());
        let id = client.submit(&submission).await?;
        self.accepted.borrow_mut().push(Accepted {
            submission,
            id: id.clone(),
            sent_at,
            answered_at: SystemTime::now(),
        });
        Ok(id)
    }

    /// Call it at the promotion: measures until a new submission through each replica has its verdict in this database.
    pub(super) async fn recovers(&self, database_url: &str) -> anyhow::Result<()> {
        let began = Instant::now();
        let judged = async |client: &Client| {
            let id = until("a submission to reach the primary", async || {
                let id = self.submit(client).await.ok()?;
                oracle::ask(database_url, &format!("select id from submissions where id = '{id}'")).await.ok()?.pop()
            });
            let sql = format!("select verdict from submissions where id = '{}'", id.await?);
            until("its verdict", async || oracle::ask(database_url, &sql).await.ok()?.pop()).await
        };
        try_join_all(self.direct.iter().map(judged)).await?;
        let limit = self.course.speed_limit(10.0);
        self.at_most("promotion to the verdict of a new submission", began.elapsed().as_secs_f64(), limit, "s");
        Ok(())
    }

    /// Waits until `/v1/status` of every replica has a problem with this code. All must stay ready.
    pub(super) async fn reports(&self, code: &str) -> anyhow::Result<()> {
        for client in &self.direct {
            let look = async || {
                let status = client.get("/v1/status").await.ok()?;
                status["problems"].as_array()?.iter().any(|problem| problem["code"] == code).then_some(status)
            };
            let status = until(&format!("the problem {code} in /v1/status"), look).await?;
            ensure!(status["ready"] == true, "a replica is not ready: {}", status["reasons"]);
        }
        Ok(())
    }

    async fn losses(&self) -> Option<Vec<Value>> {
        self.client.get("/v1/admin/data-losses").await.ok()?["items"].as_array().cloned()
    }

    /// A failover that lost nothing must not alarm anybody.
    pub(super) async fn reports_no_loss(&self) -> anyhow::Result<()> {
        let losses = until("the list of losses", async || self.losses().await).await?;
        self.at_most("losses reported", losses.len() as f64, 0.0, "");
        Ok(())
    }

    /// Does what the manual tells a back end to do: repeats the requests of the reported time ranges, and no others, with their keys.
    pub(super) async fn repeat_lost_requests(&self) -> anyhow::Result<()> {
        self.reports("data_loss").await?;
        let are_searched = |losses: &Vec<Value>| losses.iter().all(|loss| loss["searched_at"].is_string());
        let losses =
            until("the list of missing submissions", async || self.losses().await.filter(are_searched)).await?;
        let time = |value: &Value| Some(SystemTime::from(value.as_str()?.parse::<DateTime<Utc>>().ok()?));
        let ranges = losses.iter().map(|loss| time(&loss["lost_from"]).zip(time(&loss["lost_until"])));
        let ranges: Vec<_> = ranges.collect::<Option<_>>().context("a loss has no time range")?;
        let (mut accepted, mut lost) = (self.accepted.take(), 0.0);
        for request in &mut accepted {
            if ranges.iter().any(|(from, until)| request.answered_at >= *from && request.sent_at <= *until) {
                let id = self.client.submit(&request.submission).await?;
                lost += f64::from(id != request.id);
                request.id = id;
            }
        }
        self.accepted.replace(accepted);
        let listed = losses.iter().filter_map(|loss| loss["missing"].as_f64()).sum();
        let figures =
            [DrillFigure::new("lost and submitted again", lost, ""), DrillFigure::new("listed as missing", listed, "")];
        self.figures.borrow_mut().extend(figures);
        Ok(())
    }

    /// Notes a figure, and a violation if it is above its limit.
    pub(super) fn at_most(&self, name: &str, value: f64, limit: f64, unit: &'static str) {
        self.figures.borrow_mut().push(DrillFigure::new(name, value, unit));
        if value > limit {
            self.violations.borrow_mut().push(format!("{name}: {value:.1}, more than {limit:.1}"));
        }
    }

    /// Asks the oracle about the servers that are left, until it finds nothing or time is up.
    pub(super) async fn finish(self, database_url: &str, redis_url: &str) -> anyhow::Result<DrillReport> {
        let answered: HashMap<_, _> =
            self.accepted.take().into_iter().map(|one| (one.id, one.submission.key)).collect();
        let load_ended = Instant::now();
        let findings = loop {
            // Jobs of lost submissions have no row to compare with.
            let kept: HashSet<_> = oracle::ask(database_url, "select id from submissions").await?.into_iter().collect();
            let mut jobs = self.controller.with_journal(jobs_of);
            jobs.retain(|job| kept.contains(&job.submission));
            let running_since = self.replicas.borrow().iter().filter_map(Replica::running_since).collect();
            let evidence = Observations {
                answered: answered.clone(),
                jobs: Some(jobs),
                running_since,
                consumers_go_after: PATIENCE,
                events_may_be_lost: false,
            };
            let findings = oracle::examine(database_url, (redis_url, PREFIX), &evidence).await?;
            if findings.violations.is_empty() || load_ended.elapsed() > PATIENCE {
                break findings;
            }
            tokio::time::sleep(10 * POLL_EVERY).await;
        };
        self.at_most("most entries of one event", findings.most_entries_of_an_event.into(), 2.0, "");
        let mut report = summary(self.began, None, &findings);
        report.duplicates_of_judging =
            (self.controller.with_journal(jobs_of).len() as u64).saturating_sub(findings.generations);
        report.faults = self.faults.take();
        report.figures.extend(self.figures.take());
        report.figures.push(DrillFigure::new(
            "end of the load until all is settled",
            load_ended.elapsed().as_secs_f64(),
            "s",
        ));
        let ended = self.replicas.borrow_mut().iter_mut().filter_map(Replica::unexpected_exit).collect();
        report.violations =
            [self.violations.take(), ended, self.client.heard().anomalies, findings.violations].concat();
        report.violations.extend(self.feed.violations(database_url).await?);
        Ok(report)
    }
}
