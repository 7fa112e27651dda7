//! How a problem is judged and scored: pure functions and their types, shared by the service and the judger.
//!
//! There is no I/O, async, clock or randomness here, and nothing about how work is delivered.

pub mod coding_declaration;
pub mod java_outline;
pub mod job;
pub mod languages;
pub mod named;
pub mod problem;
pub mod tokenizer;
mod verdict;

pub use verdict::Verdict;
