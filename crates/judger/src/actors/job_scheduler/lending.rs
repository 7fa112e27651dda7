//! Tells whether a step has run beside a borrowed slot of its sandbox, without a visit to the other steps.

use std::collections::BTreeSet;

use crate::scheduling::JobNumber;

#[derive(Default)]
pub struct Lending {
    /// The jobs that run more than one step.
    borrowers: BTreeSet<JobNumber>,
    /// How often a borrower was seen.
    sightings: u64,
}

/// A point in the history of one [`Lending`].
#[derive(Clone, Copy)]
pub struct Mark(u64);

impl Lending {
    pub fn mark(&self) -> Mark {
        Mark(self.sightings)
    }

    pub fn had_borrower_since(&self, mark: Mark) -> bool {
        self.sightings > mark.0
    }

    /// To be called whenever a job has started or ended steps. Precompiling a file slows its neighbours as a
    /// borrower does, so it counts as one.
    pub fn note(&mut self, job: JobNumber, running_steps: usize, is_precompiling: bool) {
        if running_steps > 1 {
            self.borrowers.insert(job);
        } else {
            self.borrowers.remove(&job);
        }
        if is_precompiling || !self.borrowers.is_empty() {
            self.sightings += 1;
        }
    }

    /// The jobs that are still in the sandbox must then be noted again.
    pub fn forget_borrowers(&mut self) {
        self.borrowers.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_overlap_counts() {
        let mut lending = Lending::default();
        let mut start = |job, running_steps| {
            let mark = lending.mark();
            lending.note(job, running_steps, false);
            mark
        };
        let before = start(1, 1);
        let borrower = start(2, 2);
        let during = start(3, 1);
        let after = start(2, 1);
        let had_borrower = [before, borrower, during, after].map(|mark| lending.had_borrower_since(mark));
        assert_eq!(had_borrower, [true, true, true, false]);

        lending.note(1, 1, true);
        assert!(lending.had_borrower_since(after));
    }
}
