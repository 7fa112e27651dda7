//! Operator commands on submissions and dead letters, and the API's tokens.
//!
//! Tables: `rejudge_batches`, `rejudge_items`, `rejudge_keys`, `disqualifications`, `unfinished_user_changes`,
//! `api_tokens`.
//!
//! Invariants:
//!
//! * A command locks its submissions, lets `protocol::submission::operator` decide, and writes through
//!   `delivery::transitions`.
//! * A command changes only submissions of the caller's tenant.
//! * During a rejudge, the current verdict stays until the new one arrives.
//! * A disqualification is added or removed in the same transaction that stores its unfinished change.
//! * Only the SHA-256 of a token is stored.

pub mod cancel;
pub mod dead_letters;
pub mod disqualifications;
pub mod exclusions;
pub mod redrive;
pub mod rejudge;
pub mod rejudge_batches;
pub mod tokens;
pub mod user_changes;
