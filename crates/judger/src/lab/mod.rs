//! What tests, drills and benchmarks need of the judger.

pub mod direct;
pub mod stand_in;
