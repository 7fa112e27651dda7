//! Chooses the case that decides whether a wrong solution agrees with its folder. Each format has its own rule.

use judge_relay_judging::problem::{Expectation, Label};
use judge_relay_protocol::Verdict;
use judge_relay_store::problems::Version;

use super::plan::{Entry, Stage};

const WORST_FIRST: [Label; 3] = [Label::RunTimeError, Label::TimeLimitExceeded, Label::WrongAnswer];

/// The rules that need the solution to run on every case. Without one, its first failure decides.
#[derive(Clone, Copy)]
pub enum Rule<'a> {
    /// The legacy ICPC format specifies the worst failure, but its tools stop at the first one. Packages rely on both.
    FirstOrWorst,
    /// In the 2025-09 format, every failure has to fit the folder.
    Every,
    /// The package's `submissions.yaml` says which failures fit.
    Stated(&'a Expectation),
}

impl<'a> Rule<'a> {
    pub fn of(version: &'a Version, entry: &Entry) -> Option<Rule<'a>> {
        let is_solution = matches!(entry.stage, Stage::Measure | Stage::Solutions);
        let solution = version.definition.solutions.get(entry.index).filter(|_| is_solution)?;
        if let Some(expectation) = &solution.expectation {
            Some(Rule::Stated(expectation))
        } else if !WORST_FIRST.contains(&entry.label) && entry.label != Label::BruteForce {
            None
        } else if version.details.is_legacy_icpc() {
            Some(Rule::FirstOrWorst)
        } else {
            version.details.is_icpc_2025.then_some(Rule::Every)
        }
    }

    /// `verdicts` has the index and the verdict of each case. Returns `None` if no case has failed.
    pub fn apply(self, label: Label, verdicts: &[(usize, Verdict)]) -> Option<(usize, Verdict)> {
        let fits = |label: Label, (_, verdict): &(usize, Verdict)| label.agrees_with(*verdict);
        let failures = || verdicts.iter().copied().filter(|case| WORST_FIRST.iter().any(|kind| fits(*kind, case)));
        let first = failures().next()?;
        Some(match self {
            Rule::FirstOrWorst if fits(label, &first) => first,
            Rule::FirstOrWorst => WORST_FIRST.iter().find_map(|kind| failures().find(|case| fits(*kind, case)))?,
            Rule::Every => failures().find(|case| !fits(label, case)).unwrap_or(first),
            Rule::Stated(expectation) => failures().find(|case| !expectation.permits(case.1)).unwrap_or(first),
        })
    }
}
