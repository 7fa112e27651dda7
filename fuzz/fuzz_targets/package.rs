//! `scripts/fuzz package`: what is checked is in `src/package.rs`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| judge_relay_fuzz::package::package(data));
