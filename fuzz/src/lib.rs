//! The service's parsers of untrusted input, compiled unchanged, and the properties that must hold for any input.
#![allow(dead_code, unused_imports, reason = "not everything of the protocol is fuzzed")]

#[path = "../../src/protocol/mod.rs"]
pub mod protocol;

pub mod stream;

pub mod checks;

#[path = "../../src/tabular/mod.rs"]
pub mod tabular;

pub mod table;
