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
        matches!(self, HealthCause::RedisFull | HealthCause::RedisReadOnly | HealthCause::RedisUnreachable)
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
#[serde(from = "StoredFault")]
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

/// A [`StoreFault`] as it is read. A replica of 0.8.0 stores [`HealthCause::ReadsOverloaded`] as `starting`, with a
/// mark.
#[derive(Deserialize)]
struct StoredFault {
    cause: HealthCause,
    detail: Option<String>,
    #[serde(default)]
    reads_overloaded: bool,
}

impl From<StoredFault> for StoreFault {
    fn from(StoredFault { cause, detail, reads_overloaded }: StoredFault) -> StoreFault {
        StoreFault { cause: if reads_overloaded { HealthCause::ReadsOverloaded } else { cause }, detail }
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
    fn refused_reads_are_read_in_both_forms() {
        let fault = StoreFault::from(HealthCause::ReadsOverloaded);
        let with_mark = json!({"cause": "starting", "detail": null, "reads_overloaded": true});
        for stored in [json!(fault), with_mark] {
            assert_eq!(serde_json::from_value::<StoreFault>(stored).unwrap(), fault);
        }
    }
}
