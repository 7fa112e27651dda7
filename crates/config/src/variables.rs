//! Every variable that `serve` reads, with its default and its meaning.

use judge_relay_base::telemetry::logging;

use super::keep;

/// One variable, for `--help` and docs/reference/configuration.md.
#[derive(Clone, Copy, Debug)]
pub struct Variable {
    pub name: &'static str,
    /// Its value when unset; none: it must be set.
    pub default: Option<&'static str>,
    /// What it is for.
    pub meaning: &'static str,
}

const fn required(name: &'static str, meaning: &'static str) -> Variable {
    Variable { name, default: None, meaning }
}

const fn optional(name: &'static str, default: &'static str, meaning: &'static str) -> Variable {
    Variable { name, default: Some(default), meaning }
}

/// The variables of one subject.
pub struct VariableGroup {
    /// Its heading in `--help` and in the manual.
    pub subject: &'static str,
    pub variables: &'static [Variable],
}

pub const VARIABLE_GROUPS: &[VariableGroup] = &[
    VariableGroup { subject: "Required", variables: REQUIRED },
    VariableGroup { subject: "HTTP server", variables: HTTP_SERVER },
    VariableGroup { subject: "Judge", variables: JUDGE },
    VariableGroup { subject: "PostgreSQL and Redis", variables: STORES },
    VariableGroup { subject: "Webhooks", variables: WEBHOOKS },
    VariableGroup { subject: "Process", variables: PROCESS },
    VariableGroup { subject: "Retention", variables: RETENTION },
];

/// The variables of all groups.
pub fn known_variables() -> impl Iterator<Item = &'static Variable> {
    VARIABLE_GROUPS.iter().flat_map(|group| group.variables)
}

const REQUIRED: &[Variable] = &[
    required(
        "DATABASE_URL",
        "PostgreSQL: postgres://user:password@host/database; takes several hosts, sslmode and sslrootcert",
    ),
    required(
        "REDIS_URL",
        "Redis: redis://host:6379/0, rediss:// for verified TLS; with Sentinels redis+sentinel://host:26379,host:26379/name/0",
    ),
    required("HENG_BASE_URL", "the judger or heng-controller, with its prefix: http://controller.judge.svc:8080/c/v1"),
    required(
        "HENG_AK",
        "access key at the judge: the judger's own HENG_AK, or a key of heng-controller with the role user",
    ),
    required("HENG_SK", "secret key of that access key"),
    required(
        "BASE_URL",
        "the URL at which the judge reaches this service; its host is an IP address or a name with a dot",
    ),
    required(
        "JUDGE_RELAY_CALLBACK_KEYS",
        "keys for callback URLs, as id:secret,id:secret; the first signs, all verify; secrets of 32 bytes or more",
    ),
];

const HTTP_SERVER: &[Variable] = &[
    optional(
        "JUDGE_RELAY_ADMIN_TOKEN",
        "",
        "the environment's administrator token, 32 characters or more; during a rotation two, as new,old",
    ),
    optional("JUDGE_RELAY_ADMIN_TENANT", "default", "the tenant of that token"),
    optional(
        "JUDGE_RELAY_SECURE_COOKIES",
        "false",
        "mark the dashboard's cookie Secure even without X-Forwarded-Proto: https",
    ),
    optional(
        "JUDGE_RELAY_DASHBOARD_HOSTS",
        "",
        "host names under which browsers open the dashboard, comma-separated; needed if a proxy changes the Host header",
    ),
    optional(
        "JUDGE_RELAY_LIVE_PAGES_PER_TOKEN",
        "32",
        "dashboard pages with live updates for each token; further pages poll",
    ),
    optional(
        "JUDGE_RELAY_BODY_BYTES",
        "33554432",
        "bytes of API request bodies in progress at once; one tenant gets at most half",
    ),
    optional("JUDGE_RELAY_BODY_TIMEOUT_MS", "30000", "longest wait for the body of an API request"),
    optional(
        "JUDGE_RELAY_UPLOAD_BYTES",
        "268435456",
        "largest zip of an uploaded problem; unpacked it may have four times as much",
    ),
    optional(
        "JUDGE_RELAY_ANONYMOUS_CONNECTIONS",
        "256",
        "connections that have not authenticated after one second; beyond it the oldest is closed",
    ),
    optional(
        "JUDGE_RELAY_ANONYMOUS_TIMEOUT_MS",
        "10000",
        "longest wait for the headers of a new connection, and for a body without a token",
    ),
    optional("JUDGE_RELAY_WAITS_MAX", "10000", "open long polls and live status streams; one tenant gets at most half"),
    optional(
        "JUDGE_RELAY_EVENT_DETAILS_BYTES",
        "20000",
        "largest cases and compiler message that an event includes; larger ones become a link",
    ),
    optional("JUDGE_RELAY_LISTEN", "0.0.0.0:8080", "address of the HTTP server; [::]:8080 takes IPv6 and IPv4"),
    optional(
        "JUDGE_RELAY_PROBE_LISTEN",
        "",
        "a second address for /healthz and /readyz, where they wait behind no other request",
    ),
    optional("JUDGE_RELAY_HTTP_WORKERS", "2", "threads of the HTTP server"),
    optional("JUDGE_RELAY_CALLBACK_CONCURRENCY", "512", "callbacks being read or applied at once"),
    optional("JUDGE_RELAY_CALLBACK_BYTES", "134217728", "bytes of callback bodies being held at once"),
];

const JUDGE: &[Variable] = &[
    optional("HENG_CA_FILE", "", "PEM file of certificate authorities for the judge, beside the system's"),
    optional("HENG_OBSERVER_AK", "", "second access key, role observer: shows the workers and finds lost jobs sooner"),
    optional("HENG_OBSERVER_SK", "", "secret key of that access key"),
    optional(
        "HENG_ADDRESSES",
        "",
        "judgers as host:port,host:port, to connect to instead of the host of HENG_BASE_URL; all but one stand by",
    ),
    optional(
        "HENG_SIGNED_PREFIX",
        "",
        "the judge's own prefix, such as /c/v1, if a proxy rewrites the path of HENG_BASE_URL",
    ),
    optional(
        "JUDGE_RELAY_RESERVE_MIN",
        "1",
        "the limit on jobs that wait at the judge never falls below this; raise it if the judge has other clients",
    ),
    optional(
        "JUDGE_RELAY_LOST_AFTER_MS",
        "80000",
        "a job without a callback is lost this long after a later job started; capped at JUDGE_RELAY_DEADLINE_FLOOR_MS",
    ),
    optional(
        "JUDGE_RELAY_IN_FLIGHT_CAP",
        "",
        "most jobs at the judge, started or not, all replicas together; if unset, 512 or twice the judger's slots",
    ),
    optional(
        "JUDGE_RELAY_CONTROLLER_TIMEOUT_MS",
        "5000",
        "timeout for sending a job to the judge; it grows by up to 12 s while the judge answers slowly",
    ),
    optional(
        "JUDGE_RELAY_CONTROLLER_CONCURRENCY",
        "64",
        "POSTs in flight at once per replica; fewer while they are slow",
    ),
    optional("JUDGE_RELAY_ATTEMPTS_MAX", "5", "failed attempts that count against a submission before it is parked"),
    optional("JUDGE_RELAY_RETRY_BASE_MS", "2000", "longest wait before the first retry"),
    optional("JUDGE_RELAY_RETRY_MAX_MS", "300000", "longest wait before any retry or probe"),
    optional(
        "JUDGE_RELAY_STREAK_MAX",
        "3",
        "submissions that must have system errors before these count as the workers' fault and cost no attempt",
    ),
    optional("JUDGE_RELAY_DEADLINE_FACTOR", "3", "judging may take the sum of the CPU limits times this"),
    optional(
        "JUDGE_RELAY_DEADLINE_QUEUE_MS",
        "600000",
        "time added to a job's deadline for waiting in the judge's own queue",
    ),
    optional("JUDGE_RELAY_DEADLINE_FLOOR_MS", "120000", "shortest deadline of a job"),
    optional("JUDGE_RELAY_DEADLINE_CEILING_MS", "7200000", "longest deadline of a job"),
];

const STORES: &[Variable] = &[
    optional("PGPASSWORD", "", "password for PostgreSQL, unless DATABASE_URL has one"),
    optional(
        "JUDGE_RELAY_DATABASE_PASSWORD_FILE",
        "",
        "file with the password for PostgreSQL, read for each new connection; it replaces any other password",
    ),
    optional(
        "JUDGE_RELAY_REDIS_PASSWORD_FILE",
        "",
        "file with the password for Redis, read for each new connection; it replaces the one in REDIS_URL",
    ),
    optional(
        "JUDGE_RELAY_ACCEPT_FSYNC_OFF",
        "false",
        "log no error for PostgreSQL's fsync=off; for providers that make commits durable in another way",
    ),
    optional("JUDGE_RELAY_DATABASE_CONNECTIONS", "20", "most connections of one replica to PostgreSQL; at least 7"),
    optional(
        "JUDGE_RELAY_DATABASE_CA_FILE",
        "",
        "PEM file of the certificate authorities to trust for PostgreSQL, unless the URL has sslrootcert",
    ),
    optional(
        "JUDGE_RELAY_REDIS_CA_FILE",
        "",
        "PEM file of the certificate authorities to trust for Redis, unless the URL has sslrootcert",
    ),
    optional("JUDGE_RELAY_REDIS_PREFIX", "{judge-relay}", "prefix of every Redis key"),
    optional("JUDGE_RELAY_BATCH", "200", "most outbox rows or results that are handled together (1..500)"),
    optional(
        "JUDGE_RELAY_LEASE_MS",
        "10000",
        "how long a replica may take to publish outbox rows before another one takes them",
    ),
    optional(
        "JUDGE_RELAY_DEDUP_TTL_MS",
        "600000",
        "how long Redis remembers a published row, so that a repeat adds no second entry",
    ),
    optional("JUDGE_RELAY_POLL_MS", "200", "interval between polls of the outbox; grows to 700 ms while it is empty"),
    optional(
        "JUDGE_RELAY_RESCUES_MAX",
        "5",
        "how often a job is sent again because a replica died while sending it; then the submission is parked",
    ),
    optional(
        "JUDGE_RELAY_DELIVERIES_MAX",
        "10",
        "a submission is parked after it was taken over from dead replicas this many times in a row",
    ),
    optional("JUDGE_RELAY_SPILL_MAX", "50000", "results that may be buffered in Redis while PostgreSQL is unavailable"),
];

const WEBHOOKS: &[Variable] = &[
    optional(
        "JUDGE_RELAY_WEBHOOK_ALLOW",
        "",
        "addresses, ranges or groups that webhooks may go to, comma-separated: loopback,10.1.0.0/16",
    ),
    optional(
        "JUDGE_RELAY_WEBHOOK_DENY",
        "",
        "addresses, ranges or groups that webhooks must not go to, such as private",
    ),
    optional(
        "JUDGE_RELAY_WEBHOOK_CA_FILE",
        "",
        "PEM file of authorities or self-signed certificates of webhook receivers, beside the system's",
    ),
    optional("JUDGE_RELAY_WEBHOOK_TIMEOUT_MS", "15000", "longest time for one webhook request"),
    optional(
        "JUDGE_RELAY_WEBHOOK_CONCURRENCY",
        "16",
        "most requests in flight for each endpoint, all replicas together",
    ),
    optional(
        "JUDGE_RELAY_WEBHOOK_ATTEMPTS_MAX",
        "10",
        "failures of an event, while others succeed, before its delivery is parked",
    ),
    optional(
        "JUDGE_RELAY_WEBHOOK_RETRY_BASE_MS",
        "1000",
        "longest wait before the first retry of a webhook; it doubles",
    ),
    optional("JUDGE_RELAY_WEBHOOK_RETRY_MAX_MS", "300000", "longest wait before any retry of a webhook"),
    optional(
        "JUDGE_RELAY_WEBHOOK_DISABLE_AFTER_MS",
        "432000000",
        "an endpoint that accepts nothing for this long is disabled",
    ),
];

const PROCESS: &[Variable] = &[
    optional("JUDGE_RELAY_MIGRATE", "true", "apply pending migrations at start"),
    optional(logging::FORMAT_VARIABLE, "text", "text, or json for one JSON object per line; for all commands"),
    optional("JUDGE_RELAY_DRAIN_MS", "25000", "longest time between SIGTERM and exit"),
    optional("JUDGE_RELAY_CLOCK_OFFSET_MS", "0", "shifts this process's clock, to test clock skew"),
    optional(
        "JUDGE_RELAY_STORE_TIMEOUT_FACTOR",
        "1",
        "multiplies the main timeouts for PostgreSQL and Redis (1..20); for tests on a busy machine only",
    ),
    optional(
        "JUDGE_RELAY_HANG_AFTER_MS",
        "60000",
        "an actor that makes no progress for this long is restarted; one round of its work may take a third of it",
    ),
    optional(
        "JUDGE_RELAY_DRILLS",
        "false",
        "lets operators make actors of this process panic, stop or hang; for tests only",
    ),
];

const RETENTION: &[Variable] = &[
    optional("JUDGE_RELAY_EVENTS_AGE_MS", "604800000", "how long events stay in the events stream"),
    optional(
        "JUDGE_RELAY_OWN_STREAM_BYTES",
        "134217728",
        "memory of the own-events stream at which appending pauses; 0: no such stream",
    ),
    optional(
        "JUDGE_RELAY_EVENTS_RESEND_MS",
        "600000",
        "after data loss in Redis, events up to this age are sent again; at most 90 % of JUDGE_RELAY_EVENTS_AGE_MS",
    ),
    optional("JUDGE_RELAY_KEEP_EVENTS_DAYS", "14", "days to keep an event in the event log, read or not; 0: for ever"),
    optional(keep::HISTORY, "90", "days to keep the history of a finished submission; 0: for ever"),
    optional(keep::REPORTS, "0", "days to keep the report of the current verdict; 0: as long as its submission"),
    optional(keep::SUBMISSIONS, "0", "days to keep a finished submission; 0: for ever"),
    optional(keep::ACTIONS, "365", "days to keep the audit log; 0: for ever"),
    optional(
        "JUDGE_RELAY_ARCHIVE_DIRECTORY",
        "",
        "existing directory to which expired history is written before its deletion",
    ),
    optional(
        "JUDGE_RELAY_DATABASE_DISK_BYTES",
        "0",
        "size of PostgreSQL's disk, to estimate when it is full; 0: unknown",
    ),
    optional(
        "JUDGE_RELAY_DATABASE_DISK_PATH",
        "",
        "a path on PostgreSQL's disk, to measure it if its size is not set; `up` sets it",
    ),
];
