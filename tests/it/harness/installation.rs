//! Private stores and a fake judge that outlive their replicas, for tests that start, drain and kill several of them.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeThread, Switches, Timing, When};
use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::{ADMIN_TOKEN, variables_for};
use serde_json::{Value, json};
use tokio_postgres::NoTls;

use super::stores::connect_redis;
use super::wait::{Wait, until_equal};
use crate::journey::request;

const BATCH: usize = 100;
/// Without any change for this long, the test fails.
pub const STANDSTILL: Duration = Duration::from_secs(180);

/// A running `serve`; killed when dropped.
pub struct Replica(Child);

impl Replica {
    pub fn start(variables: &[(String, String)]) -> Replica {
        let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        command.arg("serve").envs(variables.iter().cloned()).env("RUST_LOG", "error");
        Replica(command.stdin(Stdio::null()).stdout(Stdio::null()).spawn().unwrap())
    }

    pub fn kill(mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }

    /// Asks it to end, as an orchestrator does, and waits until it has; its exit code.
    pub fn drain(mut self) -> Option<i32> {
        let asked = Command::new("sh").arg("-c").arg(format!("kill -TERM {}", self.0.id())).status().unwrap();
        assert!(asked.success());
        self.0.wait().unwrap().code()
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

/// Everything around the service, which outlives it.
pub struct World {
    pub controller: FakeThread,
    pub redis: PrivateRedis,
    pub postgres: PrivatePostgres,
    pub base: String,
    pub variables: Vec<(String, String)>,
}

impl World {
    pub fn start() -> World {
        let postgres = PrivatePostgres::start(&StoreOptions::durable()).unwrap();
        let redis = PrivateRedis::start(&StoreOptions::durable()).unwrap();
        // Failed callbacks come again within seconds; POSTs and judging take long enough that some are always in progress.
        let timing = Timing { judging_scale: 1.0, ..Timing::scaled(0.03) };
        let switches = Switches {
            judge_parallel: 64,
            judge_seconds: 0.1,
            cb_workers: 16,
            create_delay: When::Always.with(0.3),
            ..Switches::default()
        };
        let controller =
            FakeController::spawn_thread(FakeConfig { timing, switches, ..FakeConfig::default() }).unwrap();
        let port = free_port().unwrap();
        let variables = variables_for(&postgres.url(), &redis.url(), &controller.base_url(), port);
        World { controller, redis, postgres, base: format!("http://127.0.0.1:{port}"), variables }
    }

    #[expect(clippy::disallowed_methods, reason = "the connection's end shows in the next statement")]
    pub async fn database(&self) -> tokio_postgres::Client {
        let (client, connection) = tokio_postgres::connect(&self.postgres.url(), NoTls).await.unwrap();
        actix::spawn(async move { drop(connection.await) });
        client
    }

    pub async fn wait_until_ready(&self, http: &awc::Client) {
        let url = format!("{}/readyz", self.base);
        until_equal(&url, Some(200), async || Some(http.get(&url).send().await.ok()?.status().as_u16())).await;
    }

    /// Returns when every submission is answered 202: from then on none may be lost.
    pub async fn submit(&self, http: &awc::Client, count: usize) {
        let verdicts = ["accepted", "wrong_answer", "time_limit_exceeded", "compile_error"];
        let item = |number: usize| {
            json!({
                "idempotency_key": format!("kill-{number}"),
                "problem_id": format!("{}", number % 7),
                "user_id": format!("学生-{}", number % 31),
                "request": request(&format!("// verdict: {}", verdicts[number % verdicts.len()])),
            })
        };
        let numbers: Vec<usize> = (0..count).collect();
        for batch in numbers.chunks(BATCH) {
            let body = json!({ "items": batch.iter().map(|number| item(*number)).collect::<Vec<_>>() });
            self.submit_batch(http, &body).await;
        }
    }

    /// As a judge's backend does it: 503 means to send the same again, and the keys make that safe.
    async fn submit_batch(&self, http: &awc::Client, body: &Value) {
        let wait = Wait::new();
        loop {
            let request = http.post(format!("{}/v1/submissions:batch", self.base)).bearer_auth(ADMIN_TOKEN);
            let mut answer = request.timeout(Duration::from_secs(30)).send_json(body).await.unwrap();
            let status = answer.status();
            let answer: Value = answer.json().limit(1 << 20).await.unwrap();
            match answer["items"].as_array() {
                Some(items) => return assert!(items.iter().all(|item| item["status"] == 202), "{answer:#}"),
                None => assert_eq!(status, 503, "{answer:#}"),
            }
            wait.pause(answer).await;
        }
    }
}

/// One number that a statement finds.
pub async fn number(database: &tokio_postgres::Client, sql: &str) -> i64 {
    database.query_one(sql, &[]).await.unwrap().get(0)
}

pub const JUDGED: &str = "select count(*) from submissions where state = 'judged'";
const MOVES: &str = "select (select count(*) from submissions where state = 'judged') * 1000000
    + (select count(*) from judge_attempts) + (select count(*) from outbox_events where published_at is not null)";

/// Waits until a number is reached, as long as anything moves.
pub async fn until(database: &tokio_postgres::Client, what: &str, sql: &str, enough: impl Fn(i64) -> bool) -> i64 {
    let (mut moves, mut moved_at) = (-1, Instant::now());
    loop {
        let found = number(database, sql).await;
        if enough(found) {
            return found;
        }
        let now = number(database, MOVES).await;
        if now != moves {
            (moves, moved_at) = (now, Instant::now());
        }
        assert!(moved_at.elapsed() < STANDSTILL, "{what}: nothing moves any more, it is {found}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Entries of a stream; one that does not exist has none.
async fn entries(redis: &PrivateRedis, stream: &str) -> usize {
    let mut connection = connect_redis(&redis.url()).await.unwrap();
    redis::cmd("XLEN").arg(format!("{{judge-relay}}:{stream}")).query_async(&mut connection).await.unwrap()
}

/// Checks that each submission has one verdict, one event and one count, and that no work is left in the streams.
pub async fn assert_exactly_once(world: &World, database: &tokio_postgres::Client, all: i64) {
    let counts = [
        ("submissions", "select count(*) from submissions", all),
        ("judged", JUDGED, all),
        ("problem_stats_now.submits", "select sum(submits)::bigint from problem_stats_now", all),
        ("user_stats_now.submits", "select sum(submits)::bigint from user_stats_now", all),
        (
            "problem_stats_now.accepts beside the accepted submissions",
            "select (select sum(accepts)::bigint from problem_stats_now) - count(*) from submissions where verdict = 'accepted'",
            0,
        ),
        (
            "submissions without exactly one SubmissionJudged",
            "select count(*) from submissions s where 1 <> (
                 select count(*) from outbox_events o
                 where o.aggregate_id = s.id and o.event_type = 'SubmissionJudged')",
            0,
        ),
        ("SubmissionJudged", "select count(*) from outbox_events where event_type = 'SubmissionJudged'", all),
        ("live attempts", "select count(*) from judge_attempts where state in ('sending', 'accepted', 'ambiguous')", 0),
        (
            "verdicts other than their source asks for",
            "select count(*) from submissions s join judge_requests r on r.submission_id = s.id
             where r.body not like '%verdict: ' || s.verdict || '%'",
            0,
        ),
        ("dead letters", "select count(*) from dead_letters", 0),
    ];
    for (what, sql, expected) in counts {
        assert_eq!(number(database, sql).await, expected, "{what}");
    }
    // What the killed process had read and not acked is taken over once its heartbeat is old, and found to be judged.
    for stream in ["judge:default", "judge:contest", "results"] {
        until_equal(&format!("entries in {stream}"), 0, async || entries(&world.redis, stream).await).await;
    }
    assert!(entries(&world.redis, "events").await >= usize::try_from(all).unwrap(), "every event was sent");
}
