//! `--gradebook`: fills one column of the platform's own file, by the students' numbers. In doubt, a cell stays.

mod assignment;
mod canvas;
mod error;
mod moodle;

use std::collections::BTreeSet;
use std::fmt;
use std::fs::File;
use std::path::Path;

use judge_relay_protocol::problem::scoring::Points;
use judge_relay_tabular::{Sheet, quoted};
use serde::Serialize;

pub use self::assignment::ColumnChoice;
use self::assignment::{Assignment, Student, is_empty_or_points, parse_points};
pub use self::error::{GradebookError, SheetError};
use crate::download::Download;
use crate::download::platforms::{Layout, Platform, PlatformPath};
use crate::grades::{Grade, HandIn, HandIns, NoGrade};
use crate::hand_ins::files::Found;

pub struct Gradebook {
    /// That of the download.
    pub layout: &'static Layout,
    sheet: Sheet,
    assignment: Assignment,
}

/// Why a student's cell stays as it is, although the student has handed in.
enum Kept {
    NoGrade(NoGrade),
    /// With the name in the download.
    OtherName(String),
    AboveMaximum(Points),
    /// With the cell, such as Canvas's `EX` for an excused student.
    NoNumber(String),
}

impl fmt::Display for Kept {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Kept::NoGrade(why) => why.fmt(f),
            Kept::OtherName(name) => write!(f, "the hand-in with this number is from {name}, and gets no feedback"),
            Kept::AboveMaximum(points) => write!(f, "the grade {points} exceeds the maximum"),
            Kept::NoNumber(cell) => write!(f, "the cell has {}; empty it to get the grade", quoted(cell)),
        }
    }
}

/// What the teacher must know of a filled gradebook. It is the field `gradebook` of `--json`.
#[derive(Default, Serialize)]
pub struct Summary {
    pub column: String,
    pub maximum: Points,
    /// The number of cells that have got a grade.
    pub filled: usize,
    /// Students who have handed in, and whose cell stays.
    pub not_filled: Vec<Note>,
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
    /// Whether each hand-in has its grade in the file.
    pub fn is_complete(&self) -> bool {
        self.not_filled.is_empty() && self.without_row.is_empty()
    }

    pub fn lines(&self) -> Vec<String> {
        let mut lines: Vec<String> = self.warnings.iter().map(|warning| format!("warning: {warning}")).collect();
        lines.extend(self.without_hand_in.iter().map(|student| format!("no hand-in from {student}")));
        for (start, notes) in
            [("new grade for", &self.replaced), ("no grade for", &self.not_filled), ("no row for", &self.without_row)]
        {
            lines.extend(notes.iter().map(|Note { subject, detail }| format!("{start} {subject}: {detail}")));
        }
        lines
    }
}

impl Gradebook {
    pub fn read(file: &Path, layout: &'static Layout, choice: ColumnChoice<'_>) -> Result<Gradebook, GradebookError> {
        let sheet = File::open(file).map_err(Into::into).and_then(Sheet::read).map_err(SheetError::Unreadable);
        let gradebook = sheet.and_then(|sheet| Gradebook::of(sheet, layout, choice));
        gradebook.map_err(|error| GradebookError::Sheet { file: file.to_owned(), error })
    }

    fn of(sheet: Sheet, layout: &'static Layout, choice: ColumnChoice<'_>) -> Result<Gradebook, SheetError> {
        let assignment = match layout.platform {
            Platform::Moodle => moodle::assignment(&sheet, layout, choice.name)?,
            Platform::Canvas if !layout.is_anonymous => canvas::assignment(&sheet, choice)?,
            _ => return Err(SheetError::Unsupported(layout.name)),
        };
        let mut numbers = BTreeSet::new();
        match assignment.students.iter().find(|student| !numbers.insert(student.number)) {
            Some(Student { row, label, .. }) => {
                Err(SheetError::RepeatedNumber { line: sheet.rows[*row].line, student: label.clone() })
            }
            None => Ok(Gradebook { layout, sheet, assignment }),
        }
    }

    /// Refuses a download that does not belong to this gradebook, which is from `file`.
    pub fn check_download(&self, file: &Path, download: &Download, found: &Found) -> Result<(), GradebookError> {
        let paths = found.files().filter_map(|file| self.layout.platform.recognise(download.relative(file)?));
        let paths: Vec<_> = paths.collect();
        if let Some(group) = self.find_group(&paths) {
            return Err(GradebookError::Group { file: file.to_owned(), group: group.to_owned() });
        }
        if !paths.iter().filter_map(PlatformPath::number).any(|number| self.assignment.student(number).is_some()) {
            return Err(GradebookError::OtherAssignment { file: file.to_owned(), download: download.given.clone() });
        }
        Ok(())
    }

    /// The name of a Moodle group that has one of these paths.
    fn find_group<'a>(&self, paths: &[PlatformPath<'a>]) -> Option<&'a str> {
        moodle::find_group(&self.sheet, &self.assignment, paths)
    }

    /// Whether the number in this path of the download is that of a student with another name.
    pub fn has_other_owner(&self, path: &str) -> bool {
        let Some(path) = self.layout.platform.recognise(path) else { return false };
        let student = path.number().and_then(|number| self.assignment.student(number));
        student.zip(path.student_name).is_some_and(|(student, name)| self.has_other_name(student, name))
    }

    fn has_other_name(&self, student: &Student, name: &str) -> bool {
        !self.layout.is_anonymous && !moodle::may_be_named(&self.sheet.rows[student.row].cells, name)
    }

    /// Returns the new file. `shown` gives the path of a hand-in for a message.
    pub fn fill(&self, hand_ins: HandIns, shown: impl Fn(&Path) -> String) -> (String, Summary) {
        let HandIns { mut by_number, without_number, .. } = hand_ins;
        let Assignment { column, maximum, has_decimal_comma, ref students } = self.assignment;
        let mut sheet = self.sheet.clone();
        let warnings = self.warnings(by_number.values().filter_map(|hand_in| hand_in.best).max());
        let mut summary = Summary { column: sheet.header[column].clone(), maximum, warnings, ..Summary::default() };
        for student in students {
            let Some(hand_in) = by_number.remove(&student.number) else {
                summary.without_hand_in.push(student.label.clone());
                continue;
            };
            let note = |detail: String| Note { subject: student.label.clone(), detail };
            match self.points(student, &hand_in) {
                Ok(points) => {
                    let cell = &mut sheet.rows[student.row].cells[column];
                    let earlier = parse_points(cell).filter(|earlier| !are_alike(*earlier, points));
                    summary.replaced.extend(earlier.map(|earlier| note(format!("{points} replaces {earlier}"))));
                    *cell = points.to_string().replace('.', if has_decimal_comma { "," } else { "." });
                    summary.filled += 1;
                }
                Err(why) => summary.not_filled.push(note(why.to_string())),
            }
        }
        for (number, HandIn { file, .. }) in by_number {
            summary.without_row.push(Note { subject: shown(&file), detail: format!("no student is number {number}") });
        }
        for file in without_number {
            summary.without_row.push(Note { subject: shown(&file), detail: "its path has no number".to_owned() });
        }
        (sheet.to_csv(), summary)
    }

    fn points(&self, student: &Student, hand_in: &HandIn) -> Result<Points, Kept> {
        let Assignment { column, maximum, .. } = self.assignment;
        let cells = &self.sheet.rows[student.row].cells;
        if let Some(name) = hand_in.name.as_ref().filter(|name| self.has_other_name(student, name)) {
            return Err(Kept::OtherName(name.clone()));
        }
        let Grade { score, is_solved, .. } = hand_in.grade().map_err(Kept::NoGrade)?;
        match score.unwrap_or(if is_solved { maximum } else { Points::default() }) {
            points if points > maximum => Err(Kept::AboveMaximum(points)),
            _ if !is_empty_or_points(&cells[column]) => Err(Kept::NoNumber(cells[column].clone())),
            points => Ok(points),
        }
    }

    /// `best` is the best grade of all hand-ins.
    fn warnings(&self, best: Option<Grade>) -> Vec<String> {
        let maximum = self.assignment.maximum;
        let of_points = best.and_then(|best| match best.max_score {
            Some(points) if are_alike(points, maximum) => None,
            Some(points) => Some(format!(
                "the problem has {points} points, but the assignment's maximum is {maximum}. Grades are not scaled"
            )),
            None => Some(format!("the problem has no points, so a solution gets {maximum}, and anything else 0")),
        });
        let of_encoding = self.sheet.guessed_word.as_ref().map(|word| {
            format!("the gradebook is not in UTF-8. If {} looks wrong, save it as \"CSV UTF-8\"", quoted(word))
        });
        of_points.into_iter().chain(of_encoding).collect()
    }
}

/// The platforms export two decimal places.
fn are_alike(one: Points, other: Points) -> bool {
    one.millionths.abs_diff(other.millionths) <= 5_000
}

#[cfg(test)]
mod tests;
