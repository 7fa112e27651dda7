//! What tests, drills and benchmarks need of the judger.

pub mod direct;
mod impairment;
pub mod stand_in;
