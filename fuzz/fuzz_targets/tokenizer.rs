//! `scripts/fuzz tokenizer`: what is checked is in `src/checks.rs`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| judge_relay_fuzz::checks::tokenizer(data));
