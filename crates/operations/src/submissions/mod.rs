//! Submissions as every front end takes and shows them.

pub mod body;
pub mod current_status;
pub mod history;
mod summary;

pub use summary::SubmissionSummary;
