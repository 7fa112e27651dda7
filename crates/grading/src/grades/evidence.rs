//! What's known about the problem's current version, apart from the hand-ins.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::Verdict;
use judge_relay_judging::problem::Label;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::projects::graded::{CaseResult, Graded};

#[derive(Default)]
pub struct Evidence {
    pub case_names: Vec<String>,
    /// For each language in which the problem includes sources, the language of that driver. PyPy can use Python's.
    pub drivers: BTreeMap<String, String>,
    /// The languages in which this version has accepted a submission.
    pub accepted_languages: BTreeSet<String>,
    /// The problem's own solutions that have been judged or should have been.
    pub solutions: Vec<Solution>,
    /// Why some of those have no verdict, as far as that's known.
    pub obstacles: Vec<String>,
}

/// One of the problem's own solutions, with its newest result.
#[derive(Clone, Debug, PartialEq)]
pub struct Solution {
    pub path: String,
    pub language: String,
    pub label: Label,
    pub verdict: Option<Verdict>,
    pub submission_id: Option<Uuid>,
    /// Only for a model solution.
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

/// The programs that one part of the problem can affect. Only they can vouch for it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope<'a> {
    Everyone,
    Driver(&'a str),
}

impl Solution {
    pub(super) fn is_model(&self) -> bool {
        self.label == Label::Accepted
    }

    pub(super) fn is_accepted(&self) -> bool {
        self.verdict == Some(Verdict::Accepted)
    }

    /// The numbers of the cases that it ran and failed.
    pub(super) fn failed_cases(&self) -> impl Iterator<Item = usize> {
        self.cases.iter().zip(1..).filter(|(result, _)| **result == CaseResult::Failed).map(|(_, number)| number)
    }
}

impl Evidence {
    /// The narrowest scope that a language is in.
    pub(super) fn scope_of(&self, language: &str) -> Scope<'_> {
        self.drivers.get(language).map_or(Scope::Everyone, |driver| Scope::Driver(driver))
    }

    pub(super) fn is_in(&self, scope: Scope<'_>, language: &str) -> bool {
        scope == Scope::Everyone || self.scope_of(language) == scope
    }

    /// The drivers that these hand-ins use, by language.
    pub(super) fn drivers_of<'g>(&self, class: impl Iterator<Item = &'g Graded>) -> BTreeSet<&str> {
        class.filter_map(|one| self.drivers.get(&one.language)).map(String::as_str).collect()
    }

    pub(super) fn models(&self, scope: Scope<'_>) -> impl Iterator<Item = &Solution> {
        self.solutions.iter().filter(move |one| one.is_model() && self.is_in(scope, &one.language))
    }

    /// Whether a model solution or a submission was accepted.
    pub(super) fn is_proven(&self, scope: Scope<'_>) -> bool {
        self.models(scope).any(Solution::is_accepted)
            || self.accepted_languages.iter().any(|language| self.is_in(scope, language))
    }

    /// Whether a model solution passes the case with this number. A wrong solution could match a wrong expected output.
    pub(super) fn vouches_for(&self, scope: Scope<'_>, number: usize) -> bool {
        self.models(scope).any(|model| model.cases.get(number - 1).is_some_and(|result| result.has_credit()))
    }

    pub fn has_unproven_driver(&self, language: &str) -> bool {
        self.drivers.contains_key(language) && !self.is_proven(self.scope_of(language))
    }

    pub fn unchecked(&self, graded: &[Graded]) -> Unchecked {
        let lacks_model = |scope| self.models(scope).next().is_none();
        let mut drivers = self.drivers_of(graded.iter());
        drivers.retain(|driver| lacks_model(Scope::Driver(driver)) && self.has_unproven_driver(driver));
        Unchecked {
            expected_outputs: lacks_model(Scope::Everyone),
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
