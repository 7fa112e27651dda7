//! The signs that a problem is at fault. They're only for the teacher, because they name secret cases and quote drivers.

use std::fmt;

use judge_relay_judging::Verdict;

use super::evidence::Solution;
use crate::projects::causes::Cause;
use crate::projects::doubts::list;

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum Warning {
    #[error("hand-ins cannot be judged, because the problem is faulty: {message}")]
    Faulty { message: String, error_output: String },
    #[error(
        "the verification of this problem failed, so the grades may be wrong. Check the expected output of each case \
         that {} fails: {}",
        model.path, listed(cases)
    )]
    ModelIsWrong { model: Solution, cases: Vec<NamedCase> },
    #[error(
        "the verification of this problem failed, so the grades in {language} may be wrong. Check the driver for that \
         language and {}, which fails cases that a model solution in another language passes: {}",
        model.path, listed(cases)
    )]
    ModelIsWrongIn { language: String, model: Solution, cases: Vec<NamedCase> },
    /// It crashed or exceeded a limit.
    #[error(
        "the verification of this problem failed, so the grades may be wrong. Check the limits, the input and any \
         driver, because {} gets {} in these cases: {}",
        model.path, in_words(model.verdict), listed(cases)
    )]
    ModelIsAborted { model: Solution, cases: Vec<NamedCase> },
    /// No case is to blame. Usually, it didn't compile.
    #[error(
        "the verification of this problem failed, so the grades may be wrong. The model solution {} gets {}",
        model.path, in_words(model.verdict)
    )]
    ModelFails { model: Solution },
    #[error(
        "the grades may be too high, because the problem accepts solutions that are meant to fail. Check its cases \
         and limits against: {}",
        list(paths.iter().cloned())
    )]
    WrongSolutionsPass { paths: Vec<String> },
    #[error(
        "the problem isn't fully verified, so a mistake in it could go unnoticed. Check its verification, then grade \
         again. These solutions have no verdict: {}",
        list(paths.iter().cloned())
    )]
    Unverified { paths: Vec<String>, obstacles: Vec<String> },
    #[error(
        "the grades may be too low. Check the expected output of each case that every hand-in fails, and that no \
         verified solution passes: {}",
        listed(cases)
    )]
    AllFailCases { cases: Vec<NamedCase> },
    #[error(
        "the grades in {language} may be too low. Check the problem's driver for that language, because no program \
         that uses it passes these cases: {}",
        listed(cases)
    )]
    AllFailCasesIn { language: String, cases: Vec<NamedCase> },
    #[error(
        "none of the {count} judged hand-ins earns anything. Check that you have chosen the right problem, and that \
         its cases and any driver are right"
    )]
    NobodyEarns { count: usize, usual_cause: Option<UsualCause> },
    #[error("no hand-in in {language} earns anything. Check the problem's driver for that language")]
    NobodyEarnsIn { language: String, usual_cause: Option<UsualCause> },
    #[error(
        "zeros withheld: {0}. Nothing shows that the problem works in their language. Correct it, add a model \
         solution that passes, or use --write-zeros"
    )]
    ZerosWithheld(usize),
}

/// A case with the number by which students know it.
#[derive(Clone, Debug, PartialEq)]
pub struct NamedCase {
    pub number: usize,
    pub name: String,
}

/// The most common reason for a group's zeros.
#[derive(Clone, Debug, PartialEq)]
pub struct UsualCause {
    pub count: usize,
    pub cause: Cause,
    /// The judger's hint.
    pub hint: Option<String>,
}

impl Warning {
    /// What a compiler, a program or the verification said.
    pub fn details(&self) -> Option<String> {
        let details = match self {
            Warning::Faulty { error_output, .. } => error_output.clone(),
            Warning::ModelIsWrong { model, .. }
            | Warning::ModelIsWrongIn { model, .. }
            | Warning::ModelIsAborted { model, .. }
            | Warning::ModelFails { model } => model.message.clone(),
            Warning::Unverified { obstacles, .. } => obstacles.join("\n"),
            Warning::NobodyEarns { usual_cause, .. } | Warning::NobodyEarnsIn { usual_cause, .. } => {
                usual_cause.as_ref()?.to_string()
            }
            _ => return None,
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
        let NamedCase { number, name } = self;
        if *name == number.to_string() { write!(f, "{number}") } else { write!(f, "{number} ({name})") }
    }
}

impl fmt::Display for UsualCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} × {}", self.count, self.cause)?;
        self.hint.iter().try_for_each(|hint| write!(f, "; hint: {hint}"))
    }
}
