//! What tests, drills and benchmarks need of the judger.

pub mod direct;
mod held_cases;
mod impairment;
pub mod stand_in;
