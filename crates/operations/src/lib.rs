//! Everything that operators can do and see, independent of the frontend. See this crate's README.md.

pub mod common;
pub mod cutover;
pub mod delivery;
pub mod events;
pub mod operator;
pub mod problems;
pub mod recovery;
pub mod reports;
pub mod upkeep;

pub use common::error::{OperationError, Outcome, done, key_taken, no_such_name};
pub use common::invalid::InvalidField;
pub use common::session::Session;
