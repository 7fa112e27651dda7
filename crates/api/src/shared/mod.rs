//! Work that requests share. It has an owner, never a caller: a task that serves a bounded, fair queue.
//!
//! Boundary: a statement for many callers has begun, and they have no answer yet.
//! Takes: requests, from each party in turn. One whose caller has left is dropped, unless its statement has begun.
//! Leaves: an answer for each caller. A statement has its own time limit, however long its callers have waited.
//! If it dies here: the callers of its statements get 503, and it starts again with the same queue.
//! Poison: a panic costs only the statements in flight. The intake isolates a submission that PostgreSQL refuses.

pub(crate) mod intake;
mod lookup;
pub(crate) mod owner;
pub(crate) mod reads;
mod recent;
