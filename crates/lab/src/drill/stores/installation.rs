//! The parts of one cell: the service with its stores, the fake judge, and a receiver of webhooks.

use std::cell::RefCell;
use std::time::{Duration, Instant, SystemTime};

use anyhow::ensure;
use serde_json::json;

use super::fault::Fault;
use super::receiver::Receiver;
use crate::drill::catalogue::{Size, calm};
use crate::drill::cells;
use crate::drill::client::{self, Client, Submission};
use crate::drill::environment::{DrillEnvironment, ROLE};
use crate::drill::fault::Plan;
use crate::drill::oracle::{CONNECTIONS_MAX, Database};
use crate::drill::recorder::Recorder;
use crate::drill::report::DrillReport;
use crate::drill::run::DrillParameters;
use crate::drill::waiting::eventually;
use crate::drill::watch::jobs_of;

const EVENTS: &str = "select event_id from outbox_events where destination = 'events'";

pub(super) struct Installation<'a> {
    pub parameters: &'a DrillParameters<'a>,
    pub record: Recorder<'a>,
    pub client: Client,
    /// The session of another application, which holds the locks.
    other_session: Database,
    pub environment: DrillEnvironment,
    receiver: Receiver,
    began: SystemTime,
    /// The external id of each submission, and when it was first sent.
    submitted: RefCell<Vec<(String, Instant)>>,
}

impl<'a> Installation<'a> {
    /// Returns after the first webhook.
    pub async fn start(parameters: &'a DrillParameters<'a>) -> anyhow::Result<Installation<'a>> {
        let plan = Plan {
            calm: calm(),
            variables: vec![
                ("JUDGE_RELAY_WEBHOOK_ALLOW".to_owned(), "127.0.0.1".to_owned()),
                ("JUDGE_RELAY_DATABASE_CONNECTIONS".to_owned(), CONNECTIONS_MAX.to_string()),
            ],
            has_own_role: true,
            reads_status: true,
            ..Plan::default()
        };
        // The small replicas of a short drill let more cells run at once. They keep the default connections, because
        // the number decides which actors a lock holds up.
        let small = DrillParameters { is_short: true, ..*parameters };
        let mut environment = DrillEnvironment::start(&plan, &small).await?;
        environment.replicas.connections_max = CONNECTIONS_MAX;
        let installation = Installation {
            parameters,
            record: Recorder::start(parameters, &environment.database),
            client: Client::new(environment.replicas.urls()),
            other_session: Database::new(environment.database.url()),
            environment,
            receiver: Receiver::start().await?,
            began: SystemTime::now(),
            submitted: RefCell::default(),
        };
        let endpoint = json!({ "name": "site", "url": format!("http://{}", installation.receiver.address) });
        let create = async || {
            let (status, answer) = installation.client.send_once("/v1/admin/webhooks", None, &endpoint).await?;
            // After a timeout, the endpoint may already exist.
            ensure!(matches!(status, 201 | 409), "the endpoint cannot be created: {answer}");
            anyhow::Ok(())
        };
        eventually(parameters, create).await?;
        for first in client::submissions(1, parameters.seed) {
            installation.submit(first).await?;
        }
        eventually(parameters, async || installation.check_settled().await).await?;
        Ok(installation)
    }

    pub async fn inject(&self, fault: &Fault) -> anyhow::Result<()> {
        match fault {
            Fault::Lock { table, mode } => self.run_sql(&format!("begin; lock table {table} in {mode} mode")).await,
            Fault::Revoke { table, rights } => self.run_sql(&format!("revoke {rights} on {table} from {ROLE}")).await,
            Fault::Refuse { command } => self.change_acl(&format!("-{command}")).await,
        }
    }

    pub async fn repair(&self, fault: &Fault) -> anyhow::Result<()> {
        match fault {
            Fault::Lock { .. } => self.run_sql("rollback").await,
            Fault::Revoke { table, rights } => self.run_sql(&format!("grant {rights} on {table} to {ROLE}")).await,
            Fault::Refuse { .. } => self.change_acl("+@all").await,
        }
    }

    async fn run_sql(&self, statement: &str) -> anyhow::Result<()> {
        self.other_session.ask(statement).await.map(drop)
    }

    async fn change_acl(&self, rule: &str) -> anyhow::Result<()> {
        let answer = self.tell_redis(format!("ACL SETUSER default {rule}")).await?;
        ensure!(answer.starts_with("+OK"), "Redis refuses the rule {rule}: {answer}");
        Ok(())
    }

    pub async fn tell_redis(&self, command: String) -> anyhow::Result<String> {
        self.environment.with_redis(move |redis| Ok(redis.tell(&command)?)).await
    }

    /// Submits at the drill's pace until its duration is over. A refused submission is repeated, and the rest wait.
    pub async fn submit_load(&self) -> anyhow::Result<()> {
        let Size { count, seconds, .. } = self.parameters.size;
        let began = Instant::now();
        for submission in client::submissions(count, self.parameters.seed) {
            if began.elapsed().as_secs_f64() > seconds {
                break;
            }
            self.submit(submission).await?;
            tokio::time::sleep(Duration::from_secs_f64(seconds / count as f64)).await;
        }
        Ok(())
    }

    async fn submit(&self, Submission { mut body, .. }: Submission) -> anyhow::Result<()> {
        let key = format!("drill-{}", self.submitted.borrow().len());
        body["external_id"] = json!(key);
        self.submitted.borrow_mut().push((key.clone(), Instant::now()));
        self.client.submit(&Submission { key, body }).await.map(drop)
    }

    /// The age of the oldest submission whose verdict has not reached the receiver.
    pub fn longest_wait(&self) -> Option<Duration> {
        let received = self.receiver.received.borrow();
        self.submitted.borrow().iter().find(|(id, _)| !received.verdicts.contains(id)).map(|(_, at)| at.elapsed())
    }

    /// Fails unless the receiver has all events, and no notice is urgent.
    pub async fn check_settled(&self) -> anyhow::Result<()> {
        cells::check_settled(&self.environment.database, &self.client, None).await?;
        let mut missing = self.environment.database.ask(EVENTS).await?;
        missing.retain(|id| !self.receiver.received.borrow().events.contains(id));
        ensure!(missing.is_empty(), "{} events have not reached the receiver", missing.len());
        Ok(())
    }

    pub async fn examine(self) -> anyhow::Result<DrillReport> {
        let jobs = || Some(self.environment.controller.with_journal(jobs_of));
        cells::examine(&self.environment, &self.client, &self.record, self.began, jobs).await
    }
}
