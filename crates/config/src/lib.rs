//! The service's configuration, which comes from environment variables. See this crate's README.md.

mod access;
mod events;
mod keep;
mod read;
mod stores;
pub mod up;
mod values;
mod variables;
mod webhooks;

use std::path::PathBuf;
use std::time::Duration;

pub use access::{AccessConfig, host_of};
pub use events::{EventsConfig, events_config};
use judge_relay_base::telemetry::logging;
use judge_relay_protocol::callback_url::CallbackKeys;
use judge_relay_protocol::deadline::DeadlinePolicy;
use judge_relay_protocol::flow::Bounds;
use judge_relay_protocol::heng::request::callback_host_problem;
use judge_relay_protocol::heng::signing::{Credentials, path_of};
use judge_relay_protocol::retry::Backoff;
use judge_relay_protocol::submission::Budget;
use judge_relay_store::upkeep::retention::Keep;
pub use read::Environment;
use read::Reader;
pub use stores::{DATABASE_URL, REDIS_URL};
pub use values::{TOKEN_VARIABLE, URL_VARIABLE, closest_variable, unknown_variable};
pub use variables::{VARIABLE_GROUPS, Variable, VariableGroup, known_variables};
pub use webhooks::{WebhookConfig, webhook_addresses};

/// The exit code of an invalid configuration (`EX_USAGE` of sysexits).
pub const EXIT_CONFIGURATION: i32 = 64;

/// A validated configuration.
#[derive(Debug)]
pub struct Config {
    /// Where the HTTP server listens, `host:port`.
    pub listen: String,
    /// Where a second server serves only the health checks and the metrics.
    pub probe_listen: Option<String>,
    /// PostgreSQL.
    pub database_url: Secret,
    /// Maximum number of this process's connections to PostgreSQL.
    pub database_connections: u32,
    /// Redis.
    pub redis_url: Secret,
    /// The prefix of every Redis key.
    pub redis_prefix: String,
    pub controller: ControllerConfig,
    /// The callback endpoint.
    pub callbacks: CallbackConfig,
    /// SHA-256 of the first admin token, from the environment.
    pub admin_token_hashes: Vec<[u8; 32]>,
    /// The tenant of the first admin token.
    pub admin_tenant: String,
    /// Send the dashboard's session over TLS only, whatever the request looks like.
    pub secure_cookies: bool,
    /// Limits of the HTTP server.
    pub access: AccessConfig,
    /// How work is paced.
    pub pace: Pace,
    /// How webhooks are sent.
    pub webhooks: WebhookConfig,
    /// Retention periods.
    pub keep: Keep,
    /// The size limit of the stream of own events; 0 turns the stream off.
    pub own_stream_bytes: u64,
    /// Where expired history is archived, if at all.
    pub archive_directory: Option<PathBuf>,
    /// The size of PostgreSQL's disk; 0: unknown.
    pub database_disk_bytes: i64,
    /// A path on that disk, if this machine has it.
    pub database_disk_path: Option<PathBuf>,
    /// The event log and its readers.
    pub events: EventsConfig,
    /// HTTP worker threads.
    pub http_workers: usize,
    /// PostgreSQL makes commits durable without `fsync`.
    pub accepts_fsync_off: bool,
    /// Apply pending migrations at start.
    pub migrate_at_start: bool,
    /// Milliseconds added to the process's clock; 0 except in tests.
    pub clock_offset_ms: i64,
    /// Multiplies the timeouts for PostgreSQL and Redis; 1 except in tests.
    pub store_timeout_factor: u32,
    /// An actor that makes no progress for this long is restarted.
    pub hang_after: Duration,
    /// May actors be made to fail on purpose?
    pub drills: bool,
}

/// How the judge is reached.
#[derive(Debug)]
pub struct ControllerConfig {
    /// Its address with the prefix, without a trailing slash.
    pub base_url: String,
    /// Each `host:port` to connect to instead of the host of `base_url`.
    pub addresses: Vec<String>,
    /// Access key and secret key.
    pub credentials: Credentials,
    /// A second key, of role `observer`.
    pub observer: Option<Credentials>,
    /// The prefix of paths as the judge sees it, without a trailing slash.
    pub signed_prefix: String,
    /// Certificate authorities beside the system's.
    pub ca_file: Option<PathBuf>,
    /// Longest wait for the answer to a POST.
    pub timeout: Duration,
    /// Maximum number of concurrent POSTs.
    pub concurrency: usize,
}

/// Settings of the callback endpoint.
#[derive(Debug)]
pub struct CallbackConfig {
    /// Our address as the judge reaches it, without a trailing slash.
    pub base_url: String,
    /// The first signs, all verify.
    pub keys: CallbackKeys,
    /// Callbacks being read or applied at once.
    pub concurrency: usize,
    /// Bytes of bodies being held at once.
    pub bytes_max: usize,
    /// Maximum number of finishes buffered in Redis while PostgreSQL is unavailable.
    pub buffered_max: usize,
    /// A finish that is not applied within this time is buffered in Redis.
    pub apply_limit: Duration,
    /// The timeout for buffering a finish. After it, the judge has to retry.
    pub buffer_limit: Duration,
}

/// How work is paced and limited.
#[derive(Clone, Debug)]
pub struct Pace {
    /// Rows per claim, script call and transaction.
    pub batch: usize,
    /// How long a claim lasts.
    pub lease: Duration,
    /// A batch older than lease minus this is not sent any more.
    pub lease_margin: Duration,
    /// How long a deduplication key of the streams lives.
    pub dedup_ttl: Duration,
    /// Longest interval between polls of the outbox.
    pub poll: Duration,
    /// Limits on the jobs at the judge, across all replicas.
    pub in_flight: Bounds,
    /// A job is lost this long after a later one has started.
    pub lost_after: Duration,
    /// The retry budget of a generation.
    pub budget: Budget,
    /// Maximum number of deliveries of a stream entry.
    pub deliveries_max: usize,
    /// Wait before the attempt after a system error.
    pub retry: Backoff,
    /// Workers are blamed only for system errors of at least this many submissions.
    pub streak_max: usize,
    /// How long an attempt may be silent.
    pub deadlines: DeadlinePolicy,
    /// How long events stay in the `events` stream.
    pub events_age: Duration,
    /// After data loss in Redis, events up to this age are sent again. Shorter than `events_age`.
    pub events_resend: Duration,
    /// Longest time between SIGTERM and the end.
    pub drain: Duration,
}

/// A text that is never printed.
#[derive(Clone)]
pub struct Secret(String);

impl Secret {
    /// Wraps a secret.
    pub fn new(text: impl Into<String>) -> Secret {
        Secret(text.into())
    }

    /// Returns the secret's value.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(secret)")
    }
}

const DAY_MS: i64 = 86_400_000;

impl Config {
    /// Reads and checks the configuration. Errors: every problem, each a sentence that names its variable.
    pub fn read(environment: &dyn Environment) -> Result<Config, Vec<String>> {
        let mut reader = Reader::new(environment);
        let controller = read_controller(&mut reader);
        let callbacks = read_callbacks(&mut reader);
        let pace = read_pace(&mut reader);
        let keep = keep::read(&mut reader, &pace);
        let admin_tokens = reader.text("JUDGE_RELAY_ADMIN_TOKEN");
        let admin_tokens: Vec<&str> = admin_tokens.split(',').map(str::trim).filter(|one| !one.is_empty()).collect();
        if admin_tokens.iter().any(|token| token.len() < 32) {
            reader.problem("JUDGE_RELAY_ADMIN_TOKEN", "must be 32 characters or more (32 random bytes in hex)");
        }
        if let Err(problem) = logging::is_json(&reader.text(logging::FORMAT_VARIABLE)) {
            reader.problem(logging::FORMAT_VARIABLE, &problem);
        }
        let config = Config {
            listen: reader.text("JUDGE_RELAY_LISTEN"),
            probe_listen: Some(reader.text("JUDGE_RELAY_PROBE_LISTEN")).filter(|address| !address.is_empty()),
            database_url: Secret(DATABASE_URL.read(&mut reader)),
            database_connections: reader.number("JUDGE_RELAY_DATABASE_CONNECTIONS", crate::CONNECTIONS_MIN, 1_000),
            redis_url: Secret(REDIS_URL.read(&mut reader)),
            redis_prefix: reader.text("JUDGE_RELAY_REDIS_PREFIX"),
            admin_token_hashes: admin_tokens.iter().map(|token| judge_relay_protocol::token::hash_of(token)).collect(),
            admin_tenant: reader.text("JUDGE_RELAY_ADMIN_TENANT"),
            secure_cookies: reader.boolean("JUDGE_RELAY_SECURE_COOKIES"),
            access: access::read(&mut reader),
            events: events::read(&mut reader),
            http_workers: reader.number("JUDGE_RELAY_HTTP_WORKERS", 1, 64),
            webhooks: webhooks::read(&mut reader),
            accepts_fsync_off: reader.boolean("JUDGE_RELAY_ACCEPT_FSYNC_OFF"),
            migrate_at_start: reader.boolean("JUDGE_RELAY_MIGRATE"),
            clock_offset_ms: reader.number("JUDGE_RELAY_CLOCK_OFFSET_MS", -DAY_MS, DAY_MS),
            store_timeout_factor: reader.number("JUDGE_RELAY_STORE_TIMEOUT_FACTOR", 1, 20),
            hang_after: reader.duration("JUDGE_RELAY_HANG_AFTER_MS", 1_000, 600_000),
            drills: reader.boolean("JUDGE_RELAY_DRILLS"),
            own_stream_bytes: reader.number("JUDGE_RELAY_OWN_STREAM_BYTES", 0, u64::MAX),
            archive_directory: Some(reader.text("JUDGE_RELAY_ARCHIVE_DIRECTORY"))
                .filter(|path| !path.is_empty())
                .map(PathBuf::from),
            database_disk_bytes: reader.number("JUDGE_RELAY_DATABASE_DISK_BYTES", 0, i64::MAX),
            database_disk_path: Some(reader.text("JUDGE_RELAY_DATABASE_DISK_PATH"))
                .filter(|path| !path.is_empty())
                .map(PathBuf::from),
            controller: match controller {
                Some(controller) => controller,
                None => return Err(reader.problems_or("HENG_AK and HENG_SK must be set")),
            },
            callbacks: match callbacks {
                Some(callbacks) => callbacks,
                None => return Err(reader.problems_or("JUDGE_RELAY_CALLBACK_KEYS must be set")),
            },
            pace,
            keep,
        };
        let problems = reader.problems();
        if problems.is_empty() { Ok(config) } else { Err(problems) }
    }
}

fn read_controller(reader: &mut Reader<'_>) -> Option<ControllerConfig> {
    let base_url = reader.url("HENG_BASE_URL", &["http", "https"]);
    let addresses = reader.authorities("HENG_ADDRESSES");
    let access_key = reader.text("HENG_AK");
    let secret_key = reader.text("HENG_SK");
    let ca_file = reader.text("HENG_CA_FILE");
    if !ca_file.is_empty()
        && let Err(error) = judge_relay_base::tls::client_config(Some(ca_file.as_ref()))
    {
        reader.problem("HENG_CA_FILE", &format!("cannot be used: {error:#}"));
    }
    let timeout = reader.duration("JUDGE_RELAY_CONTROLLER_TIMEOUT_MS", 100, 60_000);
    let concurrency = reader.number("JUDGE_RELAY_CONTROLLER_CONCURRENCY", 1, 1024);
    let (observer_key, observer_secret) = (reader.text("HENG_OBSERVER_AK"), reader.text("HENG_OBSERVER_SK"));
    if observer_key.is_empty() != observer_secret.is_empty() {
        reader.problem("HENG_OBSERVER_AK", "and HENG_OBSERVER_SK must both be set, or neither");
    }
    let prefix = reader.text("HENG_SIGNED_PREFIX");
    if !prefix.is_empty()
        && (!prefix.starts_with('/') || prefix.contains(|c: char| !c.is_ascii_graphic() || "?#".contains(c)))
    {
        reader.problem("HENG_SIGNED_PREFIX", "must be a path without spaces or query, such as /c/v1, or / for none");
    }
    let prefix = if prefix.is_empty() { path_of(&base_url) } else { &prefix };
    if access_key.is_empty() || secret_key.is_empty() {
        return None;
    }
    Some(ControllerConfig {
        base_url: base_url.trim_end_matches('/').to_owned(),
        addresses,
        credentials: Credentials::new(access_key, &secret_key),
        observer: (!observer_key.is_empty()).then(|| Credentials::new(observer_key, &observer_secret)),
        signed_prefix: prefix.trim_end_matches('/').to_owned(),
        ca_file: (!ca_file.is_empty()).then(|| PathBuf::from(ca_file)),
        timeout,
        concurrency,
    })
}

fn read_callbacks(reader: &mut Reader<'_>) -> Option<CallbackConfig> {
    let base_url = reader.url("BASE_URL", &["http", "https"]).trim_end_matches('/').to_owned();
    if !base_url.is_empty()
        && let Some(problem) = callback_host_problem(&base_url)
    {
        reader.problem("BASE_URL", &problem);
    }
    let text = reader.text("JUDGE_RELAY_CALLBACK_KEYS");
    let keys = if text.is_empty() { None } else { Some(CallbackKeys::parse(&text)) };
    let concurrency = reader.number("JUDGE_RELAY_CALLBACK_CONCURRENCY", 1, 10_000);
    // One body of the largest size must always fit.
    let bytes_max = reader.number("JUDGE_RELAY_CALLBACK_BYTES", 16 * 1024 * 1024, 4 * 1024 * 1024 * 1024);
    let buffered_max = reader.number("JUDGE_RELAY_SPILL_MAX", 1, 10_000_000);
    match keys? {
        Ok(keys) => Some(CallbackConfig {
            base_url,
            keys,
            concurrency,
            bytes_max,
            buffered_max,
            apply_limit: Duration::from_secs(1),
            buffer_limit: Duration::from_millis(700),
        }),
        Err(problems) => {
            for problem in problems {
                reader.problem("JUDGE_RELAY_CALLBACK_KEYS", &problem);
            }
            None
        }
    }
}

fn read_pace(reader: &mut Reader<'_>) -> Pace {
    let events_age = reader.duration("JUDGE_RELAY_EVENTS_AGE_MS", 60_000, 31_536_000_000);
    let events_resend = reader.duration("JUDGE_RELAY_EVENTS_RESEND_MS", 1_000, 604_800_000);
    let floor = reader.duration("JUDGE_RELAY_DEADLINE_FLOOR_MS", 1_000, 86_400_000);
    let pace = Pace {
        batch: reader.number("JUDGE_RELAY_BATCH", 1, 500),
        lease: reader.duration("JUDGE_RELAY_LEASE_MS", 2_000, 300_000),
        lease_margin: Duration::from_secs(1),
        dedup_ttl: reader.duration("JUDGE_RELAY_DEDUP_TTL_MS", 10_000, 86_400_000),
        poll: reader.duration("JUDGE_RELAY_POLL_MS", 10, 60_000),
        in_flight: Bounds {
            limit_min: reader.number("JUDGE_RELAY_RESERVE_MIN", 1, 100_000),
            cap: reader.optional_number("JUDGE_RELAY_IN_FLIGHT_CAP", 1, 100_000),
        },
        lost_after: reader.duration("JUDGE_RELAY_LOST_AFTER_MS", 500, 86_400_000).min(floor),
        budget: Budget {
            attempts_max: reader.number("JUDGE_RELAY_ATTEMPTS_MAX", 1, 100),
            rescues_max: reader.number("JUDGE_RELAY_RESCUES_MAX", 1, 100),
        },
        deliveries_max: reader.number("JUDGE_RELAY_DELIVERIES_MAX", 1, 1_000),
        retry: Backoff {
            base: reader.duration("JUDGE_RELAY_RETRY_BASE_MS", 1, 3_600_000),
            max: reader.duration("JUDGE_RELAY_RETRY_MAX_MS", 1, 86_000_000),
        },
        streak_max: reader.number("JUDGE_RELAY_STREAK_MAX", 2, 1_000),
        deadlines: DeadlinePolicy {
            factor: reader.factor("JUDGE_RELAY_DEADLINE_FACTOR", 1.0, 100.0),
            queue_allowance: reader.duration("JUDGE_RELAY_DEADLINE_QUEUE_MS", 0, 86_400_000),
            floor,
            ceiling: reader.duration("JUDGE_RELAY_DEADLINE_CEILING_MS", 1_000, 604_800_000),
        },
        events_age,
        // Events trimmed by age must not be mistaken for lost ones.
        events_resend: events_resend.min(events_age / 10 * 9),
        drain: reader.duration("JUDGE_RELAY_DRAIN_MS", 1_000, 600_000),
    };
    if pace.dedup_ttl <= pace.lease {
        reader.problem(
            "JUDGE_RELAY_DEDUP_TTL_MS",
            "must be longer than JUDGE_RELAY_LEASE_MS: a batch that is published again after its lease must still be recognised",
        );
    }
    if pace.retry.base > pace.retry.max {
        reader.problem("JUDGE_RELAY_RETRY_MAX_MS", "must not be shorter than JUDGE_RELAY_RETRY_BASE_MS");
    }
    if pace.deadlines.floor > pace.deadlines.ceiling {
        reader.problem("JUDGE_RELAY_DEADLINE_CEILING_MS", "must not be shorter than JUDGE_RELAY_DEADLINE_FLOOR_MS");
    }
    pace
}

/// The fewest connections of a replica: one for each kind of work, one for the heartbeat, and one to probe a server that seems silent.
pub const CONNECTIONS_MIN: u32 = 7;
