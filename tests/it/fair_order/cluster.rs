//! Two replicas and the judger, whose sandbox holds each case until the test ends it.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use judge_relay_judger::stand_in::{self, HELD_PREFIX, StandIn};
use judge_relay_lab::judger::PrivateJudger;
use judge_relay_lab::ports::free_port;
use judge_relay_lab::variables::{ADMIN_TOKEN, variables_for};
use judge_relay_stack::replica::{Replica, is_ready};
use judge_relay_stack::spawning::SpawningThread;
use serde_json::{Value, json};

use crate::harness::database::{TestDatabase, until};
use crate::harness::problems::{upload_zip, zip_of_pairs};
use crate::harness::process::GENEROUS_TIMEOUTS;
use crate::harness::socket::patient_client;
use crate::harness::wait::until_equal;

pub const SLOTS: usize = 2;
/// A problem with one case.
pub const SHORT: &str = "short";
/// A problem with several cases, which all run whatever their results are.
pub const LONG: &str = "long";
const PROGRAM: &str = env!("CARGO_BIN_EXE_judge-relay");

pub struct Cluster {
    replicas: Vec<(SocketAddr, Replica)>,
    judger: PrivateJudger,
    pub sandbox: StandIn,
    pub database: TestDatabase,
}

impl Cluster {
    pub async fn start() -> Cluster {
        let database = TestDatabase::fresh().await;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}={SLOTS}", listener.local_addr().unwrap());
        let sandbox = stand_in::serve(listener).unwrap();
        let options = ["--sandbox", &url, "--only-languages", "plaintext", "--parallel-cases=false"];
        let mut judger = PrivateJudger::start(PROGRAM.into(), &options, None).unwrap();
        judger.until_ready().await.unwrap();
        let replicas = vec![replica(&database, &judger), replica(&database, &judger)];
        let mut cluster = Cluster { replicas, judger, sandbox, database };
        cluster.start_replicas().await;
        cluster.until_judger_is_known().await;
        for (problem, cases) in [(SHORT, 1), (LONG, 8)] {
            let zip = zip_of_pairs(&vec![("1\n", "ok\n"); cases]);
            let options = serde_json::from_value(json!({"policy": "all", "time_limit_ms": 60_000})).unwrap();
            upload_zip(&cluster.database.pool, "default", problem, &zip, options).await.unwrap();
        }
        cluster
    }

    async fn start_replicas(&mut self) {
        for (address, replica) in &mut self.replicas {
            replica.start_if_dead().unwrap();
            until_equal("readiness", true, async || is_ready(*address).await.unwrap_or(false)).await;
        }
    }

    async fn until_judger_is_known(&self) {
        let is_known = r#"select report @> '{"sandboxes": [{"languages": ["plaintext"]}]}' and 'jobs' = any(features)
                          from controller_reports, controller_state"#;
        until(&self.database.client, is_known, "t").await;
    }

    pub async fn restart_replica(&mut self, index: usize) {
        self.replicas[index].1.terminate().await.unwrap();
        self.start_replicas().await;
    }

    /// Returns when the service has noticed that its jobs are lost.
    ///
    /// The lane is paused meanwhile. A job that reaches the judger in the moment of its start may count as lost too. It
    /// would then run twice, and the sandbox could not tell the two runs apart.
    pub async fn restart_judger(&mut self) {
        self.post("lanes/default:pause", &json!({})).await;
        self.judger.kill().unwrap();
        let is_quiet =
            "select state = 'unreachable' and not exists (select from judge_attempts where state = 'sending')
                        from controller_state";
        until(&self.database.client, is_quiet, "t").await;
        let killed_at = self.database.row("select clock_timestamp()").await;
        self.judger.start_again().unwrap();
        self.judger.until_ready().await.unwrap();
        let lost =
            format!("select count(*) from judge_attempts where finished_at is null and started_at < '{killed_at}'");
        until(&self.database.client, &lost, "0").await;
        self.until_judger_is_known().await;
        self.post("lanes/default:resume", &json!({})).await;
    }

    /// Submits jobs in one transaction. A job's name is its user, a hyphen and a number; it is also its key.
    pub async fn submit(&self, problem: &str, names: &[String]) {
        let sql = format!(
            "select count(enqueue_source('{problem}', split_part(name, '-', 1), 'plaintext', '{HELD_PREFIX}' || name, name))
             from unnest('{{{}}}'::text[]) name",
            names.join(",")
        );
        self.database.row(&sql).await;
    }

    /// An operator's action, which must succeed.
    pub async fn post(&self, path: &str, body: &Value) -> Value {
        let request = patient_client().post(format!("http://{}/v1/admin/{path}", self.replicas[0].0));
        let mut response = request.bearer_auth(ADMIN_TOKEN).send_json(body).await.unwrap();
        let answer: Value = response.json().await.unwrap();
        assert!(response.status().is_success(), "{path}: {answer}");
        answer
    }

    pub async fn cancel(&self, selection: Value) {
        let mut body = json!({"selection": selection});
        while let next @ Value::String(_) = self.post("submissions:cancel", &body).await["next"].take() {
            body["after"] = next;
        }
    }
}

fn replica(database: &TestDatabase, judger: &PrivateJudger) -> (SocketAddr, Replica) {
    let stores = &database.stores;
    let address = SocketAddr::from(([127, 0, 0, 1], free_port().unwrap()));
    let mut variables = variables_for(&stores.database_url, &stores.redis_url, &judger.base_url(), address.port());
    let prefix = format!("{{{}}}", stores.redis_prefix.trim_end_matches(':'));
    for (name, value) in [("JUDGE_RELAY_REDIS_PREFIX", &*prefix), GENEROUS_TIMEOUTS] {
        variables.push((name.to_owned(), value.to_owned()));
    }
    let spawner = Arc::new(SpawningThread::start("replica").unwrap());
    (address, Replica::of_command(address.to_string(), Some(PROGRAM.into()), &["serve"], variables, spawner, None))
}
