//! What one process of the service is made of, without its loops.

use std::cell::Cell;
use std::net::TcpListener;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use actix::{Addr, Arbiter};
use actix_web::dev::ServerHandle;
use actix_web::{App, HttpServer, web};
use judge_relay::actors::Engine;
use judge_relay::actors::delivery::callback_verifier::{self, CallbackCheck, CallbackVerifier};
use judge_relay::actors::delivery::judge_dispatcher::{self, DispatcherState, JudgeDispatcher};
use judge_relay::actors::delivery::result_applier::{self, ApplyQueue, BufferReader, ResultApplier};
use judge_relay::actors::delivery::stream_publisher::{self, StreamPublisher};
use judge_relay::actors::delivery::{controller_monitor, outbox_poller};
use judge_relay::actors::recovery::pel_reaper;
use judge_relay::app::callback_endpoint;
use judge_relay_config::Config;
use judge_relay_controller::Controller;
use judge_relay_store::db::pool::PoolOptions;
use judge_relay_store::delivery::instances;
use judge_relay_stream::{StreamOptions, Streams};
use judge_relay_supervision::{Progress, Registry, supervise};
use rustls::ClientConfig;
use tokio::sync::Mutex;
use uuid::Uuid;

use super::database::TestDatabase;
use super::manual_actor::{ManualActor, ManualDispatcher};

/// What one process holds of the engine; a test may let it die and continue with another.
pub struct Process {
    /// What its actors share.
    pub engine: Arc<Engine>,
    /// Claims and publishes.
    pub poller: ManualActor<outbox_poller::OutboxPoller>,
    /// Reads entries and POSTs.
    pub dispatcher_state: ManualDispatcher,
    /// Sends the check request and polls the status.
    pub monitor: ManualActor<controller_monitor::ControllerMonitor>,
    /// Applies what waits in Redis.
    pub apply_queue: ApplyQueue,
    buffer_reader: Mutex<BufferReader>,
    /// Takes over the entries of dead replicas.
    pub reaper: ManualActor<pel_reaper::PelReaper>,
    /// Handles what the reaper took from a lane.
    pub dispatcher: Addr<JudgeDispatcher>,
    /// Applies what the reaper took from the results.
    pub applier: Addr<ResultApplier>,
}

impl Process {
    pub(super) async fn start(engine: Arc<Engine>, registry: &Registry) -> Process {
        instances::heartbeat(&engine.pool, engine.instance, "test").await.expect("PostgreSQL is there");
        let shared = || Arc::clone(&engine);
        let arbiter = Arbiter::current();
        let for_publisher = Arc::new(stream_publisher::Resources::of(&engine));
        let publisher = supervise(&arbiter, registry, stream_publisher::supervised().expect("limits fit"), move |_| {
            StreamPublisher::new(for_publisher)
        });
        let for_dispatcher = shared();
        let poll = engine.config.pace.poll;
        let policy = judge_dispatcher::supervised(poll).expect("limits fit");
        let dispatcher = supervise(&arbiter, registry, policy, move |handle| {
            let controller = controller(&for_dispatcher);
            JudgeDispatcher::new(handle, for_dispatcher, controller)
        });
        let for_applier = result_applier::Resources::of(&engine);
        let policy = result_applier::supervised().expect("limits fit");
        let applier = supervise(&arbiter, registry, policy, move |handle| ResultApplier::new(handle, for_applier));
        let poller =
            ManualActor::new(outbox_poller::OutboxPoller::new(outbox_poller::Resources::of(&engine), publisher));
        let dispatcher_state = ManualDispatcher::new(DispatcherState::new(shared(), controller(&engine)));
        let monitor = ManualActor::new(controller_monitor::ControllerMonitor::new(shared(), controller(&engine)));
        let for_reaper = pel_reaper::Resources::of(&engine);
        let reaper = ManualActor::new(pel_reaper::PelReaper::new(for_reaper, dispatcher.clone(), applier.clone()));
        let addresses = &engine.addresses;
        addresses.callback_news.connect(dispatcher_state.address());
        addresses.controller_fault.connect(dispatcher_state.address());
        addresses.post_timed_out.connect(monitor.address());
        addresses.outbox_scanned.connect(poller.address());
        addresses.dispatcher_status.connect(vec![
            monitor.address().clone().recipient(),
            poller.address().clone().recipient(),
            reaper.address().clone().recipient(),
        ]);
        let apply_queue = ApplyQueue::new(result_applier::Resources::of(&engine));
        let buffer_reader = Mutex::new(BufferReader::new(engine.config.pace.batch));
        Process { poller, dispatcher_state, monitor, apply_queue, buffer_reader, reaper, dispatcher, applier, engine }
    }

    pub async fn poller_pass(&self) -> anyhow::Result<Progress> {
        self.poller.lock().await.publish_due().await
    }

    pub async fn applier_pass(&self) -> anyhow::Result<Progress> {
        self.apply_queue.pass(&mut *self.buffer_reader.lock().await).await
    }

    pub async fn reaper_pass(&self) -> anyhow::Result<Progress> {
        self.reaper.lock().await.reap_all().await
    }

    /// Fresh dispatcher state.
    pub fn fresh_dispatcher_state(&self) -> ManualDispatcher {
        self.dispatcher_state.restarted(DispatcherState::new(Arc::clone(&self.engine), controller(&self.engine)))
    }
}

/// Goes before every Redis key of a test's service.
pub fn prefix(database: &TestDatabase) -> String {
    format!("{{{}}}", database.stores.redis_prefix.trim_end_matches(':'))
}

/// The configuration that these variables make.
pub fn config(variables: &[(String, String)]) -> Config {
    let get =
        |name: &str| variables.iter().rev().find(|(variable, _)| variable == name).map(|(_, value)| value.clone());
    Config::read(&get).unwrap_or_else(|problems| panic!("{problems:?}"))
}

pub fn controller(engine: &Arc<Engine>) -> Controller {
    static TLS: LazyLock<Arc<ClientConfig>> = LazyLock::new(|| {
        Arc::new(judge_relay_base::tls::client_config(None).expect("the system's authorities can be read"))
    });
    Controller::new(Arc::clone(&engine.config), Arc::clone(&TLS))
}

/// Dispatcher state with its own engine.
pub fn dispatcher_state(config: Config) -> DispatcherState {
    let engine = engine(&Arc::new(config));
    DispatcherState::new(Arc::clone(&engine), controller(&engine))
}

/// A timeout that ends a step during an outage. A test names those that it waits for, and they keep their length from
/// production. All others are so long that a busy machine does not reach them.
#[derive(Clone, Copy, PartialEq)]
pub enum Timer {
    PostgresConnect,
    RedisConnect,
    RedisResponse,
    /// After it, a finish is buffered in Redis instead of being applied.
    Apply,
    /// After it, a finish is refused instead of being buffered.
    Buffer,
}

impl Timer {
    /// For a test in which both stores hang.
    pub const ALL: [Timer; 5] =
        [Timer::PostgresConnect, Timer::RedisConnect, Timer::RedisResponse, Timer::Apply, Timer::Buffer];

    /// The number by which its length in production is multiplied.
    pub(super) fn factor(self, short: &[Timer]) -> u32 {
        if short.contains(&self) { 1 } else { 20 }
    }
}

/// Lengthens the store timeouts of a whole service, so that a busy machine causes no 503.
pub const GENEROUS_TIMEOUTS: (&str, &str) = ("JUDGE_RELAY_STORE_TIMEOUT_FACTOR", "10");
/// For a test that waits for a whole service's timeouts.
pub const PRODUCTION_TIMEOUTS: (&str, &str) = (GENEROUS_TIMEOUTS.0, "1");

/// An engine of its own over the stores of this configuration.
pub fn engine(config: &Arc<Config>) -> Arc<Engine> {
    engine_with(config, &[])
}

pub(super) fn engine_with(config: &Arc<Config>, short: &[Timer]) -> Arc<Engine> {
    let options = PoolOptions {
        application_name: "judge-relay engine",
        size: 8,
        connect_limit: Duration::from_millis(1_500) * Timer::PostgresConnect.factor(short),
        statement_limit: Duration::from_secs(10),
    };
    let streams = StreamOptions {
        prefix: config.redis_prefix.clone(),
        size: 8,
        connect_limit: Duration::from_secs(1) * Timer::RedisConnect.factor(short),
        response_limit: Duration::from_secs(2) * Timer::RedisResponse.factor(short),
    };
    let pool = judge_relay_store::Pool::new(config.database_url.expose(), &options).expect("a pool");
    let streams = Streams::new(config.redis_url.expose(), &streams).expect("a pool");
    Arc::new(Engine::new(Arc::clone(config), pool, streams, Uuid::new_v4()))
}

/// An engine without memory on the same pools: only what dies with a process is new.
pub fn reborn(engine: &Engine, instance: Uuid) -> Arc<Engine> {
    Arc::new(Engine::new(Arc::clone(&engine.config), engine.pool.clone(), engine.streams.clone(), instance))
}

/// An engine that panics once, when it asks for its second connection. In a pass, the first one finds the items.
pub fn panicking_at_first_item(engine: &Engine) -> Arc<Engine> {
    thread_local!(static CONNECTIONS: Cell<usize> = const { Cell::new(0) });
    fn count_connection() -> Arc<str> {
        CONNECTIONS.set(CONNECTIONS.get() + 1);
        assert_ne!(CONNECTIONS.get(), 2, "a bug");
        Arc::default()
    }
    CONNECTIONS.set(0);
    let pool = engine.pool.limited(engine.pool.size(), count_connection);
    Arc::new(Engine::new(Arc::clone(&engine.config), pool, engine.streams.clone(), engine.instance))
}

/// The two actors behind the callback endpoint.
pub(super) fn front(engine: &Arc<Engine>, registry: &Registry) -> Addr<CallbackVerifier> {
    let arbiter = Arbiter::current();
    let for_applier = result_applier::Resources::of(engine);
    let policy = result_applier::supervised().expect("limits fit");
    let applier = supervise(&arbiter, registry, policy, move |handle| ResultApplier::new(handle, for_applier));
    let for_verifier = callback_verifier::Resources::of(engine);
    let policy = callback_verifier::supervised().expect("limits fit");
    supervise(&arbiter, registry, policy, move |handle| CallbackVerifier::new(handle, for_verifier, applier))
}

pub(super) fn serve(listener: TcpListener, config: &Arc<Config>, verifier: Addr<CallbackVerifier>) -> ServerHandle {
    let check = web::Data::new(CallbackCheck::new(config, verifier));
    let server = HttpServer::new(move || {
        let check = check.clone();
        App::new().configure(|service| callback_endpoint::configure(service, check))
    });
    let server = server.workers(1).disable_signals().listen(listener).expect("it listens").run();
    let handle = server.handle();
    #[expect(clippy::disallowed_methods, reason = "the server of one test; its failure fails the test's callbacks")]
    actix_rt::spawn(async { drop(server.await) });
    handle
}
