//! Storing problems: versions, expiry, and the front ends. What is read from a package is tested in `crates/package`.

mod command_line;
mod deletion;
mod exercises;
mod expiry;
mod managing;
mod route;
mod settings;
mod titles;
mod versions;

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use serde_json::Value;

use crate::harness::command::json_of;
use crate::harness::database::TestDatabase;
use crate::harness::problems::zip_of;
use crate::harness::seed::TENANT;

const MIB: usize = 1 << 20;

/// The numbers of versions, files and chunks.
const STORED: &str = "select (select count(*) from problem_versions), (select count(*) from problem_files),
                             (select count(*) from problem_file_chunks)";

/// A zip of one case whose input cannot be compressed.
fn large_zip(bytes: usize) -> Vec<u8> {
    let mut block = vec![0; MIB];
    StdRng::seed_from_u64(35).fill_bytes(&mut block);
    // Deflate looks back 32 KiB only, so it does not find the repetition.
    zip_of(&[("1.in", block.repeat(bytes / MIB)), ("1.out", b"1\n".to_vec())])
}

/// The statement that submits to the problem `p` in the short form.
fn submit(key: &str) -> String {
    format!("select enqueue_source('p', 'u', 'cpp', 'int main() {{}}', '{key}', '{TENANT}')")
}

/// The JSON of a command whose words have no spaces.
fn command(database: &TestDatabase, line: &str) -> Value {
    json_of(database, &line.split_whitespace().chain(["--json"]).collect::<Vec<_>>()).0
}
