//! What a failover drill runs on its servers: replicas, controller, a back end under steady load, and the final check.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, ensure};
use chrono::{DateTime, Utc};
use futures_util::future::try_join_all;
use judge_relay_fake_controller::{FakeThread, Switches};
use serde_json::Value;

use super::Failure;
use crate::drill::client::{Client, Submission};
use crate::drill::environment::{PREFIX, start_controller};
use crate::drill::fault::Plan;
use crate::drill::feed_reader::FeedReader;
use crate::drill::oracle::status::Part;
use crate::drill::oracle::{self, Database};
use crate::drill::recorder::Recorder;
use crate::drill::replica_set::{ReplicaSet, Urls};
use crate::drill::report::DrillReport;
use crate::drill::run::{DrillParameters, summary};
use crate::drill::scenarios::body;
use crate::drill::waiting::{eventually, until};
use crate::drill::watch::{final_findings, jobs_of};

/// How far standbys and backups are behind.
pub(super) const LAG: Duration = Duration::from_secs(3);
const POLL_EVERY: Duration = Duration::from_millis(100);
/// `/v1/status` costs many queries.
const STATUS_EVERY: Duration = Duration::from_millis(500);
const SUBMITTERS: usize = 8;

/// A request that was answered 202.
#[derive(Clone)]
struct Accepted {
    submission: Submission,
    id: String,
    sent_at: SystemTime,
    answered_at: SystemTime,
}

pub(super) struct FailoverEnvironment<'a> {
    parameters: &'a DrillParameters<'a>,
    replicas: ReplicaSet,
    controller: FakeThread,
    /// Takes the replicas in turn.
    client: Client,
    /// One for each replica.
    direct: Vec<Client>,
    feed: FeedReader,
    record: Recorder<'a>,
    accepted: RefCell<Vec<Accepted>>,
    began: SystemTime,
}

impl<'a> FailoverEnvironment<'a> {
    /// `database_url` gives the URL for the replica of that number. The full form runs with default settings.
    pub(super) async fn start(
        parameters: &'a DrillParameters<'a>,
        breaks: Part,
        database_url: impl Fn(usize) -> String,
        redis_url: &str,
    ) -> anyhow::Result<Self> {
        let calm = Switches { judge_parallel: 16, judge_seconds: 0.1, ..Switches::default() };
        let mut plan = Plan { calm, breaks: Some(breaks), ..Plan::default() };
        if parameters.is_short {
            let names = ["JUDGE_RELAY_LOST_AFTER_MS", "JUDGE_RELAY_DEADLINE_FLOOR_MS"];
            plan.variables = names.map(|name| (name.to_owned(), "15000".to_owned())).to_vec();
        }
        let controller = start_controller(&plan, parameters.seed)?;
        let urls_of = |number| Urls {
            database: database_url(number),
            redis: redis_url.to_owned(),
            controller: controller.base_url(),
        };
        let replicas = ReplicaSet::new(&plan, parameters, urls_of).await?;
        let urls = replicas.urls();
        let environment = FailoverEnvironment {
            parameters,
            replicas,
            controller,
            direct: urls.iter().map(|url| Client::new(vec![url.clone()])).collect(),
            record: Recorder::start(parameters, &Database::new(&database_url(0))),
            feed: FeedReader::new(&urls),
            client: Client::new(urls),
            accepted: RefCell::default(),
            began: SystemTime::now(),
        };
        environment.restart_replicas().await?;
        Ok(environment)
    }

    /// One after another, each when the one before is ready.
    pub(super) async fn restart_replicas(&self) -> anyhow::Result<()> {
        for number in 0..self.replicas.count() {
            self.replicas.kill_and_start(number).await?;
            self.replicas.until_ready(number).await?;
        }
        Ok(())
    }

    /// Submits at a steady rate before, during and after `failure`, which `play` brings about.
    pub(super) async fn under_load<T>(
        &self,
        failure: Failure,
        play: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let size = self.parameters.size;
        let is_over = Cell::new(false);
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
            eventually(self.parameters, async || {
                let accepted = self.accepted.borrow().len();
                ensure!(accepted >= goal, "only {accepted} of {goal} submissions were accepted");
                Ok(())
            })
            .await
        };
        let story = async {
            half().await?;
            self.record.fault(failure.description()).await?;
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
        self.parameters.is_short && self.accepted.borrow().len() > sent + self.parameters.size.count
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
        let database = Database::new(database_url);
        let judged = async |client: &Client| {
            let id = until("a submission to reach the primary", async || {
                let id = self.submit(client).await.ok()?;
                database.ask(&format!("select id from submissions where id = '{id}'")).await.ok()?.pop()
            });
            let sql = format!("select verdict from submissions where id = '{}'", id.await?);
            until("its verdict", async || database.ask(&sql).await.ok()?.pop()).await
        };
        try_join_all(self.direct.iter().map(judged)).await?;
        let seconds = began.elapsed().as_secs_f64();
        self.record.speed_at_most("promotion to the verdict of a new submission", seconds, 10.0, "s");
        Ok(())
    }

    /// Waits until `/v1/status` of every replica has a problem with this code. All must stay ready.
    pub(super) async fn reports(&self, code: &str) -> anyhow::Result<()> {
        for client in &self.direct {
            let look = async || {
                tokio::time::sleep(STATUS_EVERY).await;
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
        self.record.at_most("losses reported", losses.len() as f64, 0.0);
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
        self.record.figure("lost and submitted again", lost, "");
        self.record.figure("listed as missing", listed, "");
        Ok(())
    }

    /// Asks the oracle about the servers that are left, until it finds nothing or time is up.
    pub(super) async fn finish(self, database_url: &str, redis_url: &str) -> anyhow::Result<DrillReport> {
        let answered: HashMap<_, _> =
            self.accepted.take().into_iter().map(|one| (one.id, one.submission.key)).collect();
        let load_ended = Instant::now();
        let database = Database::new(database_url);
        let findings = final_findings(async || {
            // Jobs of lost submissions have no row to compare with.
            let kept: HashSet<_> = database.ask("select id from submissions").await?.into_iter().collect();
            let mut jobs = self.controller.with_journal(jobs_of);
            jobs.retain(|job| kept.contains(&job.submission));
            let evidence = self.replicas.observations(answered.clone(), Some(jobs)).await;
            oracle::examine(&database, (redis_url, PREFIX), &evidence, self.replicas.connections_max).await
        })
        .await?;
        self.record.at_most("most entries of one event", findings.most_entries_of_an_event.into(), 2.0);
        self.record.figure("end of the load until all is settled", load_ended.elapsed().as_secs_f64(), "s");
        let mut report = summary(self.began, None, &findings);
        report.duplicates_of_judging =
            (self.controller.with_journal(jobs_of).len() as u64).saturating_sub(findings.generations);
        report.violations = [self.replicas.anomalies(), self.client.heard().anomalies, findings.violations].concat();
        report.violations.extend(self.replicas.status.violations().await);
        self.record.add_to(&mut report);
        report.violations.extend(self.feed.violations(database_url).await?);
        Ok(report)
    }
}
