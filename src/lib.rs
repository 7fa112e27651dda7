//! The service between an online judge and what judges its programs. It applies each verdict exactly once.
//!
//! Programs go to the judger (`judge-relay judger`, in `crates/judger`) or to heng-controller. Messages call either one
//! *the judge*. Names in the code and the API say *controller*, because heng-controller came first.
//!
//! This crate contains the actors and wires up the other crates. See crates/README.md for a map.

// The proof that the future of `serve` is `Send` nests about as deep as the default limit allows.
#![recursion_limit = "256"]

pub mod actors;
pub mod app;
pub mod commands;

/// The version with the id of its sources, as replicas report it: `0.6.0+3fa9c1d2`.
pub const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+", env!("SOURCE_ID"));
