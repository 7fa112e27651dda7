//! Submissions as every front end takes and shows them.

pub mod body;
pub mod bulk;
pub mod current_status;
pub mod details;
pub(crate) mod display_name;
pub mod history;
pub mod judgings;
pub mod selection;
pub mod short_form;
pub mod single;
pub mod submit;
mod summary;

pub use summary::SubmissionSummary;
