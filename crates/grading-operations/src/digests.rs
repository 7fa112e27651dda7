//! The digests by which a stored grading recognizes files that it has seen before.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use judge_relay_grading::grades::hand_in::HandIn;
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// Only the contents count, because a platform's paths depend on how the download was requested. A file that can't be
/// read is left out here, and reported when it's submitted.
pub(super) fn of_files(files: &BTreeSet<&Path>) -> Uuid {
    of_set(files.iter().filter_map(|file| of_file(File::open(file).ok()?).ok()).collect())
}

fn of_file(file: File) -> io::Result<Uuid> {
    let mut reader = BufReader::new(file);
    let mut hasher = Sha256::new();
    while let chunk @ [_, ..] = reader.fill_buf()? {
        let length = chunk.len();
        hasher.update(chunk);
        reader.consume(length);
    }
    Ok(of_bytes(&hasher.finalize()))
}

/// What a gradebook is filled from.
#[derive(Clone, Copy)]
pub(super) enum Source {
    Download,
    StoredGrading,
}

/// It's the same if a grading or a filling is repeated with the same files.
pub(super) fn of_inputs(source: Source, gradebook: &[u8], hand_ins: &[HandIn]) -> Uuid {
    let hand_ins = hand_ins.iter().filter_map(|one| one.digest.or(one.submission_id));
    of_set(hand_ins.chain([of_bytes(&[source as u8]), of_bytes(&Sha256::digest(gradebook))]).collect())
}

fn of_set(mut digests: Vec<Uuid>) -> Uuid {
    digests.sort();
    of_bytes(&Vec::from_iter(digests.into_iter().flat_map(Uuid::into_bytes)))
}

fn of_bytes(bytes: &[u8]) -> Uuid {
    Uuid::new_v5(&Uuid::nil(), bytes)
}
