//! The rules for judging and scoring a problem, as pure functions. See this crate's README.md.

pub mod coding_declaration;
pub mod encoding;
pub mod java_outline;
pub mod job;
pub mod languages;
pub mod named;
pub mod problem;
pub mod site_languages;
pub mod tokenizer;
mod verdict;

pub use verdict::Verdict;
