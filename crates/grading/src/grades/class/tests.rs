//! Each warning is tried on a class with a faulty problem, and on the healthy class that looks most like it.

use super::CaseResult::{Failed, NotRun, Partial, Passed};
use super::*;
use crate::grades::evidence::Unchecked;
use crate::projects::causes::{Diagnosis, Symptoms};

const RIGHT: &[CaseResult] = &[Passed, Passed];
const HALF: &[CaseResult] = &[Passed, Failed];
const WRONG: &[CaseResult] = &[Failed, Failed];

/// Each passed case earns a point.
fn students(count: usize, language: &str, cases: &[CaseResult]) -> Vec<Graded> {
    let passed = cases.iter().filter(|result| **result == Passed).count();
    let one = Graded {
        verdict: Some(if passed == 2 { "accepted" } else { "wrong_answer" }.to_owned()),
        score: (passed as f64).try_into().ok(),
        language: language.to_owned(),
        cases: cases.to_vec(),
        ..Graded::default()
    };
    vec![one; count]
}

fn not_compiling(count: usize, error_site: ErrorSite) -> Vec<Graded> {
    students(count, "c", &[]).into_iter().map(|one| Graded { error_site, ..one }).collect()
}

/// Each has its error on another line.
fn with_errors(errors: &[&str], error_site: ErrorSite) -> Vec<Graded> {
    let one = |(line, error)| {
        let compile_message = &format!("solution.c:{line}:1: error: {error}");
        let diagnosis = Diagnosis::of(&Symptoms { verdict: "compile_error", compile_message, ..Symptoms::default() });
        Graded { diagnosis, ..not_compiling(1, error_site).remove(0) }
    };
    errors.iter().enumerate().map(one).collect()
}

fn model(language: &str, cases: &[CaseResult]) -> Solution {
    Solution {
        path: format!("model.{language}"),
        language: language.to_owned(),
        label: Label::Accepted,
        verdict: Some(if cases == RIGHT { Verdict::Accepted } else { Verdict::WrongAnswer }),
        submission_id: None,
        cases: cases.to_vec(),
        message: String::new(),
    }
}

fn without_drivers(solutions: &[Solution]) -> Evidence {
    let case_names = vec!["odd".to_owned(), "even".to_owned()];
    Evidence { case_names, solutions: solutions.to_vec(), ..Evidence::default() }
}

fn with_drivers(solutions: &[Solution]) -> Evidence {
    let drivers = [("c", "c"), ("python", "python"), ("pypy", "python")];
    let drivers = drivers.map(|(language, driver)| (language.to_owned(), driver.to_owned())).into();
    Evidence { drivers, ..without_drivers(solutions) }
}

/// The warnings, and a letter for each hand-in: `.` if its grade is trusted, `w` if it's withheld, `p` if the problem
/// is doubted, or else the number of its doubted case.
fn reviewed_with(groups: &[Vec<Graded>], evidence: &Evidence, writes_zeros: bool) -> (Vec<Warning>, String) {
    let mut class = groups.concat();
    for (number, one) in class.iter_mut().enumerate() {
        one.program.user = number.to_string();
    }
    let warnings = review(&mut class, evidence, writes_zeros);
    let mark = |one: &Graded| match one.caveat {
        _ if one.withheld == Some(Withheld::UnprovenZero) => "w".to_owned(),
        Some(Caveat::Problem) => "p".to_owned(),
        Some(Caveat::Case(number)) => number.to_string(),
        None => ".".to_owned(),
    };
    (warnings, class.iter().map(mark).collect())
}

fn reviewed(groups: &[Vec<Graded>], evidence: &Evidence) -> (Vec<Warning>, String) {
    reviewed_with(groups, evidence, false)
}

#[track_caller]
fn assert_healthy(groups: &[Vec<Graded>], evidence: &Evidence) {
    assert_eq!(reviewed(groups, evidence), (Vec::new(), ".".repeat(groups.concat().len())));
}

fn even() -> Vec<NamedCase> {
    vec![NamedCase { number: 2, name: "even".to_owned() }]
}

fn c_earns_nothing(withheld: usize) -> Vec<Warning> {
    vec![Warning::NobodyEarnsIn { language: "c".to_owned(), usual_cause: None }, Warning::ZerosWithheld(withheld)]
}

#[test]
fn a_case_that_ten_fail_needs_a_pass() {
    let no_model = without_drivers(&[]);
    let warning = Warning::AllFailCases { cases: even() };
    let class = [students(10, "c", HALF), students(1, "c", &[Passed, NotRun])];
    assert_eq!(reviewed(&class, &no_model), (vec![warning.clone()], "2222222222.".to_owned()));
    let two_drivers = [students(5, "c", HALF), students(5, "python", HALF)];
    assert_eq!(reviewed(&two_drivers, &with_drivers(&[])).0, std::slice::from_ref(&warning));
    let wrong_solution = Solution { label: Label::WrongAnswer, ..model("c", &[Failed, Passed]) };
    assert_eq!(reviewed(&class, &without_drivers(&[wrong_solution])).0, [warning]);

    assert_healthy(&[students(9, "c", HALF), students(1, "c", &[Passed, NotRun])], &no_model);
    assert_healthy(&[students(10, "c", HALF), students(1, "python", RIGHT)], &no_model);
    assert_healthy(&[students(10, "c", HALF), students(1, "c", &[Passed, Partial])], &no_model);
    assert_healthy(&[students(30, "c", HALF)], &without_drivers(&[model("python", RIGHT)]));
}

#[test]
fn only_a_drivers_language_vouches_for_it() {
    let class = [students(10, "c", HALF), students(1, "python", HALF), students(1, "python", RIGHT)];
    let in_python = || with_drivers(&[model("python", RIGHT)]);
    let warning = Warning::AllFailCasesIn { language: "c".to_owned(), cases: even() };
    assert_eq!(reviewed(&class, &in_python()), (vec![warning], "2222222222..".to_owned()));

    assert_healthy(&class, &with_drivers(&[model("c", RIGHT)]));
    assert_healthy(&class, &Evidence { accepted_languages: ["c".to_owned()].into(), ..in_python() });
    assert_healthy(&[students(10, "c", HALF), students(1, "c", &[Failed, Passed])], &in_python());
    assert_healthy(&[students(10, "python", HALF)], &with_drivers(&[model("pypy", RIGHT)]));
}

#[test]
fn a_failed_model_is_named_once() {
    let failed = model("c", HALF);
    let warnings = vec![Warning::ModelIsWrong { model: failed.clone(), cases: even() }];
    for count in [1, 10] {
        let class = [students(count, "c", HALF)];
        assert_eq!(
            reviewed(&class, &with_drivers(std::slice::from_ref(&failed))),
            (warnings.clone(), "2".repeat(count))
        );
    }
}

#[test]
fn a_model_that_fails_a_confirmed_case_points_to_its_driver() {
    let failed = model("c", HALF);
    let class = [students(1, "c", HALF), students(1, "python", HALF)];
    let solutions = [failed.clone(), model("python", RIGHT)];
    let warning = Warning::ModelIsWrongIn { language: "c".to_owned(), model: failed.clone(), cases: even() };
    assert_eq!(reviewed(&class, &with_drivers(&solutions)), (vec![warning], "2.".to_owned()));

    for evidence in [
        without_drivers(&solutions),
        with_drivers(&[failed.clone(), model("python", HALF)]),
        with_drivers(&[failed.clone(), model("c", RIGHT)]),
    ] {
        assert_eq!(reviewed(&class, &evidence).0[0], Warning::ModelIsWrong { model: failed.clone(), cases: even() });
    }
}

#[test]
fn a_slow_model_only_concerns_its_language() {
    let slow = Solution { verdict: Some(Verdict::TimeLimitExceeded), ..model("python", HALF) };
    let warnings = [Warning::ModelIsAborted { model: slow.clone(), cases: even() }];
    let with_fast_model = without_drivers(&[slow.clone(), model("c", RIGHT)]);
    assert_eq!(reviewed(&[students(1, "python", HALF)], &with_fast_model).0, warnings);
    assert_eq!(reviewed(&[students(1, "c", HALF)], &without_drivers(&[slow])).0, warnings);
    assert_healthy(&[students(1, "c", HALF), students(1, "python", RIGHT)], &with_fast_model);
}

#[test]
fn a_wrong_solution_may_fail_in_any_way() {
    let class = [students(1, "c", RIGHT)];
    let slow = |cases| without_drivers(&[Solution { label: Label::TimeLimitExceeded, ..model("c", cases) }]);
    assert_eq!(reviewed(&class, &slow(RIGHT)).0, [Warning::WrongSolutionsPass { paths: vec!["model.c".to_owned()] }]);
    assert_healthy(&class, &slow(HALF));
}

#[test]
fn an_unjudged_solution_withholds_nothing() {
    let waiting = with_drivers(&[Solution { verdict: None, ..model("c", &[]) }]);
    let warning = Warning::Unverified { paths: vec!["model.c".to_owned()], obstacles: Vec::new() };
    assert_eq!(reviewed(&[students(2, "c", WRONG)], &waiting), (vec![warning], "..".to_owned()));
}

#[test]
fn a_class_of_zeros_needs_a_pass() {
    let in_python = [model("python", RIGHT)];
    let three = [students(3, "c", WRONG)];
    for (evidence, writes_zeros, marks) in [
        (without_drivers(&[]), false, "www"),
        (without_drivers(&[]), true, "ppp"),
        (without_drivers(&in_python), false, "ppp"),
        (with_drivers(&in_python), false, "www"),
        (with_drivers(&[model("c", RIGHT)]), false, "ppp"),
    ] {
        let (warnings, came) = reviewed_with(&three, &evidence, writes_zeros);
        assert_eq!((&warnings[0], came.as_str()), (&Warning::NobodyEarns { count: 3, usual_cause: None }, marks));
    }
    let with_own_mistake = [not_compiling(2, ErrorSite::Driver), not_compiling(1, ErrorSite::OwnFile)];
    assert_eq!(reviewed(&with_own_mistake, &with_drivers(&[])).1, "ww.");
    assert_healthy(&[students(2, "c", WRONG)], &without_drivers(&[]));
    assert_healthy(&[students(3, "c", WRONG), students(1, "c", HALF)], &without_drivers(&in_python));
}

#[test]
fn an_error_in_a_driver_that_never_worked_gives_no_zero() {
    let in_python = with_drivers(&[model("python", RIGHT)]);
    let others = students(1, "python", RIGHT);
    let class = [not_compiling(1, ErrorSite::Driver), not_compiling(1, ErrorSite::OwnFile), others.clone()];
    assert_eq!(reviewed(&class, &in_python), (c_earns_nothing(1), "w..".to_owned()));

    assert_healthy(&class, &with_drivers(&[model("c", RIGHT)]));
    assert_healthy(&[not_compiling(1, ErrorSite::Driver), students(1, "c", HALF)], &in_python);
    let passes_only_a_sample = vec![Graded { score: None, ..students(1, "c", HALF).remove(0) }];
    assert_healthy(&[not_compiling(1, ErrorSite::Driver), passes_only_a_sample], &in_python);
    assert_healthy(&[not_compiling(3, ErrorSite::OwnFile), others], &in_python);
}

#[test]
fn a_driver_can_cause_errors_in_the_students_files() {
    let in_python = with_drivers(&[model("python", RIGHT)]);
    let others = students(1, "python", RIGHT);
    let same = |count| with_errors(&vec!["unknown type name 'node'"; count], ErrorSite::DependentFile);
    let in_both = with_errors(&["expected ';' before 'int'"], ErrorSite::Both);
    let broken_model = with_drivers(&[Solution { verdict: Some(Verdict::CompileError), ..model("c", &[]) }]);
    assert_eq!(reviewed(&[same(2), others.clone()], &in_python).1, "ww.");
    assert_eq!(reviewed(&[same(4)], &in_python).1, "wwww");
    assert_eq!(reviewed(&[in_both.clone(), others.clone()], &in_python).1, "w.");
    assert_eq!(reviewed(&[same(1)], &broken_model).1, "w");
    assert_eq!(reviewed(&[in_both, not_compiling(1, ErrorSite::Driver)], &in_python).1, ".w");
    assert_eq!(reviewed(&[not_compiling(1, ErrorSite::OwnFile)], &broken_model).1, ".");

    let typos = with_errors(&["'a' undeclared", "'b' undeclared", "expected ';'"], ErrorSite::DependentFile);
    assert_healthy(&[typos, others.clone()], &in_python);
    assert_healthy(&[with_errors(&["expected ';'"; 3], ErrorSite::OwnFile), others.clone()], &in_python);
    assert_healthy(&[same(3), students(1, "c", HALF)], &in_python);
    assert_healthy(&[same(3), others], &with_drivers(&[model("c", RIGHT)]));
}

#[test]
fn wrong_answers_need_three_zeros_or_a_failed_model_to_blame_a_driver() {
    let in_python = [model("python", RIGHT)];
    let class = |count| [students(count, "c", WRONG), students(1, "python", RIGHT)];
    assert_eq!(reviewed(&class(3), &with_drivers(&in_python)), (c_earns_nothing(3), "www.".to_owned()));
    assert_eq!(reviewed(&class(1), &with_drivers(&[model("c", WRONG)])).1, "w.");

    assert_healthy(&class(2), &with_drivers(&in_python));
    assert_healthy(&class(3), &without_drivers(&in_python));
}

#[test]
fn the_problem_may_lack_a_header_that_everyone_includes() {
    let class = |count| [not_compiling(count, ErrorSite::OwnReference), students(1, "python", RIGHT)];
    assert_eq!(reviewed(&class(3), &with_drivers(&[])), (c_earns_nothing(3), "www.".to_owned()));
    assert_healthy(&class(2), &with_drivers(&[]));
}

#[test]
fn an_older_verdict_tells_nothing() {
    let mut class = students(4, "c", WRONG);
    class[0].is_verdict_kept = true;
    class[1].withheld = Some(Withheld::Outdated);
    assert_healthy(&[class], &without_drivers(&[]));
}

#[test]
fn what_no_model_covers_is_noted() {
    let class = [students(1, "c", HALF), students(1, "python", HALF)].concat();
    assert!(without_drivers(&[]).unchecked(&class).expected_outputs);
    let in_python = [model("python", RIGHT)];
    assert_eq!(without_drivers(&in_python).unchecked(&class), Unchecked::default());
    let only_c = Unchecked { expected_outputs: false, drivers: vec!["c".to_owned()] };
    assert_eq!(with_drivers(&in_python).unchecked(&class), only_c);
}
