//! What only the teacher can decide about some hand-ins.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use super::hand_in::Gap;
use super::history::Held;
use super::outcome::{NoGrade, Outcome};

/// The parameter that answers a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GradingParameter {
    SameStudents,
    ReplaceHandIns,
    IgnoreTimes,
    IgnoreUnreadFiles,
    UpdateGrades,
}

/// A decision that some students' grades are waiting for. To answer it, resend the request with the parameter.
#[derive(Debug, Serialize, ToSchema)]
pub struct GradingQuestion {
    pub parameter: GradingParameter,
    pub students: Vec<String>,
}

impl GradingQuestion {
    pub fn all_of(outcomes: &[Outcome<'_>]) -> Vec<GradingQuestion> {
        let mut all: BTreeMap<GradingParameter, Vec<String>> = BTreeMap::new();
        for outcome in outcomes {
            if let Some(parameter) = outcome.grade.as_ref().err().and_then(GradingParameter::of) {
                all.entry(parameter).or_default().push(outcome.label());
            }
        }
        all.into_iter().map(|(parameter, students)| GradingQuestion { parameter, students }).collect()
    }

    /// For the command, with the options that answer it.
    pub fn text(&self) -> String {
        let (finding, answers) = match self.parameter {
            GradingParameter::SameStudents => (
                "These names are stored with another participant number",
                "If this is a resit, add --same-students. If they're other students, add --same-students=false",
            ),
            GradingParameter::ReplaceHandIns => (
                "These students have a later hand-in than the one in this download",
                "To keep the later ones, add --replace-hand-ins=false. To replace them, add --replace-hand-ins",
            ),
            GradingParameter::IgnoreTimes => (
                "These students' submission times have changed since they were graded",
                "Grade a fresh download. If their work is the same, add --ignore-times",
            ),
            GradingParameter::IgnoreUnreadFiles => (
                "These hand-ins contain an unread file that may be the program",
                "If it isn't, add --ignore-unread-files",
            ),
            GradingParameter::UpdateGrades => (
                "These students' cells contain an earlier grade of ours, rather than the last one",
                "If you've restored those grades, add --update-grades=false. To update them, add --update-grades",
            ),
        };
        format!("{finding}: {}. {answers}.", self.students.join(", "))
    }
}

impl GradingParameter {
    pub(crate) fn of(why: &NoGrade) -> Option<GradingParameter> {
        match why {
            NoGrade::Held(Held::OtherNumber { .. }) => Some(GradingParameter::SameStudents),
            NoGrade::Held(Held::Replaced) => Some(GradingParameter::ReplaceHandIns),
            NoGrade::Resubmitted { .. } => Some(GradingParameter::IgnoreTimes),
            NoGrade::Gap(Gap::Unread(_)) => Some(GradingParameter::IgnoreUnreadFiles),
            NoGrade::EarlierGrade { .. } => Some(GradingParameter::UpdateGrades),
            _ => None,
        }
    }

    /// Whether it can be answered without the download.
    pub fn is_about_gradebook(self) -> bool {
        matches!(self, GradingParameter::IgnoreTimes | GradingParameter::UpdateGrades)
    }
}
