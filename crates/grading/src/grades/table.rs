//! The table of hand-ins, for the terminal, for `--json` and for the API.

use judge_relay_judging::problem::scoring::Points;
use serde::{Serialize, Serializer};
use uuid::Uuid;

use super::assignment::Lock;
use super::outcome::{Grade, Outcome};
use super::remark::Remark;
use super::rounded;

const HEAD: [&str; 6] = ["student", "grade", "replaces", "status", "can be changed", "remark"];

/// An item of the field `hand_ins` of `--json`.
#[derive(Serialize)]
pub struct Row {
    pub student: String,
    pub user_id: Option<String>,
    pub grade: Option<Points>,
    /// Instead of the grade, for a pass-fail problem without a gradebook.
    pub solved: Option<bool>,
    /// Whether the teacher has entered another grade than ours. If that's a number, it's in `grade`.
    pub kept: bool,
    pub replaces: Option<Points>,
    pub status: Option<String>,
    pub can_be_changed: Option<String>,
    #[serde(rename = "remark", serialize_with = "serialize_as_text")]
    pub remarks: Vec<Remark>,
    /// Unlike `user_id`, it's also set if nothing was submitted.
    pub stored_user_id: Option<String>,
    #[serde(skip)]
    pub submission_id: Option<Uuid>,
    #[serde(skip)]
    pub need: Need,
}

/// What a hand-in needs from the teacher, the most urgent first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    Grade,
    /// It has a doubt that withholds no grade.
    Check,
    Nothing,
}

impl Row {
    pub fn of(outcome: &Outcome<'_>) -> Row {
        let Outcome { hand_in, student, grade, .. } = outcome;
        let status = student.and_then(|student| student.status.clone());
        Row {
            student: outcome.label(),
            user_id: hand_in.users.first().cloned(),
            grade: outcome.points().or_else(|| outcome.teacher_grade()?.points()),
            solved: if let Ok(Grade::Solved(is_solved)) = grade { Some(*is_solved) } else { None },
            kept: outcome.is_kept(),
            replaces: outcome.replaced(),
            status: status.or_else(|| hand_in.is_late.then(|| "late".to_owned())),
            can_be_changed: match student.map(|student| &student.lock) {
                Some(Lock::Unknown(word)) => Some(word.clone()),
                _ => None,
            },
            remarks: Remark::all_of(outcome),
            stored_user_id: hand_in.user.clone().filter(|_| hand_in.held.is_none()),
            submission_id: hand_in.submission_id,
            need: if outcome.lacks_grade() {
                Need::Grade
            } else if hand_in.doubts.is_empty() {
                Need::Nothing
            } else {
                Need::Check
            },
        }
    }

    /// All remarks as one English text.
    pub fn remark(&self) -> Option<String> {
        text_of(&self.remarks)
    }

    fn cells(&self) -> [String; HEAD.len()] {
        let without_points = match self.solved {
            Some(true) => "solved",
            Some(false) => "not solved",
            None if self.kept => "kept",
            None => "none",
        };
        [
            self.student.clone(),
            self.grade.map_or_else(|| without_points.to_owned(), |points| rounded(points).to_string()),
            self.replaces.map(|points| rounded(points).to_string()).unwrap_or_default(),
            self.status.clone().unwrap_or_default(),
            self.can_be_changed.clone().unwrap_or_default(),
            self.remark().unwrap_or_default(),
        ]
    }
}

fn text_of(remarks: &[Remark]) -> Option<String> {
    (!remarks.is_empty()).then(|| Vec::from_iter(remarks.iter().map(ToString::to_string)).join("; "))
}

fn serialize_as_text<S: Serializer>(remarks: &[Remark], serializer: S) -> Result<S::Ok, S::Error> {
    text_of(remarks).serialize(serializer)
}

/// The rows as texts, without the columns that are empty.
pub struct Table {
    pub head: Vec<&'static str>,
    pub rows: Vec<Vec<String>>,
}

impl Table {
    pub fn of(rows: &[Row]) -> Table {
        let rows: Vec<_> = rows.iter().map(Row::cells).collect();
        let shown: Vec<usize> = (0..HEAD.len()).filter(|at| rows.iter().any(|row| !row[*at].is_empty())).collect();
        Table {
            head: shown.iter().map(|at| HEAD[*at]).collect(),
            rows: rows.iter().map(|row| shown.iter().map(|at| row[*at].clone()).collect()).collect(),
        }
    }
}
