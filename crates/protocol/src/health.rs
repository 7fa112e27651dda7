//! Why a process refuses submissions or cannot use Redis, in the form that both stores keep.

use serde::{Deserialize, Serialize};

/// What is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HealthCause {
    /// The only writable server is older than one that was used before.
    OutdatedServer,
    /// It is a standby, or set to read-only.
    PostgresReadOnly,
    /// Commits wait for a synchronous standby.
    PostgresNoStandby,
    /// Its disk is full.
    PostgresDiskFull,
    /// It allows no more connections.
    PostgresConnections,
    /// The login or its certificate is rejected, or a privilege is missing.
    PostgresDenied,
    /// There is no connection.
    PostgresUnreachable,
    /// It is starting or shutting down, or has ended a session.
    PostgresRestarting,
    /// It hangs, is overloaded, or a table is locked.
    PostgresSlow,
    /// It reports some other error.
    PostgresError,
    /// The process is starting, and has found no fault.
    Starting,
    /// The process waits for the migrations of its version.
    Migrating,
    /// More submissions arrive than the process can write.
    Overloaded,
    /// More reads or other requests arrive than the process can serve. Submissions are not affected.
    ReadsOverloaded,
    /// It has reached `maxmemory`.
    RedisFull,
    /// It is a replica, lacks replicas, or cannot save.
    RedisReadOnly,
    /// There is no connection, or no answer.
    RedisUnreachable,
    /// Anything else: it rejects the login, the TLS handshake fails, or it reports another error.
    RedisError,
    /// An error of the service, or a cause that only a newer version knows.
    #[serde(other)]
    Internal,
}

impl HealthCause {
    /// The name in the status and the metrics.
    pub fn code(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    /// Whether it is a fault of Redis.
    pub const fn is_of_redis(self) -> bool {
        use HealthCause::*;
        matches!(self, RedisFull | RedisReadOnly | RedisUnreachable | RedisError)
    }

    /// Whether the store has responded, so that nothing may call it unavailable.
    pub const fn is_response(self) -> bool {
        use HealthCause::*;
        match self {
            OutdatedServer | PostgresReadOnly | PostgresNoStandby | PostgresDiskFull | PostgresConnections
            | PostgresDenied | PostgresRestarting | PostgresError | RedisFull | RedisReadOnly | RedisError => true,
            PostgresUnreachable | PostgresSlow | Starting | Migrating | Overloaded | ReadsOverloaded
            | RedisUnreachable | Internal => false,
        }
    }

    /// Submissions need neither Redis nor the connections of reads.
    pub const fn refuses_submissions(self) -> bool {
        !self.is_of_redis() && !matches!(self, HealthCause::ReadsOverloaded)
    }

    /// Whether it is a state of the start and no fault. The process is not ready then, so callers use other replicas.
    pub const fn is_start(self) -> bool {
        matches!(self, HealthCause::Starting | HealthCause::Migrating)
    }
}

/// A cause, and what the store said.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreFault {
    /// What is wrong.
    pub cause: HealthCause,
    /// The store's error. It can name addresses and quote rows.
    pub detail: Option<String>,
}

impl From<HealthCause> for StoreFault {
    fn from(cause: HealthCause) -> StoreFault {
        StoreFault { cause, detail: None }
    }
}

/// The troubles of one process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HealthReport {
    /// Its host.
    pub hostname: String,
    /// At most one that refuses submissions, one that refuses reads, and one of Redis.
    pub troubles: Vec<StoreFault>,
}
