//! What the platform's gradebook and the teacher's options say about the grades of one assignment.

use std::collections::BTreeMap;

use judge_relay_judging::problem::scoring::Points;
use unicode_normalization::UnicodeNormalization;
use uuid::Uuid;

use super::memory::TeacherGrade;
use super::scaling::Scaling;

const REMEMBERED_CHARS_MAX: usize = 100;

pub struct Assignment {
    pub scaling: Scaling,
    /// By their numbers.
    pub students: BTreeMap<u64, Student>,
    /// The numbers of each group's members, by the group's name in the download. `None` if students work alone.
    pub groups: Option<BTreeMap<String, Vec<u64>>>,
    pub policy: Policy,
    /// The digest of the gradebook and the hand-ins, by which a repeated grading is recognized.
    pub inputs: Uuid,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Policy {
    /// `--scale`
    pub scales: Option<bool>,
    /// `--keep-grades`: only an empty cell, or one with our last grade, gets a new grade.
    pub keeps_grades: bool,
    /// `--update-grades`: whether a cell with an earlier grade of ours gets a new one too.
    pub updates_grades: Option<bool>,
    /// `--ignore-times`
    pub ignores_times: bool,
}

/// A row of the gradebook.
#[derive(Default)]
pub struct Student {
    /// The index in the sheet's rows.
    pub row: usize,
    pub number: u64,
    /// The number as the gradebook writes it: `Participant 51`.
    pub identifier: String,
    /// `None` with anonymous marking.
    pub name: Option<String>,
    pub cell: Cell,
    /// Moodle's own words, which tell drafts and late work.
    pub status: Option<String>,
    pub lock: Lock,
    /// Moodle's text for when the student last changed the hand-in.
    pub time: Option<String>,
}

/// The grade that a student has so far.
#[derive(Default, PartialEq)]
pub enum Cell {
    #[default]
    Empty,
    Points(Points),
    /// Such as Canvas's `EX` for an excused student.
    Text(String),
}

/// Whether Moodle ignores a new grade.
#[derive(Default, PartialEq)]
pub enum Lock {
    #[default]
    Open,
    Locked,
    /// Some grades are locked. This is the row's "yes" or "no" under "Grade can be changed", in another language.
    Unknown(String),
}

impl Student {
    pub fn label(&self) -> String {
        self.name.as_ref().map_or_else(|| self.identifier.clone(), |name| format!("{name} ({})", self.identifier))
    }

    /// Whether the row may be that of a hand-in with this name.
    pub fn may_be_named(&self, name: &str) -> bool {
        let in_download = words(name);
        let is_alike = |in_row: Vec<String>| {
            let shares_word = in_row.iter().any(|word| word.chars().count() > 1 && in_download.contains(word));
            shares_word || in_download.concat().starts_with(&in_row.concat())
        };
        // A download with only one hand-in may be anonymous without being recognised as that.
        self.name.iter().chain([&self.identifier]).map(|text| words(text)).any(is_alike)
    }
}

impl Cell {
    pub fn has(&self, points: Points) -> bool {
        matches!(self, Cell::Points(own) if are_alike(*own, points))
    }

    pub(super) fn as_teachers(&self) -> TeacherGrade {
        TeacherGrade(match self {
            Cell::Empty => String::new(),
            Cell::Points(points) => points.to_string(),
            Cell::Text(text) => remembered(text),
        })
    }
}

/// A cell's text as it's stored. The spaces within a time differ between programs.
pub(crate) fn remembered(cell: &str) -> String {
    let words = cell.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    Vec::from_iter(words).join(" ").chars().take(REMEMBERED_CHARS_MAX).collect()
}

/// The platforms export two decimal places.
pub fn are_alike(one: Points, other: Points) -> bool {
    one.millionths.abs_diff(other.millionths) <= 5_000
}

/// Only letters count, because Moodle leaves apostrophes and other signs out of a path.
fn words(name: &str) -> Vec<String> {
    let letters = |word: &str| word.nfkd().filter(|c| c.is_alphabetic()).flat_map(char::to_lowercase).collect();
    name.split([' ', '-', '_']).map(letters).collect()
}
