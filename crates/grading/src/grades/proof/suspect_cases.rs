//! Finds the cases whose expected output may be wrong although the problem counts as proven. It withholds no grade,
//! because a class can also share a mistake.

use std::collections::BTreeMap;

use crate::grades::evidence::{Evidence, Solution};
use crate::grades::warning::{NamedCase, Warning};
use crate::projects::graded::{CaseResult, Graded};

/// It takes this many programs to agree on an output.
const AGREEING_MIN: usize = 2;

/// Warns of each case that most of the hand-ins fail, if most of those print the same and no model solution passes it.
/// The programs that are really wrong fail a wrong case too, each in its own way.
pub fn find(hand_ins: &[&Graded], evidence: &Evidence) -> Vec<Warning> {
    let has_run = |one: &&&Graded| one.cases.iter().any(|result| *result != CaseResult::NotRun);
    let total = hand_ins.iter().filter(has_run).count();
    let mut outputs_by_case: BTreeMap<usize, BTreeMap<u64, usize>> = BTreeMap::new();
    for (number, output) in hand_ins.iter().flat_map(|one| &one.wrong_outputs) {
        *outputs_by_case.entry(*number).or_default().entry(*output).or_default() += 1;
    }
    let warning = |(number, outputs): (usize, BTreeMap<u64, usize>)| {
        let has_failed = |one: &&&Graded| one.cases_not_passed().any(|failed| failed == number);
        let failed = Vec::from_iter(hand_ins.iter().filter(has_failed).map(|one| one.id));
        // The judge keeps only a few outputs of a program that fails many cases.
        let known: usize = outputs.values().sum();
        let agreeing = outputs.into_values().max()?;
        let passes = |model: &Solution| model.is_accepted() || model.cases.get(number - 1) == Some(&CaseResult::Passed);
        let is_suspect = 2 * failed.len() > total
            && 2 * agreeing > known
            && agreeing >= AGREEING_MIN
            && !evidence.models.iter().any(passes);
        let case = NamedCase { number, name: evidence.case_names.get(number - 1)?.clone() };
        is_suspect.then_some(Warning::SuspectCase { case, failed, agreeing, total })
    };
    outputs_by_case.into_iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use judge_relay_judging::Verdict;

    use super::CaseResult::{Failed, NotRun, Passed};
    use super::*;

    /// Each character is a hand-in's result in the second case: `+` passes it, `-` didn't compile, `?` fails it with an
    /// unknown output, and a letter is a wrong output.
    fn warnings(class: &str, models: Vec<Solution>) -> Vec<String> {
        let hand_in = |result: char| match result {
            '+' => Graded { cases: vec![Passed, Passed], ..Graded::default() },
            '-' => Graded { cases: vec![NotRun, NotRun], ..Graded::default() },
            '?' => Graded { cases: vec![Passed, Failed], ..Graded::default() },
            _ => {
                Graded { cases: vec![Passed, Failed], wrong_outputs: [(2, result.into())].into(), ..Graded::default() }
            }
        };
        let hand_ins = Vec::from_iter(class.chars().map(hand_in));
        let case_names = vec!["odd".to_owned(), "outlier".to_owned()];
        let evidence = Evidence { case_names, models, ..Evidence::default() };
        find(&Vec::from_iter(&hand_ins), &evidence).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn most_must_fail_and_most_of_those_must_agree() {
        for class in ["aa", "aa+", "aab+", "aa+--", "aa???+"] {
            assert_eq!(warnings(class, Vec::new()).len(), 1, "{class}");
        }
        for class in ["a", "a??", "aa++", "abc+", "aabb+", "aabc", "++", ""] {
            assert_eq!(warnings(class, Vec::new()), [""; 0], "{class}");
        }
        let warning = &warnings("aab+", Vec::new())[0];
        assert!(warning.starts_with("case 2 (outlier) may be wrong: 3 of 4 hand-ins fail it, 2 of them"), "{warning}");
    }

    #[test]
    fn a_model_solution_that_passes_the_case_clears_it() {
        for (verdict, cases, is_suspect) in [
            (Some(Verdict::Accepted), vec![], false),
            (Some(Verdict::WrongAnswer), vec![Failed, Passed], false),
            (Some(Verdict::WrongAnswer), vec![Passed, Failed], true),
            (None, vec![], true),
        ] {
            let (path, language, message) = Default::default();
            let model = Solution { path, language, verdict, submission_id: None, cases, message };
            assert_eq!(!warnings("aaa", vec![model]).is_empty(), is_suspect, "{verdict:?}");
        }
    }
}
