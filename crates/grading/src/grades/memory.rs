//! What a stored grading remembers of a student, apart from the latest hand-in.

use std::collections::BTreeMap;
use std::fmt;

use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::quoted;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::hand_in::Score;
use super::history::History;

/// The column `hand_ins.memory`. If its JSON changes, the stored rows need a migration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    pub cell: CellMemory,
    /// For a group, the cells of its members by their numbers.
    pub members: BTreeMap<u64, CellMemory>,
    /// Releases that didn't record their grades may have written any grade that follows from one of these.
    pub earlier_scores: Vec<Score>,
    pub history: History,
    /// Whether the teacher has said that the hand-in's unread files aren't its program.
    pub ignores_unread_files: bool,
}

/// What we know about a student's row in the gradebook.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CellMemory {
    /// The grades that we've written, each once, with the latest last.
    pub written: Vec<Points>,
    /// The digests of the inputs for which the latest grade has replaced an earlier one.
    pub replaced_for: Vec<Uuid>,
    pub by_hand: Option<TeacherGrade>,
    /// The text of the submission time.
    pub time: Option<String>,
}

/// A grade that the teacher has entered, which is either a number or a text such as `EX`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TeacherGrade(pub String);

impl Memory {
    /// Forgets what only held for the student's previous files.
    pub fn forget_files(&mut self) {
        self.ignores_unread_files = false;
        for cell in self.members.values_mut().chain([&mut self.cell]) {
            cell.by_hand = None;
            cell.time = None;
        }
    }
}

impl CellMemory {
    pub(super) fn add_written(&mut self, grade: Points) {
        if self.written.last() != Some(&grade) {
            self.written.retain(|earlier| *earlier != grade);
            self.written.push(grade);
            self.replaced_for.clear();
        }
    }
}

impl TeacherGrade {
    pub fn points(&self) -> Option<Points> {
        self.0.parse::<f64>().ok()?.try_into().ok()
    }
}

impl fmt::Display for TeacherGrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.points().is_some() { f.write_str(&self.0) } else { f.write_str(&quoted(&self.0)) }
    }
}
