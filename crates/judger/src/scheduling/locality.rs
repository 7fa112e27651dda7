//! How much of a job's test data a sandbox would still need, and whether its outputs are large.

use std::cmp::Reverse;
use std::rc::Rc;

/// Smaller test data is sent to any sandbox, because the idle slots of an empty one save more time than the copy takes.
const LARGE_DATA_BYTES: u64 = 16_000_000;
/// Fewer bytes in one direction do not count as a use of the link.
const TRAFFIC_BYTES_MIN: u64 = 1_000_000;
const SAMPLE_FILES: usize = 8;

/// What a job needs of the link.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DataSample {
    /// The hashes of the largest files that a sandbox needs. They stand for all, which may be thousands.
    hashes: Rc<[String]>,
    /// Whether the job prefers a sandbox that has them, even while the link has room.
    pub(super) is_large: bool,
    pub(super) has_large_outputs: bool,
}

/// What the sandboxes hold.
pub trait Caches {
    fn has(&self, sandbox: &str, hash: &str) -> bool;
    fn bytes(&self, sandbox: &str) -> u64;
}

/// What a sandbox lacks of the test data. The best comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Gap {
    /// Another job there needs the same data.
    Arriving {
        missing_files: usize,
    },
    Lacking {
        missing_files: usize,
    },
}

impl DataSample {
    /// Takes the size and hash of each file that a sandbox needs, and the size of all outputs that the judger will
    /// compare. `None` if both are small.
    pub fn of<'a>(files: impl Iterator<Item = (u64, &'a str)>, output_bytes: u64) -> Option<DataSample> {
        let mut files: Vec<_> = files.collect();
        files.sort_unstable_by_key(|file| Reverse(*file));
        files.dedup();
        let bytes: u64 = files.iter().map(|(size, _)| size).sum();
        files.truncate(if bytes >= TRAFFIC_BYTES_MIN { SAMPLE_FILES } else { 0 });
        let has_large_outputs = output_bytes >= TRAFFIC_BYTES_MIN;
        (has_large_outputs || !files.is_empty()).then(|| DataSample {
            hashes: files.iter().map(|(_, hash)| (*hash).to_owned()).collect(),
            is_large: bytes >= LARGE_DATA_BYTES,
            has_large_outputs,
        })
    }

    pub(super) fn is_in(&self, sandbox: &str, caches: &dyn Caches) -> bool {
        self.hashes.iter().all(|hash| caches.has(sandbox, hash))
    }

    pub(super) fn gap(&self, sandbox: &str, caches: &dyn Caches, is_arriving: bool) -> Gap {
        let missing_files = self.hashes.iter().filter(|hash| !caches.has(sandbox, hash)).count();
        if is_arriving { Gap::Arriving { missing_files } } else { Gap::Lacking { missing_files } }
    }
}
