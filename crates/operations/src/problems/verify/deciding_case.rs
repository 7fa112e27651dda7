//! Chooses the case that decides whether a wrong solution agrees with its folder. Each format has its own rule.

use judge_relay_judging::problem::Label;
use judge_relay_package::EXPECTATIONS_FILE;
use judge_relay_protocol::Verdict;
use judge_relay_store::problems::Version;

const WORST_FIRST: [Label; 3] = [Label::RunTimeError, Label::TimeLimitExceeded, Label::WrongAnswer];

/// The rules that need the solution to run on every case. Without one, its first failure decides.
#[derive(Clone, Copy)]
pub enum Rule {
    /// The legacy ICPC format specifies the worst failure, but its tools stop at the first one. Packages rely on both.
    FirstOrWorst,
    /// In the 2025-09 format, every failure has to fit the folder.
    Every,
}

impl Rule {
    pub fn of(version: &Version, label: Label) -> Option<Rule> {
        // That file can permit other verdicts, and we don't read it.
        let has_own_expectations = version.definition.skipped_solutions.iter().any(|one| one.path == EXPECTATIONS_FILE);
        if !WORST_FIRST.contains(&label) && label != Label::BruteForce {
            None
        } else if version.details.is_legacy_icpc() {
            Some(Rule::FirstOrWorst)
        } else {
            (version.details.is_icpc_2025 && !has_own_expectations).then_some(Rule::Every)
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
        })
    }
}
