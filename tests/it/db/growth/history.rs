//! An installation with a history, and the work that its actors, its status and its routes do there.

use std::collections::BTreeMap;

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_supervision::{PassOutcome, Registry};
use tokio_postgres::Client;
use uuid::Uuid;

use super::plans::{PlanLog, Statements};
use crate::harness::app::{InProcess, TestApp};
use crate::harness::database::{connect, rows, until};
use crate::harness::engine::PATIENCE;
use crate::harness::seed::request_text;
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

/// A private PostgreSQL that holds a history and logs its plans.
pub struct History {
    database: Client,
    log: PlanLog,
    /// The id of one object of each kind.
    id: Uuid,
    app: TestApp,
    _postgres: PrivatePostgres,
}

impl History {
    /// PostgreSQL takes its statistics once, while nothing waits.
    pub async fn of(size: u64) -> History {
        let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
        let app = TestApp::builder().database_url(&postgres.url()).variables(&VARIABLES).without_actors().await;
        judge_relay_store::db::migrations::run(&postgres.url()).await.unwrap();

        let database = connect(&postgres.url()).await;
        let id = rights::objects(&database).await;
        let history = include_str!("history.sql")
            .replace("$size", &size.to_string())
            .replace("$id", &id.to_string())
            .replace("$receiver", &app.fake().base_url());
        database.batch_execute(&history).await.unwrap();
        rows(&database, "vacuum analyze").await;
        let log = PlanLog::start(&postgres, &database).await;
        History { database, log, id, app, _postgres: postgres }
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
        let service = InProcess::start(self.app.replica_variables(&[]));
        let registry = &service.registry;
        until_ok(async || registry.ready()).await;
        until(&self.database, IS_SETTLED, "t").await;
        run_each_actor(registry).await;
        // The actors stop, so that each later statement belongs to one request.
        registry.drain();
        registry.drained(PATIENCE).await.unwrap();
        let mut measurement = Measurement::from([("actors".to_owned(), self.log.take())]);

        let output = self.app.command(&["status", "--tenant", "judge", "--json"]).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("committed"), "{output:?}");
        measurement.insert(STATUS.to_owned(), self.log.take());

        let addresses = rights::readable_addresses(self.id).chain(more_addresses.iter().cloned());
        // The ids differ between histories.
        let names = rights::readable_addresses(Uuid::nil()).chain(more_addresses.iter().cloned());
        for (address, name) in addresses.zip(names) {
            let answer = self.app.visit(&service.url(&address), ADMIN_TOKEN).await;
            // A service whose actors have stopped is not ready.
            assert!(answer.status == 200 || address == "/readyz", "{answer:?}");
            measurement.insert(name, self.log.take());
        }
        measurement
    }
}

/// Returns when each actor has ended a whole pass that began after this call, without an error.
async fn run_each_actor(registry: &Registry) {
    let without_loop = ["StreamPublisher", "Intake", "SharedReader"];
    for before in registry.snapshot().iter().filter(|actor| !without_loop.contains(&&*actor.name)) {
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
