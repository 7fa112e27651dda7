//! Drills and benchmarks, and what they share with `up`, the demo and the tests: private stores, proxies and replicas as child
//! processes. The service uses nothing from here, and the image leaves it out.

pub mod bench;
pub mod drill;
pub mod judger;
pub mod ports;
pub mod programs;
mod replica;
mod spawning;
pub mod sql;
pub mod stack;
pub mod stores;
pub mod tcp_proxy;
pub mod test_stores;
pub mod variables;
pub mod workload;
