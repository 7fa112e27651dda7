//! The grading's SQL. It follows the rules of the [store](judge_relay_store).

pub mod confirmations;
pub mod gradings;
pub mod hand_ins;
pub mod removal;
pub mod reviews;
pub mod standings;
pub mod submissions;
