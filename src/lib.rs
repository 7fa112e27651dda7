//! The service between an online judge and heng-controller: submissions in, verdicts applied exactly once.
//!
//! The modules are listed in reading order. First the decisions, which need no I/O:

pub mod protocol;

// The adapters: the only code that uses SQL, Redis or the controller's HTTP API.

pub mod store;

pub mod stream;

pub mod controller;

mod per_thread;

// The path of a submission: the HTTP API, the actors, and their supervision.

pub mod http;

pub mod actors;

pub mod events;

pub mod supervision;

// Configuration, wiring and utilities.

pub mod config;

pub mod app;

pub mod archive;

pub mod import;

pub mod pools;

mod startup;

pub mod cli;

pub mod table;

pub mod tabular;

pub mod telemetry;

pub mod tls;

pub mod visible;

pub mod clock;
pub mod jitter;

pub mod stale_connections;

pub mod self_test;

pub mod health;

// Support for demos, benchmarks, drills and tests.

pub mod embedded;

pub mod bench;

pub mod drill;

pub mod kill_point;

/// The version with the id of its sources, as replicas report it: `0.1.0+3fa9c1d2`.
pub const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+", env!("SOURCE_ID"));
