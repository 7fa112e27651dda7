//! Problems that are uploaded once, so that a submission needs only its source.

pub mod report;
pub mod support;
pub mod upload;
pub mod verify;
