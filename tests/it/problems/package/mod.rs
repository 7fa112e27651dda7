//! Problem packages with a real judger, and `problems verify`. The tests that only read them are in `crates/package`.

mod exercises;
#[path = "../../../../fuzz/src/package.rs"]
pub mod properties;
mod verification_routes;
mod verify;
