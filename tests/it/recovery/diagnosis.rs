//! A running service names the cause of an outage in its status, in the command's, and in the metrics that alerts watch.

use std::time::Duration;

use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_operations::delivery::health::Health;
use judge_relay_protocol::health::HealthCause;
use judge_relay_stream::Position;
use serde_json::{Value, json};

use super::{command, replica, until_contains};
use crate::harness::app::{Answer, InProcess, Processes, TestApp};
use crate::harness::database::{connect, pool, rows, until};
use crate::harness::process::PRODUCTION_TIMEOUTS;
use crate::harness::wait::until_equal;
use crate::http::token_row;

/// A service with servers of its own, and a role that is no superuser.
struct DrillEnvironment {
    service: TestApp<Processes>,
    postgres: PrivatePostgres,
    redis: PrivateRedis,
}

impl DrillEnvironment {
    async fn start() -> DrillEnvironment {
        let options = StoreOptions::disposable()
            .setting("synchronous_commit", "on")
            .setting("wal_level", "replica")
            .setting("max_wal_senders", "1");
        let (postgres, redis) =
            (PrivatePostgres::start(&options).unwrap(), PrivateRedis::start(&StoreOptions::disposable()).unwrap());
        rows(&connect(&postgres.url()).await, "create role relay login; grant all on schema public to relay").await;
        let (database_url, redis_url) = (postgres.url().replace("//postgres", "//relay"), redis.url());
        let variables = [
            ("DATABASE_URL", &*database_url),
            ("REDIS_URL", &*redis_url),
            ("JUDGE_RELAY_REDIS_PREFIX", "{judge-relay}"),
            PRODUCTION_TIMEOUTS,
        ];
        DrillEnvironment { service: TestApp::builder().variables(&variables).serve().await, postgres, redis }
    }

    async fn sql(&self, sql: &str) {
        rows(&connect(&self.postgres.url()).await, sql).await;
    }

    fn command(&self, arguments: &str) -> (String, bool) {
        command(&[("DATABASE_URL", &self.postgres.url()), ("REDIS_URL", &self.redis.url())], arguments)
    }

    async fn get(&self, path: &str) -> String {
        self.service.get(path, ADMIN_TOKEN).await.text
    }

    async fn submit(&self) -> u16 {
        self.submission_response().await.status
    }

    async fn submission_response(&self) -> Answer {
        let body =
            json!({"problem_id": "p", "user_id": "u", "request": crate::delivery::journey::request("// verdict: ac")});
        let key = uuid::Uuid::new_v4().to_string();
        let headers = [("Idempotency-Key", &*key), ("Content-Type", "application/json")];
        self.service.send("POST", "/v1/submissions", ADMIN_TOKEN, &headers, &body.to_string()).await
    }

    /// Waits until metrics, API and command all name this cause. Returns the command's text.
    async fn reports(&self, cause: &str) -> String {
        let metric = if cause.starts_with("redis") { "redis_failing" } else { "submissions_refused" };
        until_contains(&format!("{metric}{{cause=\"{cause}\"}} 1"), async || self.get("/metrics").await).await;
        let api = until_contains(cause, async || self.get("/v1/status").await).await;
        until_contains(cause, async || self.command("status --json").0).await;
        let (text, is_well) = self.command("status");
        assert!(
            !is_well && !text.contains("No replica of the service") && !api.contains("No replica of the service"),
            "{text} {api}"
        );
        text
    }

    async fn recovers(&self) {
        // The metrics cost no query, so they are polled first.
        let is_refusal = |line: &str| line.contains("submissions_refused{") && line.ends_with(" 1");
        until_equal("submissions are refused", false, async || self.get("/metrics").await.lines().any(is_refusal))
            .await;
        let has_code = async || self.get("/v1/status").await.contains("\"code\"").to_string();
        until_contains("false", has_code).await;
    }
}

#[actix::test]
async fn every_outage_of_postgresql_is_named_although_no_heartbeat_is_written() {
    let mut environment = DrillEnvironment::start().await;
    let disconnect = "select pg_terminate_backend(pid, 9000) from pg_stat_activity where usename = 'relay';
                      update instances set heartbeat_at = heartbeat_at - interval '1 minute'";
    for (change, cause) in [
        ("set default_transaction_read_only = on", "postgres_read_only"),
        ("connection limit 0", "postgres_connections"),
    ] {
        environment.sql(&format!("alter role relay {change}")).await;
        environment.sql(disconnect).await;
        assert_eq!(environment.submit().await, 503);
        environment.reports(cause).await;
    }
    environment.sql("alter role relay reset all; alter role relay connection limit -1").await;
    environment.recovers().await;
    environment.postgres.reconfigure(&[("synchronous_standby_names", "absent")]).unwrap();
    environment.reports("postgres_no_standby").await;
    environment.postgres.stop().unwrap();
    environment.reports("postgres_unreachable").await;
    assert_eq!(environment.service.get("/readyz", ADMIN_TOKEN).await.status, 200);
}

#[actix::test]
async fn refusals_and_a_full_redis_are_named_while_postgresql_answers() {
    let environment = DrillEnvironment::start().await;
    environment.sql("revoke insert on judge_requests from relay").await;
    environment.reports("postgres_denied").await;
    environment.sql("grant insert on judge_requests to relay").await;
    environment.recovers().await;

    environment.redis.tell("CONFIG SET maxmemory 1").unwrap();
    assert_eq!(environment.submit().await, 202);
    environment.reports("redis_full").await;
    let log = until_contains("maxmemory", async || environment.service.log()).await;
    assert_eq!(
        log.lines().filter(|line| line.contains("maxmemory") && !line.contains("still fail")).count(),
        1,
        "{log}"
    );

    // No probe finds these.
    let full_disk = "create function fail() returns trigger language plpgsql as 'begin raise disk_full; end';
                     create trigger fail before insert on judge_requests execute function fail()";
    environment.sql(full_disk).await;
    let refusal = environment.submission_response().await;
    assert!(refusal.status == 503 && refusal.text.contains("PostgreSQL's disk is full"), "{refusal:?}");
    let status = environment.reports("postgres_disk_full").await;
    assert!(status.contains("Redis is full") && !status.contains("are accepted"), "{status}");
    environment.sql("drop trigger fail on judge_requests").await;

    environment.sql("alter table judge_requests add constraint private_rule check (false) not valid").await;
    assert_eq!(environment.submit().await, 500);
    assert!(environment.reports("postgres_error").await.contains("private_rule"));
    token_row(&pool(&environment.postgres.url(), 1), "a-viewer", "other", "viewer").await.unwrap();
    let seen = environment.service.get("/v1/status", "a-viewer").await.text;
    assert!(seen.contains("postgres_error") && !seen.contains("private_rule"), "{seen}");
}

#[actix::test]
async fn nothing_writes_to_an_outdated_server_until_an_operator_accepts_it() {
    let environment = DrillEnvironment::start().await;
    let streams = &replica(&environment.postgres.url(), &environment.redis.url()).streams;
    until_contains("Watermark", async || format!("{:?}", streams.position().await.unwrap().position())).await;
    assert!(environment.command("data-loss accept-server").0.contains("nothing to accept"));
    // Another replica has worked with a promoted standby.
    until_contains("true", async || {
        let stored = streams.position().await.unwrap();
        let mut newer = Position { timeline: 2, ..stored.position().unwrap() };
        newer.watermark.as_mut().unwrap().number += 100;
        streams.replace_position(&stored, &newer).await.unwrap().to_string()
    })
    .await;
    assert!(environment.reports("outdated_server").await.contains("accept-server"));
    assert_eq!(environment.submit().await, 503);
    for writes in ["lanes pause contest", "migrate --wait 0"] {
        let (text, is_done) = environment.command(writes);
        assert!(!is_done && text.contains("old primary"), "{text}");
    }
    let new = InProcess::start(environment.service.replica_variables(&[("DATABASE_URL", &environment.postgres.url())]));
    until_contains("old primary", async || format!("{:?}", new.registry.ready())).await;
    let client = connect(&environment.postgres.url()).await;
    assert_eq!(rows(&client, "select count(*) from instances").await, ["1"]);

    let (text, is_done) = environment.command("data-loss accept-server");
    assert!(is_done, "{text}");
    until_contains("202", async || environment.submit().await.to_string()).await;
    until(&client, "select count(*) from instances", "2").await;
    until_contains("judge_relay_data_losses_open 1", async || environment.get("/metrics").await).await;
    // The API leaves the notices out if it cannot read them within its timeout. The command has none.
    let (text, _) = environment.command("status --json");
    let status: Value = serde_json::Deserializer::from_str(&text).into_iter().next().unwrap().unwrap();
    assert!(status["problems"].as_array().unwrap().iter().any(|problem| problem["code"] == "data_loss"), "{status}");
    assert_eq!(rows(&client, "select action from operator_actions").await, ["server.accept"]);
}

#[tokio::test(start_paused = true)]
async fn a_refusal_is_reported_until_submissions_are_accepted_again() {
    let health = Health::default();
    let reported = || health.report().troubles.len();
    health.refused(HealthCause::Overloaded.into());
    health.accepted();
    assert_eq!(reported(), 1, "one accepted submission does not hide it");
    tokio::time::advance(Duration::from_secs(30)).await;
    assert_eq!(reported(), 0);
    health.refused(HealthCause::Overloaded.into());
    tokio::time::advance(Duration::from_secs(600)).await;
    health.probed(None, None);
    assert_eq!(reported(), 1, "nothing was accepted since");
}

#[tokio::test(start_paused = true)]
async fn an_outage_between_two_probes_is_reported_briefly() {
    let health = Health::default();
    health.refused(HealthCause::PostgresUnreachable.into());
    tokio::time::advance(Duration::from_secs(29)).await;
    assert_eq!(health.report().troubles.len(), 1);
    tokio::time::advance(Duration::from_secs(1)).await;
    assert!(health.is_well());
}

#[test]
fn failed_probes_are_no_refusal_while_submissions_are_accepted() {
    let health = Health::default();
    let reported = [true, true, false, false].map(|accepts| {
        if accepts {
            health.accepted();
        }
        health.probed(Some(HealthCause::PostgresSlow.into()), None);
        health.report().troubles.len()
    });
    assert_eq!(reported, [0, 0, 0, 1]);
}
