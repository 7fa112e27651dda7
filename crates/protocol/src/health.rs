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
#[serde(from = "StoredFault", into = "StoredFault")]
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

/// A [`StoreFault`] as it is stored.
#[derive(Serialize, Deserialize)]
struct StoredFault {
    /// A cause that 0.11.0 knows. It would report any other as an internal error that refuses submissions.
    cause: HealthCause,
    /// The cause, if it is newer than that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    exact_cause: Option<HealthCause>,
    detail: Option<String>,
    /// A replica of 0.8.0 stores [`HealthCause::ReadsOverloaded`] as `starting`, with this mark.
    #[serde(default, skip_serializing)]
    reads_overloaded: bool,
}

impl From<StoredFault> for StoreFault {
    fn from(StoredFault { cause, exact_cause, detail, reads_overloaded }: StoredFault) -> StoreFault {
        let cause = exact_cause.filter(|exact| *exact != HealthCause::Internal).unwrap_or(cause);
        StoreFault { cause: if reads_overloaded { HealthCause::ReadsOverloaded } else { cause }, detail }
    }
}

impl From<StoreFault> for StoredFault {
    fn from(StoreFault { cause, detail }: StoreFault) -> StoredFault {
        let known = match cause {
            HealthCause::PostgresRestarting => HealthCause::PostgresUnreachable,
            HealthCause::RedisError => HealthCause::RedisUnreachable,
            other => other,
        };
        StoredFault { cause: known, exact_cause: (known != cause).then_some(cause), detail, reads_overloaded: false }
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_new_cause_is_stored_so_that_older_replicas_blame_the_same_store() {
        let fault = StoreFault::from(HealthCause::RedisError);
        let stored = json!(fault);
        assert_eq!(stored["cause"], "redis_unreachable");
        assert_eq!(serde_json::from_value::<StoreFault>(stored).unwrap(), fault);
    }

    #[test]
    fn refused_reads_are_read_in_both_forms() {
        let fault = StoreFault::from(HealthCause::ReadsOverloaded);
        let with_mark = json!({"cause": "starting", "detail": null, "reads_overloaded": true});
        for stored in [json!(fault), with_mark] {
            assert_eq!(serde_json::from_value::<StoreFault>(stored).unwrap(), fault);
        }
    }
}
