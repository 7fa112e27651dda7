//! The controller's wire format: signatures, jobs and results. Its spellings do not leave this module.

pub mod json;

pub mod signing;

pub mod request;

pub mod result;
