//! What the table says about a hand-in. The table can become a file of grades, so it names a case only by its number.

use std::fmt;

use super::hand_in::{HandIn, Score};
use super::outcome::{NoGrade, Outcome};
use crate::projects::causes::{Cause, Diagnosis, Loss};
use crate::projects::doubts::list;

#[derive(Clone, Debug, PartialEq)]
pub enum Remark {
    NoGrade(NoGrade),
    /// Names the main file, if the teacher may expect another one.
    Choice(String),
    KeptVerdict,
    Outdated,
    /// The only reason why the program earned nothing.
    Zero(Cause),
    Loss(Loss),
    /// The judge's report doesn't say in which cases.
    SomePoints(Option<Cause>),
    /// The judger's hint.
    Hint(String),
    CompilerWarning(String),
    /// Why an equally likely main file failed too.
    OtherStart {
        name: String,
        cause: Cause,
    },
    /// A doubt that doesn't withhold the grade.
    Doubt(String),
}

impl Remark {
    pub(super) fn all_of(Outcome { hand_in, grade, .. }: &Outcome<'_>) -> Vec<Remark> {
        let mut remarks = Vec::from_iter(grade.clone().err().map(Remark::NoGrade));
        remarks.extend(hand_in.choice.clone().filter(|_| grade.is_ok()).map(Remark::Choice));
        if hand_in.withheld.is_none() {
            remarks.extend(hand_in.is_verdict_kept.then_some(Remark::KeptVerdict));
            remarks.extend((hand_in.is_outdated && grade.is_ok()).then_some(Remark::Outdated));
            if grade.is_ok() || hand_in.best.is_some_and(Score::is_zero) {
                remarks.extend(lost_points(hand_in));
            }
        }
        remarks.extend(hand_in.doubts.iter().cloned().map(Remark::Doubt));
        remarks
    }
}

fn lost_points(hand_in: &HandIn) -> Vec<Remark> {
    let Some(best) = hand_in.best.filter(|best| !best.is_perfect()) else { return Vec::new() };
    let Diagnosis { losses, hint, compiler_warning, other_starts } = hand_in.diagnosis.clone();
    let mut remarks = match &losses[..] {
        [] if best.is_zero() => Vec::new(),
        [only] if best.is_zero() => vec![Remark::Zero(only.cause.clone())],
        [] => vec![Remark::SomePoints(None)],
        [only] if only.cases.is_empty() => vec![Remark::SomePoints(Some(only.cause.clone()))],
        _ => losses.into_iter().map(Remark::Loss).collect(),
    };
    remarks.extend(hint.map(Remark::Hint));
    remarks.extend(compiler_warning.map(Remark::CompilerWarning));
    if best.is_zero() {
        remarks.extend(other_starts.into_iter().map(|(name, cause)| Remark::OtherStart { name, cause }));
    }
    remarks
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Remark::NoGrade(why) => write!(f, "{why}"),
            Remark::Choice(text) | Remark::CompilerWarning(text) | Remark::Doubt(text) => f.write_str(text),
            Remark::KeptVerdict => f.write_str("you have kept this verdict from an older version of the problem"),
            Remark::Outdated => f.write_str("this grade is outdated, because the problem has changed since"),
            Remark::Zero(cause) => write!(f, "{cause}"),
            Remark::Loss(Loss { cause, cases }) => match cases[..] {
                [only] => write!(f, "fails case {only}: {cause}"),
                _ => write!(f, "fails cases {}: {cause}", list(cases.iter().map(ToString::to_string))),
            },
            Remark::SomePoints(None) => f.write_str("earns a part of the points"),
            Remark::SomePoints(Some(cause)) => write!(f, "earns a part of the points: {cause}"),
            Remark::Hint(hint) => write!(f, "hint: {hint}"),
            Remark::OtherStart { name, cause } => write!(f, "{name} fails too: {cause}"),
        }
    }
}
