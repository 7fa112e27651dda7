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
    /// It hangs, is overloaded, or a table is locked.
    PostgresSlow,
    /// It reports some other error.
    PostgresError,
    /// The process is starting, and has found no fault.
    Starting,
    /// The process waits for the migrations of its version.
    Migrating,
    /// A limit of the service itself is reached.
    Overloaded,
    /// It has reached `maxmemory`.
    RedisFull,
    /// It is a replica, lacks replicas, or cannot save.
    RedisReadOnly,
    /// There is no connection, or no answer.
    RedisUnreachable,
    /// An error of the service, or a cause that only a newer version knows.
    #[serde(other)]
    Internal,
}

impl HealthCause {
    /// The name in the status and the metrics.
    pub fn code(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    /// Submissions do not need Redis.
    pub const fn refuses_submissions(self) -> bool {
        !matches!(self, HealthCause::RedisFull | HealthCause::RedisReadOnly | HealthCause::RedisUnreachable)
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
    /// At most one that refuses submissions, and one of Redis.
    pub troubles: Vec<StoreFault>,
}
