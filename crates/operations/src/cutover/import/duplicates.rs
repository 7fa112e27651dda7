//! Finds rows that repeat an earlier row of the same file, with 24 bytes for each id.

use std::collections::HashMap;
use std::hash::BuildHasher;

use judge_relay_protocol::import::OldSubmission;
use judge_relay_tabular::Row;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occurrence {
    First,
    Repeated,
    /// An earlier row differs only in its score or source, which refuses no row.
    Conflicting,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct RowHashes {
    content: u64,
    score_and_source: u64,
}

/// From the hash of an external id or key to the hashes of its row.
#[derive(Default)]
pub(super) struct Duplicates(HashMap<u64, RowHashes>);

impl Duplicates {
    /// Is it the first row with its ids? An error if an earlier one has other content.
    pub(super) fn occurrence(&mut self, item: &OldSubmission, row: &Row) -> Result<Occurrence, String> {
        let hasher = self.0.hasher();
        let content = hasher.hash_one((&item.external_id, item.hashes()));
        let hashes = RowHashes { content, score_and_source: hasher.hash_one((row.get("score"), row.get("source"))) };
        let id = hasher.hash_one(("id", &item.external_id));
        let key = (item.key != item.external_id).then(|| hasher.hash_one(("key", &item.key)));
        match self.0.get(&id).or_else(|| self.0.get(&key?)) {
            Some(earlier) if *earlier == hashes => Ok(Occurrence::Repeated),
            Some(earlier) if earlier.content == content => Ok(Occurrence::Conflicting),
            Some(_) => Err("an earlier row has the same external_id or idempotency_key, but other content".to_owned()),
            None => {
                self.0.extend(key.into_iter().chain([id]).map(|name| (name, hashes)));
                Ok(Occurrence::First)
            }
        }
    }
}
