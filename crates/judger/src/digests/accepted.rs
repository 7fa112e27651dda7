//! Remembers the hashes of accepted outputs that differ from their answer, as in white space.
//!
//! Only the judger computes them. It keeps them in memory, separately for each tenant, answer and output comparison.

use std::collections::{HashMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Together with the next bound, this keeps the memory below 10 MB.
const QUESTIONS_MAX: usize = 8_192;
const DIGESTS_MAX: usize = 16;
/// Of a question with that many digests, only one in so many further outputs is hashed. They may all differ, as
/// numbers within a tolerance do.
const SAMPLED_ONE_IN: u64 = 16;

/// A SHA-256.
pub type Digest = [u8; 32];

/// All that decides whether an output is accepted, and for whom.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Question {
    pub(super) tenant: String,
    /// Its hash.
    pub(super) answer: String,
    pub(super) comparison: String,
}

/// It drops what was used least recently.
#[derive(Default)]
pub struct AcceptedOutputs(Mutex<Memory>);

#[derive(Default)]
struct Memory {
    by_question: HashMap<Question, Outputs>,
    uses: u64,
}

#[derive(Default)]
struct Outputs {
    /// The most recently used comes first.
    digests: VecDeque<Digest>,
    offered: u64,
    last_use: u64,
}

impl AcceptedOutputs {
    pub(super) fn contains(&self, question: &Question, digest: Digest) -> bool {
        let mut memory = self.locked();
        let is_known = memory.by_question.get(question).is_some_and(|outputs| outputs.digests.contains(&digest));
        if is_known {
            memory.outputs(question).put_first(digest);
        }
        is_known
    }

    /// `hash` is called only if its result will be kept.
    pub(super) fn add(&self, question: &Question, hash: impl FnOnce() -> Digest) {
        let is_wanted = self.locked().outputs(question).offer();
        if is_wanted {
            let digest = hash();
            self.locked().outputs(question).put_first(digest);
        }
    }

    fn locked(&self) -> MutexGuard<'_, Memory> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Memory {
    /// Counts as a use, and makes room for a new question.
    fn outputs(&mut self, question: &Question) -> &mut Outputs {
        if self.by_question.len() >= QUESTIONS_MAX && !self.by_question.contains_key(question) {
            let oldest = self.by_question.values().map(|outputs| outputs.last_use).min();
            self.by_question.retain(|_, outputs| Some(outputs.last_use) != oldest);
        }
        self.uses += 1;
        let outputs = self.by_question.entry(question.clone()).or_default();
        outputs.last_use = self.uses;
        outputs
    }
}

impl Outputs {
    /// Returns whether a further output is worth hashing.
    fn offer(&mut self) -> bool {
        self.offered += 1;
        self.digests.len() < DIGESTS_MAX || self.offered.is_multiple_of(SAMPLED_ONE_IN)
    }

    fn put_first(&mut self, digest: Digest) {
        self.digests.retain(|known| *known != digest);
        self.digests.push_front(digest);
        self.digests.truncate(DIGESTS_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn question(answer: usize) -> Question {
        Question { tenant: String::new(), answer: answer.to_string(), comparison: String::new() }
    }

    #[test]
    fn the_least_recently_used_question_goes() {
        let accepted = AcceptedOutputs::default();
        (0..QUESTIONS_MAX).for_each(|answer| accepted.add(&question(answer), || [0; 32]));
        assert!(accepted.contains(&question(0), [0; 32]));
        accepted.add(&question(QUESTIONS_MAX), || [0; 32]);
        let known = [0, 1, 2, QUESTIONS_MAX].map(|answer| accepted.contains(&question(answer), [0; 32]));
        assert_eq!(known, [true, false, true, true]);
    }

    #[test]
    fn rare_outputs_displace_no_common_one() {
        let accepted = AcceptedOutputs::default();
        let mut hashed = 0;
        for output in 0..160 {
            accepted.add(&question(0), || {
                hashed += 1;
                [output; 32]
            });
            assert!(accepted.contains(&question(0), [0; 32]));
        }
        assert_eq!(hashed, DIGESTS_MAX + 9);
        assert_eq!((0..160).filter(|output| accepted.contains(&question(0), [*output; 32])).count(), DIGESTS_MAX);
    }
}
