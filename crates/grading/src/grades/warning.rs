//! Tells the teacher why the problem may be wrong. Students never see this, because it names secret cases and quotes
//! drivers.

use std::collections::BTreeMap;
use std::{fmt, slice};

use judge_relay_judging::Verdict;
use judge_relay_judging::problem::case_title;
use uuid::Uuid;

use super::evidence::{Evidence, Solution};
use super::proof::Condition;
use crate::projects::causes::Cause;
use crate::projects::doubts::list;
use crate::projects::graded::{CaseResult, Graded};

const FAILED_MODELS_NAMED: usize = 3;

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum Warning {
    #[error("hand-ins cannot be judged, because the problem is faulty: {message}")]
    Faulty { message: String, error_output: String },
    #[error(
        "the verification of this problem failed, because a model solution gets a wrong answer. Check the expected \
         output of each case that {} fails: {}",
        model.path, listed(cases)
    )]
    ModelIsWrong { model: Solution, cases: Vec<NamedCase> },
    /// It didn't compile, crashed or exceeded a limit.
    #[error(
        "the verification of this problem failed. Check the limits, the input and any driver, because the model \
         solution {} gets {}",
        model.path, in_words(model.verdict)
    )]
    ModelFails { model: Solution, cases: Vec<NamedCase> },
    #[error(
        "no model solution has passed its verification yet. Check the verification, then grade again. These \
         solutions have no verdict: {}",
        list(paths.iter().cloned())
    )]
    Unverified { paths: Vec<String>, obstacles: Vec<String> },
    #[error(
        "the problem has no model solution that can be run, and fewer than one in ten students solved it \
         ({accepted} of {students}). Check the cases that they fail, or add a model solution"
    )]
    FewAccepted { accepted: usize, students: usize, failures: Failures },
    #[error(
        "no program in {language} has solved the problem. Check the problem's driver for that language, or add a \
         model solution that uses it"
    )]
    DriverIsUnproven { language: String, failures: Failures },
    #[error(
        "none of the {} judged hand-ins earns anything. Check that you have chosen the right problem, and that its \
         cases and any driver are right",
        failures.submissions.len()
    )]
    NobodyEarns { failures: Failures },
    /// It withholds no grade. `failed` are the submissions of the hand-ins that fail the case.
    #[error(
        "case {case} may be wrong: {} of {total} hand-ins fail it, {agreeing} of them with the same output, and no \
         model solution passes it. Check its input and its expected output",
        failed.len()
    )]
    SuspectCase { case: NamedCase, failed: Vec<Uuid>, agreeing: usize, total: usize },
    #[error("grades withheld: {0}. Upload a correction, or confirm that the problem is right with --write-zeros")]
    GradesWithheld(usize),
}

/// A case with the number by which students know it.
#[derive(Clone, Debug, PartialEq)]
pub struct NamedCase {
    pub number: usize,
    pub name: String,
}

/// What usually goes wrong in a group of hand-ins.
#[derive(Clone, Debug, PartialEq)]
pub struct Failures {
    /// The submission of each hand-in, with the numbers of the cases that it fails.
    pub submissions: Vec<(Uuid, Vec<usize>)>,
    /// The cases that the most hand-ins fail.
    pub cases: Vec<NamedCase>,
    /// The number of hand-ins that fail each of those.
    count: usize,
    usual_cause: Option<UsualCause>,
}

#[derive(Clone, Debug, PartialEq)]
struct UsualCause {
    count: usize,
    cause: Cause,
    /// The judger's hint.
    hint: Option<String>,
}

/// Says why a condition is missing for these hand-ins.
pub fn explain(condition: &Condition, hand_ins: &[&Graded], evidence: &Evidence) -> Vec<Warning> {
    let covers = |language: &str| condition.covers(language, evidence);
    let failures =
        Failures::of(&Vec::from_iter(hand_ins.iter().copied().filter(|one| covers(&one.language))), evidence);
    let mut failed = Vec::from_iter(evidence.models.iter().filter(|one| covers(&one.language) && !one.is_accepted()));
    match condition {
        Condition::Solvable if evidence.models.is_empty() => {
            vec![Warning::FewAccepted { accepted: evidence.accepted_students, students: evidence.students, failures }]
        }
        Condition::Solvable => {
            if failed.iter().any(|model| model.is_wrong()) {
                failed.retain(|model| model.is_wrong());
            }
            explain_models(&failed, evidence)
        }
        Condition::DriverWorks(language) => {
            let mut warnings = explain_models(&failed, evidence);
            warnings.retain(|warning| !matches!(warning, Warning::Unverified { .. }));
            warnings.push(Warning::DriverIsUnproven { language: language.clone(), failures });
            warnings
        }
        Condition::SomeoneEarns => vec![Warning::NobodyEarns { failures }],
    }
}

fn explain_models(failed: &[&Solution], evidence: &Evidence) -> Vec<Warning> {
    let (judged, unjudged): (Vec<&Solution>, Vec<&Solution>) = failed.iter().partition(|one| one.verdict.is_some());
    let explain_one = |model: Solution| {
        let failed_cases = model.cases.iter().zip(1..).filter(|(result, _)| **result == CaseResult::Failed);
        let cases = named(failed_cases.map(|(_, number)| number), evidence);
        if model.is_wrong() && !cases.is_empty() {
            Warning::ModelIsWrong { model, cases }
        } else {
            Warning::ModelFails { model, cases }
        }
    };
    let mut warnings = Vec::from_iter(judged.into_iter().take(FAILED_MODELS_NAMED).cloned().map(explain_one));
    if !unjudged.is_empty() {
        let paths = unjudged.iter().map(|model| model.path.clone()).collect();
        warnings.push(Warning::Unverified { paths, obstacles: evidence.obstacles.clone() });
    }
    warnings
}

fn named(numbers: impl Iterator<Item = usize>, evidence: &Evidence) -> Vec<NamedCase> {
    let named = |number: usize| Some(NamedCase { number, name: evidence.case_names.get(number - 1)?.clone() });
    numbers.filter_map(named).collect()
}

impl Failures {
    fn of(hand_ins: &[&Graded], evidence: &Evidence) -> Failures {
        let mut by_case: BTreeMap<usize, usize> = BTreeMap::new();
        let mut by_cause: BTreeMap<_, usize> = BTreeMap::new();
        for one in hand_ins {
            for number in one.cases_not_passed() {
                *by_case.entry(number).or_default() += 1;
            }
            if let Some(cause) = one.diagnosis.first_cause() {
                *by_cause.entry((cause, &one.diagnosis.hint)).or_default() += 1;
            }
        }
        let count = by_case.values().copied().max().unwrap_or(0);
        by_case.retain(|_, failed| *failed == count);
        let usual = by_cause.into_iter().max_by_key(|(_, count)| *count);
        Failures {
            submissions: hand_ins.iter().map(|one| (one.id, one.cases_not_passed().collect())).collect(),
            cases: named(by_case.into_keys(), evidence),
            count,
            usual_cause: usual.map(|((cause, hint), count)| UsualCause {
                count,
                cause: cause.clone(),
                hint: hint.clone(),
            }),
        }
    }
}

impl Warning {
    /// The cases that it asks the teacher to check.
    pub fn cases(&self) -> &[NamedCase] {
        match self {
            Warning::ModelIsWrong { cases, .. } | Warning::ModelFails { cases, .. } => cases,
            Warning::FewAccepted { failures, .. }
            | Warning::DriverIsUnproven { failures, .. }
            | Warning::NobodyEarns { failures } => &failures.cases,
            Warning::SuspectCase { case, .. } => slice::from_ref(case),
            Warning::Faulty { .. } | Warning::Unverified { .. } | Warning::GradesWithheld(_) => &[],
        }
    }

    /// What a compiler, a program or the verification said.
    pub fn details(&self) -> Option<String> {
        let details = match self {
            Warning::Faulty { error_output, .. } => error_output.clone(),
            Warning::ModelFails { model, cases } if !cases.is_empty() => {
                format!("cases that it fails: {}\n{}", listed(cases), model.message)
            }
            Warning::ModelIsWrong { model, .. } | Warning::ModelFails { model, .. } => model.message.clone(),
            Warning::Unverified { obstacles, .. } => obstacles.join("\n"),
            Warning::FewAccepted { failures, .. }
            | Warning::DriverIsUnproven { failures, .. }
            | Warning::NobodyEarns { failures } => failures.to_string(),
            Warning::SuspectCase { .. } | Warning::GradesWithheld(_) => return None,
        };
        Some(details.trim_end().to_owned()).filter(|details| !details.is_empty())
    }
}

fn listed(cases: &[NamedCase]) -> String {
    list(cases.iter().map(ToString::to_string))
}

fn in_words(verdict: Option<Verdict>) -> String {
    verdict.map_or("no verdict", |verdict| verdict.as_str()).replace('_', " ")
}

impl fmt::Display for NamedCase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&case_title(self.number, Some(&self.name)))
    }
}

impl fmt::Display for Failures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Failures { submissions, cases, count, usual_cause } = self;
        if !cases.is_empty() {
            writeln!(f, "cases that {count} of {} hand-ins fail: {}", submissions.len(), listed(cases))?;
        }
        let Some(UsualCause { count, cause, hint }) = usual_cause else { return Ok(()) };
        write!(f, "{count} × {cause}")?;
        hint.iter().try_for_each(|hint| write!(f, "; hint: {hint}"))
    }
}
