//! The properties that must hold for any input to the service's parsers.

pub mod checks;
pub mod package;
pub mod table;
