//! What the platform's gradebook and the teacher's options say about the grades of one assignment.

use std::collections::BTreeMap;

use judge_relay_judging::problem::scoring::Points;
use unicode_normalization::UnicodeNormalization;

pub struct Assignment {
    pub maximum: Points,
    /// By their numbers.
    pub students: BTreeMap<u64, Student>,
    pub policy: Policy,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Policy {
    /// `--scale`
    pub scales: bool,
    /// `--keep-grades`: only an empty cell, or one with a grade of ours, gets a new grade.
    pub keeps_grades: bool,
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
