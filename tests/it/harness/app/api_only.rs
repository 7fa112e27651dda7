//! The routes and the pages on a real server, with only the API's own actors, and without a judge.

use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use actix_web::dev::ServerHandle;
use actix_web::{App, HttpServer, web};
use judge_relay_api::{Api, ApiOptions, BodyLimits, EventOptions, configure};
use judge_relay_protocol::callback_url::CallbackKeys;
use judge_relay_protocol::token::hash_of;
use judge_relay_store::Pool;
use judge_relay_store::db::pool::PoolOptions;
use judge_relay_stream::{StreamOptions, Streams};
use judge_relay_supervision::Registry;

use super::judge::Judge;
use super::{Builder, TestApp, value_of};

/// The environment's administrator token, of the tenant `judge`.
pub const ADMIN: &str = "environment-secret-token";
/// The one that it replaces.
pub const OLD_ADMIN: &str = "environment-secret-token-of-before";

/// Long enough for a loaded machine; nothing is measured with it.
const STORE_LIMIT: Duration = Duration::from_secs(60);

/// The server stops when this is dropped.
pub struct ApiOnly {
    /// The pool of the routes.
    pub pool: Pool,
    /// Where the routes look for actors.
    pub registry: Registry,
    wakes: Arc<AtomicUsize>,
    server: ServerHandle,
}

impl Builder {
    /// Of the variables, only the stores' URLs have an effect; `change` sets the rest.
    pub async fn api_only(mut self, change: impl FnOnce(&mut ApiOptions)) -> TestApp<ApiOnly> {
        let database = self.take_database().await;
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let app = self.assemble(database, Judge::Absent, listener.local_addr().expect("an address").port(), &[]);
        let limits =
            PoolOptions { application_name: "test", size: 4, connect_limit: STORE_LIMIT, statement_limit: STORE_LIMIT };
        let pool = Pool::new(value_of(&app.variables, "DATABASE_URL"), &limits).expect("a pool");
        let prefix = app.database.stores.redis_prefix.clone();
        let wakes = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&wakes);
        let mut options = ApiOptions {
            streams: streams(value_of(&app.variables, "REDIS_URL"), prefix, STORE_LIMIT),
            wake: Arc::new(move || {
                counted.fetch_add(1, Ordering::SeqCst);
            }),
            body_limits: BodyLimits { single: 200 * 1024, batch: 300 * 1024 },
            ..api_options(&pool, STORE_LIMIT)
        };
        change(&mut options);
        let registry = options.registry.clone();
        let server = serve(listener, options);
        app.with(ApiOnly { pool, registry, wakes, server })
    }
}

impl ApiOnly {
    /// How often the relay was woken.
    pub fn wakes(&self) -> usize {
        self.wakes.load(Ordering::SeqCst)
    }
}

impl Drop for ApiOnly {
    fn drop(&mut self) {
        // The command is sent at once; the future would only wait for its end.
        drop(self.server.stop(false));
    }
}

/// The options of an API over this pool, without actors and without Redis.
pub fn api_options(pool: &Pool, store_limit: Duration) -> ApiOptions {
    let keys = CallbackKeys::parse(crate::events::feed::KEYS).expect("keys");
    ApiOptions {
        pool: pool.clone(),
        // Port 1 is never served.
        streams: streams("redis://127.0.0.1:1", "none".to_owned(), store_limit),
        registry: Registry::new(|_, _| {}),
        hang_after: STORE_LIMIT,
        admin_token_hashes: vec![hash_of(ADMIN), hash_of(OLD_ADMIN)],
        admin_tenant: "judge".to_owned(),
        in_flight_cap: None,
        has_backlog: Arc::default(),
        wake: Arc::new(|| {}),
        health: Default::default(),
        metrics: Arc::new(|| "judge_relay_up 1\n".to_owned()),
        body_limits: BodyLimits::default(),
        store_limit,
        secure_cookies: false,
        access: Default::default(),
        events: EventOptions { config: Default::default(), keys, logged: Arc::default() },
    }
}

fn streams(url: &str, prefix: String, limit: Duration) -> Streams {
    Streams::new(url, &StreamOptions { prefix, size: 2, connect_limit: limit, response_limit: limit }).expect("a pool")
}

/// Serves on a thread of its own until it is stopped.
fn serve(listener: TcpListener, options: ApiOptions) -> ServerHandle {
    let (sender, receiver) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        actix_web::rt::System::new().block_on(async move {
            let api = web::Data::new(Api::new(options, &actix::Arbiter::current()).expect("an API"));
            api.registry.until(|registry| registry.snapshot().iter().all(|actor| actor.turns > 0)).await;
            let panels = web::Data::new(judge_relay_dashboard::Panels::default());
            let app = move || {
                App::new()
                    .configure(|config| judge_relay_dashboard::configure(config, panels.clone()))
                    .configure(|config| configure(config, api.clone()))
            };
            let server = HttpServer::new(app).workers(1).disable_signals().listen(listener).expect("it listens").run();
            sender.send(server.handle()).expect("the test waits");
            server.await.expect("it serves");
        });
    });
    receiver.recv().expect("the server starts")
}
