//! Drills and benchmarks, and the proxies and workloads that they share with the demo and the tests. The service and
//! `up` use nothing from here, and the image leaves it out.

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
