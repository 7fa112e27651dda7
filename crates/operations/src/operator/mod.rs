//! Operator commands on submissions, users, dead letters, actors and tokens.

pub mod actor_jobs;
pub mod actors;
pub mod caller;
pub mod dead_letters;
pub mod disqualifications;
pub mod preview;
pub mod rejudge;
pub mod rejudge_batches;
pub mod rejudge_items;
pub mod submissions;
pub mod tokens;
pub mod user_changes;
