//! What the service tells the holder of a token before a command starts its work.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The version of this program.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The caller's token, and what a command needs to know about the service.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CallerReport {
    /// The token's name, which appears in the audit log.
    pub name: String,
    /// The token's role.
    #[schema(value_type = crate::operator::tokens::Role)]
    pub role: String,
    /// The tenant that the request acts for.
    pub tenant: String,
    /// The version of judge-relay that the replica runs.
    #[schema(example = "1.2.3")]
    pub version: String,
    /// The maximum size of an upload, from `JUDGE_RELAY_UPLOAD_BYTES`.
    pub upload_bytes: u64,
}
