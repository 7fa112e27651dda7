//! The HTTP API under `/v1`, plus the health checks and metrics. See this crate's README.md.

pub mod admin;
pub mod auth;
mod body;
mod call;
mod cutover;
pub mod error;
mod feed;
mod forbidden;
mod idempotency;
mod in_flight;
mod languages;
mod last_notices;
pub mod limits;
pub mod listing;
mod live_status;
mod monitoring;
mod openapi;
mod openapi_clients;
mod openapi_events;
mod openapi_routes;
mod own_events;
pub mod paging;
mod pools;
mod problem_files;
mod problems;
pub mod query;
pub mod reads;
mod refusals;
pub mod report;
pub mod results;
pub mod routes;
mod runs;
mod shared;
mod shared_tables;
mod signature;
mod spooled_body;
mod submissions;
mod tokens;
mod waits;

use std::fmt;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use actix_rt::ArbiterHandle;
pub use auth::{Caller, Permission};
pub use error::{ApiError, PROBLEM_JSON, ProblemDetails};
use judge_relay_config::AccessConfig;
use judge_relay_operations::Session;
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_store::{Pool, StoreError, StoreResult};
use judge_relay_stream::Streams;
use judge_relay_supervision::{PolicyError, Registry};
pub use limits::connections::{Connections, limit_anonymous};
pub use limits::open_files::OpenFiles;
use limits::read_queue::ReadQueue;
pub use openapi::{CALLBACK_PATHS, document};
use pools::ApiPools;
pub use routes::{Endpoint, configure, configure_probes, endpoints};
pub use shared::actor::ActorLoops;
pub use shared::intake::{Intake, Written};
use shared::shared_reader::SharedReads;
pub use waits::EventOptions;

/// The longest wait for one call of the store. Shared work may also wait this long in its queue.
pub const STORE_LIMIT: Duration = Duration::from_millis(1_800);

/// The dependencies and settings of the API.
pub struct ApiOptions {
    /// The HTTP server's connections, separate from those of the actors.
    pub pool: Pool,
    /// For stream reports; the connections are separate from those of the actors.
    pub streams: Streams,
    /// The actors, for health and status.
    pub registry: Registry,
    /// An actor of the API that makes no progress for this long is restarted.
    pub hang_after: Duration,
    /// SHA-256 of the environment's administrator token, and of the one that it replaces.
    pub admin_token_hashes: Vec<[u8; 32]>,
    /// The tenant that this token acts for unless it names another.
    pub admin_tenant: String,
    /// The global cap on jobs at the judge, if one is configured.
    pub in_flight_cap: Option<usize>,
    /// Called after new submissions were committed.
    pub wake: Arc<dyn Fn() + Send + Sync>,
    /// Whether submissions queue up for judging.
    pub has_backlog: Arc<std::sync::atomic::AtomicBool>,
    /// Where accepted and refused submissions are reported.
    pub health: Arc<judge_relay_operations::delivery::health::Health>,
    /// The text of `/metrics`.
    pub metrics: Arc<dyn Fn() -> String + Send + Sync>,
    /// How large bodies may be.
    pub body_limits: BodyLimits,
    /// Timeout of one store call; [`STORE_LIMIT`] in production.
    pub store_limit: Duration,
    /// Send the dashboard's session over TLS only, whatever the request looks like.
    pub secure_cookies: bool,
    /// What one caller can use.
    pub access: AccessConfig,
    /// The feed and the live status.
    pub events: EventOptions,
}

/// The largest bodies, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BodyLimits {
    /// For everything except batches.
    pub single: usize,
    /// Of a batch.
    pub batch: usize,
}

impl Default for BodyLimits {
    fn default() -> Self {
        // The largest request fits even if every character of it is written as an escape.
        BodyLimits { single: 1024 * 1024, batch: 8 * 1024 * 1024 }
    }
}

/// What every handler works with. One per process, shared by the HTTP workers.
pub struct Api {
    /// For every request that has no other pool.
    pub pool: Pool,
    /// See [`ApiPools`] for this pool and the next two.
    verdict_pool: Pool,
    download_pool: Pool,
    lookup_pool: Pool,
    /// The queue for tables of results.
    result_tables: ReadQueue,
    shared_tables: shared_tables::SharedTables,
    /// The queue for searches, counts, and the pages of exported lists.
    pub searches: ReadQueue,
    pub streams: Streams,
    pub registry: Registry,
    admin_token_hashes: Vec<[u8; 32]>,
    admin_tenant: String,
    pub in_flight_cap: Option<usize>,
    wake: Arc<dyn Fn() + Send + Sync>,
    metrics: Arc<dyn Fn() -> String + Send + Sync>,
    body_limits: BodyLimits,
    pub store_limit: Duration,
    pub secure_cookies: bool,
    pub access: AccessConfig,
    bodies: Arc<limits::bodies::Budget>,
    uploads: limits::uploads::Slots,
    gradings: limits::uploads::Slots,
    pub live_pages: limits::live::LivePageSlots,
    tokens: auth::TokenCache,
    shared_reads: SharedReads,
    intake: Intake,
    refusals: refusals::RefusalLog,
    pub health: Arc<judge_relay_operations::delivery::health::Health>,
    excerpts: report::Cache,
    last_notices: last_notices::LastNotices,
    events: EventOptions,
    waits: waits::Waits,
    in_flight: in_flight::InFlight,
}

impl fmt::Debug for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Api").field("body_limits", &self.body_limits).finish_non_exhaustive()
    }
}

impl Api {
    /// Creates the API, which connects on first use. Its actors run on `thread` until that ends.
    pub fn new(options: ApiOptions, thread: &ArbiterHandle) -> Result<Api, PolicyError> {
        let connections = options.pool.size();
        let pools = ApiPools::new(&options.pool);
        let mut intake = Intake::actor();
        let mut reader = SharedReads::actor();
        let api = Api {
            health: options.health,
            shared_reads: SharedReads::new(&pools, options.store_limit, &mut intake, &mut reader),
            intake: Intake::new(pools.intake, options.has_backlog, options.store_limit, &mut intake),
            refusals: refusals::RefusalLog::new(&mut intake),
            pool: pools.others,
            verdict_pool: pools.verdicts,
            download_pool: pools.downloads,
            lookup_pool: pools.lookups,
            result_tables: ReadQueue::for_reports(connections),
            shared_tables: shared_tables::SharedTables::default(),
            searches: ReadQueue::for_reports(connections),
            streams: options.streams,
            registry: options.registry,
            admin_token_hashes: options.admin_token_hashes,
            admin_tenant: options.admin_tenant,
            in_flight_cap: options.in_flight_cap,
            wake: options.wake,
            metrics: options.metrics,
            body_limits: options.body_limits,
            store_limit: options.store_limit,
            secure_cookies: options.secure_cookies,
            bodies: Arc::new(limits::bodies::Budget::new(options.access.body_bytes)),
            uploads: limits::uploads::Slots::for_uploads(),
            gradings: limits::uploads::Slots::for_gradings(),
            live_pages: limits::live::LivePageSlots::new(options.access.live_pages_per_token),
            access: options.access,
            tokens: auth::TokenCache::default(),
            excerpts: report::Cache::default(),
            last_notices: last_notices::LastNotices::default(),
            events: options.events,
            waits: waits::Waits::new(connections),
            in_flight: in_flight::InFlight::default(),
        };
        intake.start(thread, &api.registry, options.hang_after)?;
        reader.start(thread, &api.registry, options.hang_after)?;
        Ok(api)
    }

    /// Lets the waits of an accepted connection end when its client leaves; for `HttpServer::on_connect`.
    pub fn watch(&self, stream: &dyn std::any::Any, data: &mut actix_web::dev::Extensions) {
        self.waits.departures.watch(stream, data);
    }

    /// Returns when no request is being handled.
    pub async fn idle(&self) {
        self.in_flight.none().await;
    }

    /// For the operations of this caller.
    pub fn session<'a>(&'a self, caller: &'a Caller) -> Session<'a> {
        Session { pool: &self.pool, tenant: &caller.tenant, by: &caller.name, store_limit: self.store_limit }
    }

    /// Runs a store call with the timeout.
    pub async fn store<T>(&self, call: impl Future<Output = StoreResult<T>>) -> Result<T, ApiError> {
        Ok(self.within_limit(call).await?)
    }

    async fn within_limit<T>(&self, call: impl Future<Output = StoreResult<T>>) -> StoreResult<T> {
        within(self.store_limit, call).await
    }

    /// The names of the lanes: at most a second old, or ten while PostgreSQL is slow.
    pub async fn lane_names(&self) -> Result<Arc<[String]>, ApiError> {
        Ok(self.shared_reads.lanes().await?)
    }

    /// The languages that the judger offers, as recent as the lanes.
    pub async fn language_names(&self) -> Result<Arc<LanguageNames>, ApiError> {
        Ok(self.shared_reads.languages().await?)
    }
}

async fn within<T>(limit: Duration, call: impl Future<Output = StoreResult<T>>) -> StoreResult<T> {
    tokio::time::timeout(limit, call).await.map_err(|_| StoreError::no_answer(limit))?
}
