//! The judger in-process, with real compilers and programs.
#![allow(clippy::panic, clippy::expect_used, clippy::unwrap_used, reason = "all of it is tests")]

mod downloads;
mod harness;
mod icpc;
mod manual;
mod protocol;
mod sandboxes;
mod verdicts;
mod web;
