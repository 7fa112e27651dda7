//! What operators can do and see, whichever front end they use. The API, the command line and the dashboard parse their
//! input, call this crate and print the result.
//!
//! The folders have the names of the store's subjects. [`common`] has what all of them use, and [`grading`]
//! builds on several.

pub mod common;
pub mod cutover;
pub mod delivery;
pub mod events;
pub mod grading;
pub mod operator;
pub mod problems;
pub mod recovery;
pub mod reports;
pub mod upkeep;

pub use common::error::{OperationError, Outcome, done};
pub use common::invalid::InvalidField;
pub use common::session::Session;
