//! The drills, the benchmarks and the model of the protocol. See this crate's README.md.

pub mod bench;
pub mod drill;
pub mod judger;
pub mod model;
pub mod programs;
pub mod sql;
pub mod tcp_proxy;
pub mod test_stores;
pub mod variables;
pub mod workload;

pub use judge_relay_stack::{ports, stores};
use judge_relay_stack::{probe, replica, spawning};
