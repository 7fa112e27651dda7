//! What's known about the problem's current version, apart from the download.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::Verdict;
use judge_relay_judging::problem::Label;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::proof::Condition;
use crate::projects::graded::{CaseResult, Graded};

#[derive(Default)]
pub struct Evidence {
    pub case_names: Vec<String>,
    /// For each language in which the problem includes sources, the language of that driver. PyPy can use Python's.
    pub drivers: BTreeMap<String, String>,
    /// The languages in which this version has accepted a submission, as far as they're needed to prove the drivers.
    pub accepted_languages: BTreeSet<String>,
    /// The number of the course's students whom this version has judged, and the number that it has accepted. Only
    /// needed if there's no model solution.
    pub students: usize,
    pub accepted_students: usize,
    /// The model solutions that can be run.
    pub models: Vec<Solution>,
    /// Why some of those have no verdict, as far as that's known.
    pub obstacles: Vec<String>,
    /// The conditions that the teacher has confirmed for this version and course.
    pub confirmed: BTreeSet<Condition>,
}

/// A model solution, with its newest result.
#[derive(Clone, Debug, PartialEq)]
pub struct Solution {
    pub path: String,
    pub language: String,
    pub verdict: Option<Verdict>,
    pub submission_id: Option<Uuid>,
    /// Empty unless it has failed.
    pub cases: Vec<CaseResult>,
    /// What the compiler, the checker or the program said about a failure.
    pub message: String,
}

/// The parts of the problem that no model solution covers. This isn't a sign of a mistake.
#[derive(Debug, Default, PartialEq, Serialize, ToSchema)]
#[schema(as = UncheckedParts)]
pub struct Unchecked {
    /// Whether nothing has checked the expected outputs, because the problem has no model solution that can be run.
    pub expected_outputs: bool,
    /// The hand-ins' languages that have their own driver, but neither a model solution nor an accepted submission.
    pub drivers: Vec<String>,
}

impl Solution {
    pub(super) fn is_accepted(&self) -> bool {
        self.verdict == Some(Verdict::Accepted)
    }

    /// Whether its output was rejected.
    pub(super) fn is_wrong(&self) -> bool {
        self.verdict.is_some_and(|verdict| Label::WrongAnswer.agrees_with(verdict))
    }
}

/// The language of each result that the current version has accepted.
pub fn accepted_languages<'a>(graded: impl IntoIterator<Item = &'a Graded>) -> impl Iterator<Item = &'a String> {
    graded.into_iter().filter(|one| one.is_current() && one.is_accepted()).map(|one| &one.language)
}

impl Evidence {
    pub(super) fn driver_of(&self, language: &str) -> Option<&str> {
        self.drivers.get(language).map(String::as_str)
    }

    /// Whether a model solution or a submission that uses this driver was accepted.
    pub(super) fn has_accepted_with(&self, driver: &str) -> bool {
        let of_models = self.models.iter().filter(|model| model.is_accepted()).map(|model| &model.language);
        of_models.chain(&self.accepted_languages).any(|language| self.driver_of(language) == Some(driver))
    }

    pub fn proves_every_driver(&self) -> bool {
        self.drivers.values().all(|driver| self.has_accepted_with(driver))
    }

    /// Whether a current result depends on a driver that neither a model solution nor one of these results proves. Only
    /// then do the verdicts of other courses matter.
    pub fn depends_on_other_submissions(&self, graded: &[Graded]) -> bool {
        let of_models = self.models.iter().filter(|model| model.is_accepted()).map(|model| &model.language);
        let accepted = of_models.chain(accepted_languages(graded));
        let proven = BTreeSet::from_iter(accepted.filter_map(|language| self.driver_of(language)));
        let current = graded.iter().filter(|one| one.is_current());
        current.filter_map(|one| self.driver_of(&one.language)).any(|driver| !proven.contains(driver))
    }

    pub fn unchecked(&self, graded: &[Graded]) -> Unchecked {
        let has_model = |driver: &str| self.models.iter().any(|model| self.driver_of(&model.language) == Some(driver));
        let mut drivers = BTreeSet::from_iter(graded.iter().filter_map(|one| self.driver_of(&one.language)));
        drivers.retain(|driver| !has_model(driver) && !self.has_accepted_with(driver));
        Unchecked {
            expected_outputs: self.models.is_empty(),
            drivers: drivers.into_iter().map(str::to_owned).collect(),
        }
    }
}

impl Unchecked {
    /// For the terminal.
    pub fn note(&self) -> Option<String> {
        if self.expected_outputs {
            let note = "Nothing has checked the expected outputs, because the problem has no model solution that can \
                        be run. Add one in submissions/accepted.";
            return Some(note.to_owned());
        }
        let languages = self.drivers.join(", ");
        (!languages.is_empty()).then(|| format!("No model solution has checked the driver for: {languages}."))
    }
}
