//! Finds each student's files in a download, and says why any other file is skipped.

pub mod files;
pub mod namesakes;
pub mod original_names;
pub mod pattern;
pub mod selection;
pub mod skip;
