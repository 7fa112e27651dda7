//! Submissions as every front end takes them.

pub mod body;
pub mod display_name;
pub mod from_file;
pub mod short_form;
pub mod submit;
