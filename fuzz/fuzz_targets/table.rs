//! `scripts/fuzz table`: what is checked is in `src/table.rs`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| judge_relay_fuzz::table::table(data));
