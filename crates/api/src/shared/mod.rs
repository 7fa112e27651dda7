//! The API's two actors, Intake and SharedReader. Each runs one statement for many requests.
//!
//! A request waits in a bounded, fair queue. If its caller leaves, it is dropped, unless its statement has begun. A
//! statement has its own time limit, however long its callers have waited.

pub(crate) mod actor;
pub(crate) mod intake;
mod lookup;
mod mailbox;
mod recent;
pub(crate) mod shared_reader;
