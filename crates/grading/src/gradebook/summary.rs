//! What the teacher must know of a filled gradebook.

use std::collections::BTreeSet;

use judge_relay_judging::problem::scoring::Points;
use serde::Serialize;

use crate::grades::assignment::Assignment;
use crate::grades::outcome::Outcome;
use crate::grades::rounded;

/// The field `gradebook` of `--json`.
#[derive(Default, Serialize)]
pub struct Summary {
    pub column: String,
    pub maximum: Points,
    /// The number of cells that have the grade of their hand-in.
    pub filled: usize,
    /// Students who have handed in, and get no grade.
    pub not_filled: Vec<Note>,
    /// Students whose other grade stays, because we didn't write it.
    pub kept: Vec<Note>,
    /// Hand-ins that match no row.
    pub without_row: Vec<Note>,
    /// Students whose cell had another grade.
    pub replaced: Vec<Note>,
    pub without_hand_in: Vec<String>,
    pub warnings: Vec<String>,
}

#[derive(Serialize)]
pub struct Note {
    /// The student, or the path of a hand-in.
    pub subject: String,
    pub detail: String,
}

impl Summary {
    pub(super) fn of(assignment: &Assignment, outcomes: &[Outcome<'_>]) -> Summary {
        let mut summary = Summary { maximum: assignment.scaling.maximum, ..Summary::default() };
        for outcome in outcomes {
            let subject = outcome.student.map_or_else(|| outcome.hand_in.file.clone(), |student| student.label());
            let note = |detail| Note { subject, detail };
            match &outcome.grade {
                Ok(_) => {
                    summary.filled += 1;
                    let change = outcome.points().zip(outcome.replaced());
                    summary.replaced.extend(change.map(|(new, old)| note(format!("{} replaces {old}", rounded(new)))));
                }
                Err(_) if !outcome.lacks_grade() && !outcome.is_kept() => {}
                Err(why) if outcome.student.is_none() => summary.without_row.push(note(why.to_string())),
                Err(why) if outcome.lacks_grade() => summary.not_filled.push(note(why.to_string())),
                Err(why) => summary.kept.push(note(why.to_string())),
            }
        }
        let present: BTreeSet<u64> = outcomes.iter().filter_map(|outcome| Some(outcome.student?.number)).collect();
        let mut absent: Vec<_> = assignment.students.values().filter(|one| !present.contains(&one.number)).collect();
        absent.sort_by_key(|student| student.row);
        Summary { without_hand_in: absent.iter().map(|student| student.label()).collect(), ..summary }
    }

    /// Whether each hand-in has a grade in the file.
    pub fn is_complete(&self) -> bool {
        self.not_filled.is_empty() && self.without_row.is_empty()
    }

    /// What the table of hand-ins does not show.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.without_hand_in.iter().map(|student| format!("no hand-in from {student}")));
        lines.extend(self.all_warnings().iter().map(|warning| format!("warning: {warning}")));
        lines
    }

    /// With those about replaced and kept grades.
    pub fn all_warnings(&self) -> Vec<String> {
        let mut warnings = self.warnings.clone();
        if !self.replaced.is_empty() {
            warnings.push(format!("grades replaced: {}", self.replaced.len()));
        }
        if !self.kept.is_empty() {
            let students = Vec::from_iter(self.kept.iter().map(|note| note.subject.as_str())).join(", ");
            warnings.push(format!("these students keep a grade that was entered by hand: {students}"));
        }
        warnings
    }
}
