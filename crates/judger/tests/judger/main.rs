//! The judger in-process, with real compilers and programs.
#![allow(clippy::panic, clippy::expect_used, clippy::unwrap_used, reason = "all of it is tests")]

mod cases;
mod checker_failures;
mod compilers;
mod confirmation;
mod contract;
mod csharp;
mod dialogues;
mod downloads;
mod explanations;
mod further_files;
mod harness;
mod header;
mod hosts;
mod icpc;
mod included;
mod isolation;
mod javascript;
mod jobs;
mod leftovers;
mod manual;
mod network;
mod other_processes;
mod parallel;
mod points;
mod protocol;
mod recent_programs;
mod sandboxes;
mod scheduling;
mod skips;
mod testlib;
mod toolchains;
mod typed;
mod verdicts;
mod warnings;
mod web;
