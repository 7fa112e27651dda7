//! The variables of `judge-relay up` that are no settings of the service.

/// The same as `--postgres-port`.
pub const POSTGRES_PORT: &str = "JUDGE_RELAY_POSTGRES_PORT";

pub const VARIABLES: [&str; 1] = [POSTGRES_PORT];
