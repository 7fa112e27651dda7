//! The variables of `judge-relay up` that are no settings of the service.

/// The same as `--postgres-port`.
pub const POSTGRES_PORT: &str = "JUDGE_RELAY_POSTGRES_PORT";
/// Set by `up` for the status. The file exists while a newer PostgreSQL is installed, and says how to move to it.
pub const UPGRADE_NOTE_FILE: &str = "JUDGE_RELAY_UPGRADE_NOTE_FILE";

pub const VARIABLES: [&str; 2] = [POSTGRES_PORT, UPGRADE_NOTE_FILE];
