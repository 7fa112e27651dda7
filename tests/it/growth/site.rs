//! An installation with a history, and the work that its actors, its status and its routes do there.

use std::collections::BTreeMap;
use std::process::Command;

use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeThread};
use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::{ADMIN_TOKEN, variables_for};
use judge_relay_supervision::{PassOutcome, Registry};
use tokio_postgres::Client;
use uuid::Uuid;

use super::plans::{PlanLog, Statements};
use crate::harness::database::{connect, rows, until};
use crate::harness::engine::PATIENCE;
use crate::harness::seed::request_text;
use crate::harness::socket::{patient_client, session_of};
use crate::harness::stack::ServiceThread;
use crate::harness::wait::{Wait, until_ok};
use crate::http::rights;

pub const STATUS: &str = "judge-relay status";

const VARIABLES: [(&str, &str); 3] = [
    ("JUDGE_RELAY_ADMIN_TENANT", "judge"),
    ("JUDGE_RELAY_STORE_TIMEOUT_FACTOR", "20"),
    // The size of a batch depends on timing, so batches must be small.
    ("JUDGE_RELAY_IN_FLIGHT_CAP", "8"),
];

/// The first submission of a backlog has its verdict, and the actors have emptied their queues.
const IS_SETTLED: &str = "
    select not exists (select from submissions where tenant = 'judge' and idempotency_key = 'new1' and verdict is null)
        and not exists (select from submission_changes)
        and not exists (select from uncounted_submissions)";

/// The statements of each reader: the actors, the status command, or an address.
pub type Measurement = BTreeMap<String, Statements>;

pub struct Site {
    database: Client,
    log: PlanLog,
    /// The id of one object of each kind.
    id: Uuid,
    controller: FakeThread,
    redis: PrivateRedis,
    postgres: PrivatePostgres,
}

impl Site {
    /// PostgreSQL takes its statistics once, while nothing waits.
    pub async fn with_history(size: u64) -> Site {
        let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
        let redis = PrivateRedis::start(&StoreOptions::disposable()).unwrap();
        let controller = FakeController::spawn_thread(FakeConfig::default()).unwrap();
        judge_relay_store::migrations::run(&postgres.url()).await.unwrap();

        let database = connect(&postgres.url()).await;
        let id = rights::objects(&database).await;
        let history = include_str!("history.sql")
            .replace("$size", &size.to_string())
            .replace("$id", &id.to_string())
            .replace("$receiver", &controller.base_url());
        database.batch_execute(&history).await.unwrap();
        rows(&database, "vacuum analyze").await;
        let log = PlanLog::start(&postgres, &database).await;
        Site { database, log, id, controller, redis, postgres }
    }

    /// The judge finishes only the first submission. The others stay with it, in the stream and in the outbox.
    pub async fn add_backlog(&self, size: u64) {
        let request = request_text(1).replace("int main(){}", "// verdict: %s");
        let submit = format!(
            "select enqueue(
                 format($${request}$$, case when n = 1 then 'ac' else 'never' end),
                 'new' || n % 100, 'new', 'new' || n, 'judge', lane => case when n = 1 then 'contest' end
             )
             from generate_series(1, {size}) n"
        );
        rows(&self.database, &submit).await;
    }

    /// Starts a service, and measures its actors, the status, every GET route and page, and `more_addresses`.
    pub async fn measure(&mut self, more_addresses: &[String]) -> Measurement {
        let variables = self.variables();
        let service = ServiceThread::start(variables.clone()).unwrap();
        let registry = service.registry();
        until_ok(async || registry.ready()).await;
        until(&self.database, IS_SETTLED, "t").await;
        run_each_actor(registry).await;
        // The actors stop, so that each later statement belongs to one request.
        registry.drain();
        registry.drained(PATIENCE).await.unwrap();
        let mut measurement = Measurement::from([("actors".to_owned(), self.log.take())]);

        let mut status = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        let output = status.args(["status", "--tenant", "judge", "--json"]).envs(variables).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("committed"), "{output:?}");
        measurement.insert(STATUS.to_owned(), self.log.take());

        let addresses = rights::readable_addresses(self.id).chain(more_addresses.iter().cloned());
        // The ids differ between sites.
        let names = rights::readable_addresses(Uuid::nil()).chain(more_addresses.iter().cloned());
        for (address, name) in addresses.zip(names) {
            get(&service, &address).await;
            measurement.insert(name, self.log.take());
        }
        measurement
    }

    fn variables(&self) -> Vec<(String, String)> {
        let port = free_port().unwrap();
        let mut variables = variables_for(&self.postgres.url(), &self.redis.url(), &self.controller.base_url(), port);
        variables.extend(VARIABLES.map(|(name, value)| (name.to_owned(), value.to_owned())));
        variables
    }
}

/// Returns when each actor has ended a whole pass that began after this call, without an error.
async fn run_each_actor(registry: &Registry) {
    // StreamPublisher only answers messages.
    for before in registry.snapshot().iter().filter(|actor| actor.name != "StreamPublisher") {
        let wait = Wait::new();
        loop {
            let now = registry.status(&before.name).unwrap();
            let has_failed = now.last_pass.as_ref().is_some_and(|pass| matches!(pass.outcome, PassOutcome::Error(_)));
            if now.passes >= before.passes + 2 && !has_failed {
                break;
            }
            registry.wake(&before.name);
            wait.pause(format!("{now:?}")).await;
        }
    }
}

async fn get(service: &ServiceThread, address: &str) {
    let request = patient_client().get(format!("http://{}{address}", service.address()));
    let request = request.bearer_auth(ADMIN_TOKEN).insert_header(("Cookie", session_of(ADMIN_TOKEN)));
    let mut response = request.send().await.unwrap();
    let body = response.body().limit(usize::MAX).await.unwrap();
    // A service whose actors have stopped is not ready.
    assert!(response.status() == 200 || address == "/readyz", "{address}: {body:?}");
}
