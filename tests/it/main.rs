//! The integration tests: one binary, real PostgreSQL and Redis.
//!
//! A subject's folder has the name that it has in the store. `http`, `browser`, `judging`, `process` and `lab` test
//! across the subjects, and `harness` is the shared setup.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "all of it is tests; clippy.toml's exceptions reach only the functions that are marked as such"
)]

mod browser;
mod cutover;
mod db;
mod delivery;
mod events;
mod harness;
mod http;
mod judging;
mod lab;
mod operator;
mod problems;
mod process;
mod recovery;
mod reports;
mod upkeep;
