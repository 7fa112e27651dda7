//! The tests of this crate. Those that need a judger or a database are in `tests/it/problems/package`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "all of it is tests")]

// The prefix keeps names such as `icpc::` apart from the judger's in .config/system-tests.txt.
mod reading;
