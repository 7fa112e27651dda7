//! Problem packages with a real judger, and `problems verify`. The tests that only read them are in `crates/package`.

mod candidates;
mod exercises;
#[path = "../../../../fuzz/src/package.rs"]
pub mod properties;
mod trial;
mod verification_routes;
mod verify;
