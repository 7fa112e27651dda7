//! Submissions as every front end selects and shows them.

mod answer;
pub mod current_status;
pub mod details;
pub mod history;
pub mod judgings;
mod secrets;
pub mod selection;
mod summary;

pub use answer::{SubmissionAnswer, stored_request};
pub use summary::{SubmissionList, SubmissionSummary};
