//! The service between an online judge and heng-controller: submissions in, verdicts applied exactly once.
//!
//! Read it in this order. What is decided, without any I/O:

pub mod protocol;

// The adapters: the only code that speaks SQL, Redis, and the controller's HTTP.

pub mod store;

pub mod stream;

pub mod controller;

mod per_thread;

// The journey of a submission: the edge where it enters, then actor by actor, and what keeps the actors going.

pub mod http;

pub mod actors;

pub mod supervision;

// What holds it together.

pub mod config;

pub mod app;

mod crew;

pub mod pools;

mod startup;

pub mod cli;

pub mod table;

pub mod telemetry;

pub mod tls;

pub mod visible;

pub mod clock;
pub mod jitter;

pub mod stale_connections;

pub mod self_test;

pub mod health;

// What stands around it in demos, benches, drills and tests.

pub mod embedded;

pub mod bench;

pub mod drill;

pub mod kill_point;
