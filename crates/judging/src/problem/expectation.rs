//! What an ICPC package's `submissions.yaml` expects of a solution. It replaces the rule of the solution's folder.

use serde::{Deserialize, Serialize};

use super::scoring::Points;
use super::{Label, SkippedSolution, Solution};
use crate::Verdict;

/// The format's four verdicts for a case are written as the labels that stand for them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// Every case has to get one of these.
    pub permitted: Vec<Label>,
    /// For each list, at least one case has to get a verdict from it.
    pub required: Vec<Vec<Label>>,
    /// The lowest and the highest score.
    pub score: Option<(Points, Points)>,
    /// The time limit isn't derived from this solution, even if it has to pass every case.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_untimed: bool,
}

impl Solution {
    /// Whether a derived time limit has to leave room for it.
    pub fn bounds_time_limit(&self) -> bool {
        self.label == Label::Accepted && self.expectation.as_ref().is_none_or(|expectation| !expectation.is_untimed)
    }
}

impl SkippedSolution {
    /// The path of the entry that says which parts of this file we don't follow.
    pub const EXPECTATIONS_FILE: &str = "submissions.yaml";
    /// The path of the entry that says why we can't follow this key. A problem that has it gets no derived time limit.
    pub const TIME_LIMIT_KEY: &str = "submissions.yaml: use_for_time_limit";

    /// Whether it's about `submissions.yaml` instead of a solution.
    pub fn is_note(&self) -> bool {
        self.path == Self::EXPECTATIONS_FILE || self.path == Self::TIME_LIMIT_KEY
    }
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnmetExpectation {
    #[error("submissions.yaml doesn't permit a case with the verdict {0}")]
    NotPermitted(&'static str),
    #[error("submissions.yaml requires a case with one of these verdicts: {0}")]
    Required(String),
    #[error("submissions.yaml requires a score from {0} to {1}")]
    Score(Points, Points),
}

impl Expectation {
    /// The format's defaults. `None` stands for a folder that it doesn't define.
    pub fn of_folder(label: Option<Label>) -> Expectation {
        use Label::{Accepted, RunTimeError, TimeLimitExceeded, WrongAnswer};
        let failures = match label {
            Some(Accepted) => Vec::new(),
            Some(own @ (WrongAnswer | TimeLimitExceeded | RunTimeError)) => vec![own],
            Some(Label::BruteForce) => vec![TimeLimitExceeded, RunTimeError],
            Some(Label::Rejected | Label::PartiallyAccepted) | None => {
                vec![WrongAnswer, TimeLimitExceeded, RunTimeError]
            }
        };
        let has_to_fail = !matches!(label, Some(Accepted | Label::PartiallyAccepted) | None);
        Expectation {
            permitted: std::iter::once(Accepted).chain(failures.iter().copied()).collect(),
            required: if has_to_fail { vec![failures] } else { Vec::new() },
            score: None,
            is_untimed: false,
        }
    }

    pub fn permits(&self, verdict: Verdict) -> bool {
        self.permitted.iter().any(|label| label.agrees_with(verdict))
    }

    /// `verdicts` are those of the cases. A pass-fail problem has no score.
    pub fn check(&self, verdicts: &[Verdict], score: Option<Points>) -> Result<(), UnmetExpectation> {
        if let Some(verdict) = verdicts.iter().find(|verdict| !self.permits(**verdict)) {
            return Err(UnmetExpectation::NotPermitted(verdict.as_str()));
        }
        let occurs = |label: &Label| verdicts.iter().any(|verdict| label.agrees_with(*verdict));
        if let Some(labels) = self.required.iter().find(|labels| !labels.iter().any(occurs)) {
            let names: Vec<&str> = labels.iter().map(|label| label.as_str()).collect();
            return Err(UnmetExpectation::Required(names.join(", ")));
        }
        match self.score.zip(score) {
            Some(((lowest, highest), score)) if !(lowest..=highest).contains(&score) => {
                Err(UnmetExpectation::Score(lowest, highest))
            }
            _ => Ok(()),
        }
    }
}
