//! Problems that are uploaded once, so that a submission needs only its source.

pub mod cases;
pub mod changed_lines;
pub(crate) mod difference;
pub mod download;
pub mod manage;
pub mod previous_options;
pub mod public;
pub mod report;
pub mod runs;
pub mod sources;
pub mod support;
pub mod upload;
pub mod verify;
