//! Each condition is tried on a class that misses it, and on the class that looks most like it and meets it.

use judge_relay_judging::Verdict::{self, Accepted, CompileError, TimeLimitExceeded, WrongAnswer};

use super::Condition::{DriverWorks, Solvable, SomeoneEarns};
use super::*;
use crate::grades::warning::{Warning, explain};
use crate::projects::graded::CaseResult::{self, Failed, Passed};

const RIGHT: [CaseResult; 2] = [Passed, Passed];
const HALF: [CaseResult; 2] = [Passed, Failed];
const WRONG: [CaseResult; 2] = [Failed, Failed];

/// Each passed case earns a point.
fn batch(hand_ins: &[(&str, [CaseResult; 2])]) -> Batch {
    let one = |(language, cases): &(&str, [CaseResult; 2])| Graded {
        verdict: Some(if *cases == RIGHT { "accepted" } else { "wrong_answer" }.to_owned()),
        score: (cases.iter().filter(|result| **result == Passed).count() as f64).try_into().ok(),
        language: (*language).to_owned(),
        cases: cases.to_vec(),
        ..Graded::default()
    };
    Batch { graded: hand_ins.iter().map(one).collect(), ..Batch::default() }
}

fn with_models(models: &[(&str, Option<Verdict>)]) -> Evidence {
    let model = |(language, verdict): &(&str, Option<Verdict>)| Solution {
        path: format!("model.{language}"),
        language: (*language).to_owned(),
        verdict: *verdict,
        submission_id: None,
        cases: if *verdict == Some(WrongAnswer) { HALF.to_vec() } else { Vec::new() },
        message: String::new(),
    };
    let case_names = vec!["odd".to_owned(), "even".to_owned()];
    Evidence { case_names, models: models.iter().map(model).collect(), ..Evidence::default() }
}

fn with_drivers(models: &[(&str, Option<Verdict>)]) -> Evidence {
    let drivers = [("c", "c"), ("python", "python"), ("pypy", "python")];
    let drivers = drivers.map(|(language, driver)| (language.to_owned(), driver.to_owned())).into();
    Evidence { drivers, ..with_models(models) }
}

fn missing(batch: &Batch, evidence: &Evidence) -> Vec<Condition> {
    missing_conditions(batch, evidence).into_iter().collect()
}

#[test]
fn one_model_must_pass_and_none_may_be_wrong() {
    for (verdicts, is_proven) in [
        (&[Some(Accepted)][..], true),
        (&[Some(Accepted), Some(TimeLimitExceeded), Some(CompileError), None], true),
        (&[Some(Accepted), Some(WrongAnswer)], false),
        (&[Some(WrongAnswer)], false),
        (&[Some(TimeLimitExceeded)], false),
        (&[None], false),
    ] {
        let models = Vec::from_iter(verdicts.iter().map(|verdict| ("c", *verdict)));
        // Accepted students don't make up for a failing model solution.
        let evidence = Evidence { students: 1, accepted_students: 1, ..with_models(&models) };
        let expected = if is_proven { vec![] } else { vec![Solvable] };
        assert_eq!(missing(&batch(&[("c", RIGHT)]), &evidence), expected, "{verdicts:?}");
    }
}

#[test]
fn without_a_model_one_in_ten_must_be_accepted() {
    for (accepted_students, students, is_proven) in
        [(1, 10, true), (1, 11, false), (3, 30, true), (1, 30, false), (0, 1, false)]
    {
        let evidence = Evidence { students, accepted_students, ..with_models(&[]) };
        assert_eq!(missing(&batch(&[("c", HALF)]), &evidence).is_empty(), is_proven, "{students}");
    }
}

#[test]
fn a_class_that_proves_its_own_drivers_ignores_other_courses() {
    let mut evidence = with_drivers(&[("python", Some(Accepted))]);
    let class = batch(&[("pypy", WRONG), ("c", WRONG), ("c", RIGHT)]).graded;
    assert!(!evidence.proves_every_driver());
    evidence.accepted_languages = ["c".to_owned()].into();
    assert!(evidence.proves_every_driver() && !evidence.depends_on_other_submissions(&class));
    assert!(evidence.depends_on_other_submissions(&class[..2]));
    assert!(!evidence.depends_on_other_submissions(&class[..1]));
}

#[test]
fn a_driver_withholds_only_the_grades_in_its_language() {
    let mut class = batch(&[("c", HALF), ("pypy", HALF), ("java", HALF)]);
    let mut evidence = with_drivers(&[("python", Some(Accepted)), ("c", Some(CompileError))]);
    assert_eq!(missing(&class, &evidence), [DriverWorks("c".to_owned())]);
    class.withhold(&missing_conditions(&class, &evidence), &evidence);
    let withheld = Vec::from_iter(class.graded.iter().map(|one| one.withheld));
    assert_eq!(withheld, [Some(Withheld::Unproven), None, None]);

    evidence.accepted_languages.insert("c".to_owned());
    assert_eq!(missing(&class, &evidence), []);
}

#[test]
fn one_of_three_must_earn_something() {
    let evidence = with_models(&[("c", Some(Accepted))]);
    let zeros = |count| batch(&vec![("c", WRONG); count]);
    assert_eq!(missing(&zeros(3), &evidence), [SomeoneEarns]);
    assert_eq!(missing(&Batch { replaced: 1, ..zeros(2) }, &evidence), [SomeoneEarns]);
    assert_eq!(missing(&zeros(2), &evidence), []);
    assert_eq!(missing(&Batch { is_cleared: true, ..zeros(3) }, &evidence), []);
    assert_eq!(missing(&batch(&[("c", WRONG), ("c", WRONG), ("c", HALF)]), &evidence), []);
}

#[test]
fn a_confirmation_covers_only_its_condition() {
    let mut evidence = with_drivers(&[("c", Some(WrongAnswer))]);
    evidence.confirmed = [Solvable, DriverWorks("c".to_owned())].into();
    let class = batch(&[("c", WRONG), ("c", WRONG), ("python", WRONG)]);
    assert_eq!(missing(&class, &evidence), [DriverWorks("python".to_owned()), SomeoneEarns]);
}

#[test]
fn only_verdicts_of_the_current_version_need_a_proof() {
    let mut class = batch(&[("c", WRONG); 4]);
    class.graded[0].withheld = Some(Withheld::Outdated);
    class.graded[1].is_verdict_kept = true;
    class.graded[2].is_excluded = true;
    class.graded[3].verdict = None;
    assert_eq!(missing(&class, &with_drivers(&[("c", Some(WrongAnswer))])), []);
}

#[test]
fn a_warning_names_the_cases_that_most_hand_ins_fail() {
    let class = batch(&[("c", HALF), ("c", WRONG), ("python", [Failed, Passed]), ("python", [Failed, Passed])]);
    let hand_ins = Vec::from_iter(class.current());
    let details =
        |condition| Vec::from_iter(explain(&condition, &hand_ins, &with_drivers(&[])).iter().map(Warning::details));
    assert_eq!(details(Solvable), [Some("cases that 3 of 4 hand-ins fail: 1 (odd)".to_owned())]);
    assert_eq!(details(DriverWorks("c".to_owned())), [Some("cases that 2 of 2 hand-ins fail: 2 (even)".to_owned())]);
}
