//! No grades until the problem is proven. A wrong problem gives every student a wrong verdict that looks reliable.

pub mod suspect_cases;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::evidence::{Evidence, Solution};
use crate::projects::graded::{Graded, Withheld};

/// Without a model solution, one in this many students must be accepted.
const STUDENTS_PER_ACCEPT: usize = 10;
/// If this many hand-ins were judged, one of them must have earned something.
pub const JUDGED_MIN: usize = 3;

/// What must be true before a hand-in gets a grade. Stored confirmations contain its JSON.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Condition {
    /// The model solutions show that the problem can be solved, or else enough students do.
    Solvable,
    /// A program that uses the driver of this language is accepted.
    DriverWorks(String),
    /// The download is meant for this problem.
    SomeoneEarns,
}

/// The hand-ins of one download.
#[derive(Default)]
pub struct Batch {
    pub graded: Vec<Graded>,
    /// The number of its hand-ins that the stored grading doesn't have, because they're held or have been replaced.
    pub replaced: usize,
    /// Whether it has already met [`Condition::SomeoneEarns`] with this version, or the teacher has waived that.
    pub is_cleared: bool,
}

/// The conditions that are neither met nor confirmed.
pub fn missing_conditions(batch: &Batch, evidence: &Evidence) -> BTreeSet<Condition> {
    let judged = Vec::from_iter(batch.current());
    let mut missing = BTreeSet::new();
    if judged.is_empty() {
        return missing;
    }

    let is_solvable = if evidence.models.is_empty() {
        evidence.accepted_students * STUDENTS_PER_ACCEPT >= evidence.students
    } else {
        evidence.models.iter().any(Solution::is_accepted) && !evidence.models.iter().any(Solution::is_wrong)
    };
    if !is_solvable {
        missing.insert(Condition::Solvable);
    }

    let drivers = judged.iter().filter_map(|one| evidence.driver_of(&one.language));
    let unproven = drivers.filter(|driver| !evidence.has_accepted_with(driver));
    missing.extend(unproven.map(|driver| Condition::DriverWorks(driver.to_owned())));

    if judged.len() + batch.replaced >= JUDGED_MIN && !batch.has_earned() && !batch.is_cleared {
        missing.insert(Condition::SomeoneEarns);
    }

    &missing - &evidence.confirmed
}

impl Condition {
    /// Whether a hand-in in this language depends on it.
    pub(super) fn covers(&self, language: &str, evidence: &Evidence) -> bool {
        match self {
            Condition::DriverWorks(driver) => evidence.driver_of(language) == Some(driver.as_str()),
            Condition::Solvable | Condition::SomeoneEarns => true,
        }
    }
}

impl Batch {
    pub fn current(&self) -> impl Iterator<Item = &Graded> {
        self.graded.iter().filter(|one| one.is_current())
    }

    pub fn has_earned(&self) -> bool {
        self.current().any(|one| !one.is_zero())
    }

    /// Withholds the grades that depend on these conditions.
    pub fn withhold(&mut self, missing: &BTreeSet<Condition>, evidence: &Evidence) {
        for one in self.graded.iter_mut().filter(|one| one.is_current()) {
            if missing.iter().any(|condition| condition.covers(&one.language, evidence)) {
                one.withheld = Some(Withheld::Unproven);
            }
        }
    }
}
