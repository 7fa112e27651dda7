//! The code that reads what strangers send, as it stands in the service, and what must hold for whatever they send.
#![allow(dead_code, unused_imports, reason = "not everything of the protocol is fuzzed")]

#[path = "../../src/protocol/mod.rs"]
pub mod protocol;

pub mod stream;

pub mod checks;
