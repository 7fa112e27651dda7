//! Taking submissions, and what decides whether they reach the judge.

pub mod database_disk;
pub mod health;
pub mod lanes;
pub mod languages;
pub mod self_test;
pub mod submissions;
