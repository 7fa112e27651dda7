//! The integration tests: one binary, real PostgreSQL and Redis.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "all of it is tests; clippy.toml's exceptions reach only the functions that are marked as such"
)]

mod harness;

mod accounting;
mod alerts;
mod bench;
mod boundaries;
mod browser;
mod callbacks;
mod check;
mod clock;
mod connections;
mod control_characters;
mod controller_drills;
mod corpus;
mod cutover;
mod demo;
mod drill;
mod enqueue;
mod event_log;
mod explanations;
mod failover_drills;
mod fair_order;
mod fake_controller;
mod faults;
mod feed;
mod growth;
mod http;
mod idle;
mod import;
mod inherited_files;
mod installation_drill;
mod interleaving;
mod journey;
mod keeping;
mod languages;
mod limits;
mod migrations;
mod operate;
mod oracle;
mod own_events;
mod package;
mod private_stores;
mod problem_judging;
mod problem_uploads;
mod recovery;
mod redis_is_disposable;
mod redrive;
mod rejudge;
mod replicas;
mod results;
mod runs;
mod schema;
mod store;
mod stream;
mod supervision;
mod system_errors;
mod tabular;
mod terminal;
mod typed_jobs;
mod up;
mod upgrade;
mod webhooks;
