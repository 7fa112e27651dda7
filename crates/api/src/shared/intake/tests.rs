//! The whole actor under load, on a paused clock and a simulated PostgreSQL.

use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::future::join_all;
use judge_relay_protocol::SubmissionId;
use judge_relay_supervision::{InjectedFault, PassOutcome, Registry, crash};
use tokio::sync::Semaphore;
use tokio::time::{pause, sleep};
use uuid::Uuid;

use super::writer::States;
use super::*;
use crate::STORE_LIMIT;

const LOAD_LASTS: Duration = Duration::from_secs(12);

#[derive(Clone, Copy, Debug)]
struct Server {
    connections: usize,
    /// The statements that it works on at once.
    cores: usize,
    row_ms: u64,
}

/// Each stores 200 rows a second.
const SERVERS: [Server; 4] = [
    Server { connections: 4, cores: 1, row_ms: 5 },
    Server { connections: 4, cores: 4, row_ms: 20 },
    Server { connections: 1, cores: 1, row_ms: 5 },
    Server { connections: 20, cores: 2, row_ms: 10 },
];

struct Database {
    server: Server,
    cores: Semaphore,
    /// Statements that have begun, and were not stored.
    unfinished: AtomicUsize,
}

impl Database {
    fn new(server: Server) -> Arc<Database> {
        Arc::new(Database { server, cores: Semaphore::new(server.cores), unfinished: AtomicUsize::new(0) })
    }
}

impl Store for Arc<Database> {
    fn connections(&self) -> usize {
        self.server.connections
    }

    async fn submit(&self, items: &[(&str, &NewSubmission)]) -> StoreResult<Vec<Submitted>> {
        if items.iter().any(|(_, item)| item.user_id == "poison") {
            crash("a bad item");
        }
        self.unfinished.fetch_add(1, Ordering::Relaxed);
        // A small statement can overtake a large one on the way.
        sleep(Duration::from_micros(100) * items.len() as u32).await;
        let _core = self.cores.acquire().await;
        sleep(Duration::from_millis(self.server.row_ms) * items.len() as u32).await;
        self.unfinished.fetch_sub(1, Ordering::Relaxed);
        Ok(vec![Submitted::New; items.len()])
    }

    async fn states(&self, _: &[Uuid]) -> StoreResult<States> {
        Ok(States::new())
    }
}

struct Replica {
    intake: Intake,
    registry: Registry,
}

impl Replica {
    fn start(database: &Arc<Database>) -> Replica {
        let mut actor = Intake::actor();
        let intake = Intake::with_store(Arc::clone(database), Arc::default(), STORE_LIMIT, &mut actor);
        Replica { intake, registry: actor.start_here() }
    }

    async fn stores(&self, tenant: &str, user: &str, rows: usize) -> bool {
        let item = NewSubmission {
            id: SubmissionId(Uuid::nil()),
            idempotency_key: String::new(),
            content_hash: [0; 32],
            external_id: None,
            user_id: user.to_owned(),
            problem_id: String::new(),
            contest_id: None,
            course_id: None,
            lane: String::new(),
            request: String::new(),
            case_count: 1,
            cpu_time_ms: 1,
            compile_time_ms: 1,
            options: Default::default(),
            warnings: Vec::new(),
        };
        let item = Arc::new(item);
        self.intake.submit(tenant, &vec![item; rows]).await.is_ok()
    }
}

/// Sends this many requests a second, and returns the percentage that succeeds.
async fn load(rate: u32, request: impl AsyncFn(u32) -> bool) -> usize {
    let send = async |number| {
        sleep(Duration::from_secs(1) * number / rate).await;
        request(number).await
    };
    let outcomes = join_all((0..rate * LOAD_LASTS.as_secs() as u32).map(send)).await;
    100 * outcomes.iter().filter(|has_succeeded| **has_succeeded).count() / outcomes.len()
}

#[actix::test]
async fn no_statement_times_out_at_a_step_of_load() {
    pause();
    for (server, count) in SERVERS.into_iter().flat_map(|server| [(server, 1), (server, 2)]) {
        let database = Database::new(server);
        let replicas: Vec<_> = (0..count).map(|_| Replica::start(&database)).collect();
        for (rate, least) in [(190, 100), (400, 48), (5, 100), (600, 32)] {
            let stored = load(rate, async |number| replicas[number as usize % count].stores("a", "ann", 1).await).await;
            let timeouts = database.unfinished.load(Ordering::Relaxed);
            assert!(
                timeouts == 0 && stored >= least,
                "{server:?} × {count} at {rate}: {timeouts} timeouts, {stored} %"
            );
        }
    }
}

#[derive(Clone, Copy, Debug)]
enum Flood {
    OneUser,
    NewUsers,
    /// Each takes this many milliseconds.
    Batches(u64),
}

/// The modest sender asks for 70 rows a second of its share of 100.
#[actix::test]
async fn less_than_a_fair_share_gets_in() {
    pause();
    let mut unfair = Vec::new();
    for server in SERVERS {
        for (flood, tenant, rate) in [
            (Flood::OneUser, "flooded", 70),
            (Flood::NewUsers, "other", 70),
            (Flood::Batches(500), "other", 70),
            (Flood::Batches(1_000), "other", 70),
            (Flood::Batches(1_000), "flooded", 70),
            (Flood::Batches(1_500), "other", 10),
            (Flood::Batches(2_500), "other", 10),
        ] {
            let replica = Replica::start(&Database::new(server));
            let flooding = async {
                match flood {
                    Flood::OneUser => load(400, async |_| replica.stores("flooded", "script", 1).await).await,
                    Flood::NewUsers => load(400, async |id| replica.stores("flooded", &id.to_string(), 1).await).await,
                    Flood::Batches(ms) => {
                        load(4, async |_| replica.stores("flooded", "", (ms / server.row_ms) as usize).await).await
                    }
                }
            };
            assert!(replica.stores(tenant, "ann", 1).await);
            let (of_flood, of_modest) =
                tokio::join!(flooding, load(rate, async |_| replica.stores(tenant, "ann", 1).await));
            let can_be_stored = !matches!(flood, Flood::Batches(2_500));
            if of_modest < 95 || (can_be_stored && of_flood < 10) {
                unfair.push(format!("{server:?} {flood:?} beside {tenant}: {of_flood} % and {of_modest} %"));
            }
        }
    }
    assert!(unfair.is_empty(), "{unfair:#?}");
}

/// The server stores 800 rows a second. A batch of 300 takes most of its time limit, and one of 500 times out.
#[actix::test]
async fn batches_leave_the_other_connections_in_use() {
    pause();
    for rows in [300, 500] {
        let database = Database::new(Server { connections: 4, cores: 4, row_ms: 5 });
        let replica = Replica::start(&database);
        let batches = load(2, async |_| replica.stores("a", "", rows).await);
        let (_, stored) = tokio::join!(batches, load(380, async |_| replica.stores("b", "ann", 1).await));
        let timeouts = database.unfinished.load(Ordering::Relaxed);
        assert!(stored >= 95 && timeouts <= 2, "beside batches of {rows}: {stored} %, {timeouts} timeouts");
    }
}

#[actix::test]
async fn modest_batches_get_in_beside_a_flood() {
    pause();
    for server in SERVERS {
        let replica = Replica::start(&Database::new(server));
        let flood = load(400, async |_| replica.stores("a", "script", 1).await);
        let (_, stored) = tokio::join!(flood, load(1, async |_| replica.stores("b", "", 50).await));
        assert_eq!(stored, 100, "{server:?}");
    }
}

/// Sends four batches, one every 3 s, and returns which are stored.
async fn rare_batches(replica: &Replica, rows: usize) -> Vec<bool> {
    let send = async |seconds| {
        sleep(Duration::from_secs(seconds)).await;
        replica.stores("modest", "", rows).await
    };
    join_all([0, 3, 6, 9].map(send)).await
}

/// The flood's batches take 1.5 s each, and those of the modest tenant 1 s.
#[actix::test]
async fn rare_batches_get_in_beside_two_floods() {
    pause();
    let replica = Replica::start(&Database::new(SERVERS[1]));
    assert!(replica.stores("a", "ann", 1).await);
    let batches = load(2, async |_| replica.stores("a", "", 75).await);
    let singles = load(225, async |_| replica.stores("b", "script", 1).await);
    let (_, _, stored) = tokio::join!(batches, singles, rare_batches(&replica, 50));
    assert_eq!(stored, [true; 4]);
}

#[actix::test]
async fn a_timed_out_batch_keeps_out_no_other_tenant() {
    pause();
    let replica = Replica::start(&Database::new(SERVERS[0]));
    assert!(!replica.stores("a", "", 500).await);
    assert!(replica.stores("a", "ann", 1).await);
    assert!(!replica.stores("a", "", 300).await);
    assert!(replica.stores("b", "", 300).await);
}

#[actix::test]
async fn a_panic_fails_only_its_request() {
    pause();
    let replica = Replica::start(&Database::new(SERVERS[0]));
    let stored = join_all(["ann", "poison", "bob", "eve"].map(|user| replica.stores("a", user, 1))).await;
    assert_eq!(stored, [true, false, true, true]);
    assert!(replica.registry.snapshot()[0].last_failure.is_none());
}

#[actix::test]
async fn timeouts_are_no_failure_of_the_actor() {
    pause();
    let replica = Replica::start(&Database::new(Server { row_ms: 60_000, ..SERVERS[0] }));
    assert_eq!(load(5, async |_| replica.stores("a", "ann", 1).await).await, 0);
    assert!(replica.registry.snapshot()[0].last_failure.is_none() && replica.registry.ready().is_ok());
    assert!(matches!(replica.registry.snapshot().remove(0).last_pass.unwrap().outcome, PassOutcome::Error(_)));
    assert!(METRICS.actor_pass_errors_total.with_label_values(&[NAME]).get() > 0);
}

#[actix::test]
async fn a_requested_restart_and_a_drain_refuse_nothing() {
    pause();
    let replica = Replica::start(&Database::new(SERVERS[1]));
    let operate = async {
        sleep(LOAD_LASTS / 3).await;
        replica.registry.restart(NAME);
        sleep(LOAD_LASTS / 3).await;
        replica.registry.drain();
    };
    assert_eq!(tokio::join!(load(150, async |_| replica.stores("a", "ann", 1).await), operate).0, 100);
    assert_eq!(replica.registry.snapshot()[0].restarts, 1);
}

#[actix::test]
async fn it_restarts_until_it_has_failed_six_times() {
    use InjectedFault::{Hang, Panic, Stop};
    pause();
    let replica = Replica::start(&Database::new(SERVERS[0]));
    for fault in [Hang, Stop, Panic, Panic, Panic, Panic] {
        assert!(replica.stores("a", "ann", 1).await);
        replica.registry.inject(NAME, fault);
        sleep(Duration::from_secs(9)).await;
    }
    assert_eq!(replica.registry.ready(), Err(vec!["Intake has stopped".to_owned()]));
}
