//! `--gradebook`: reads the platform's own file, and writes a copy with the outcomes in one column.

mod canvas;
mod cells;
mod error;
mod moodle;
mod summary;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::Sheet;
use uuid::Uuid;

pub use self::cells::ColumnChoice;
use self::cells::{Columns, Contents, guard_formula};
pub use self::error::{GradebookError, SheetError};
pub use self::summary::Summary;
use crate::download::Download;
use crate::download::platforms::{Layout, Platform};
use crate::grades::assignment::{Assignment, Cell, Lock, Policy, Student};
use crate::grades::hand_in::HandIn;
use crate::grades::history::Held;
use crate::grades::outcome::Outcome;
use crate::grades::rounded;
use crate::grades::scaling::Scaling;
use crate::hand_ins::files::Found;

pub struct Gradebook {
    pub assignment: Assignment,
    platform: Platform,
    sheet: Sheet,
    columns: Columns,
    problem_points: Option<Points>,
}

#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// That of the download.
    pub layout: &'static Layout,
    pub column: ColumnChoice<'a>,
    /// `None` for a pass-fail problem.
    pub problem_points: Option<Points>,
    pub policy: Policy,
    /// What the stored grading remembers.
    pub scaling: Option<Scaling>,
}

impl Gradebook {
    /// `file` is what messages call it.
    pub fn read(
        file: &Path,
        content: &[u8],
        encoding: Option<Encoding>,
        cells_max: usize,
        options: Options<'_>,
    ) -> Result<Gradebook, GradebookError> {
        let sheet = Sheet::read_at_most(content, encoding, cells_max).map_err(SheetError::Unreadable);
        let gradebook = sheet.and_then(|sheet| Gradebook::of(sheet, options));
        gradebook.map_err(|error| GradebookError::Sheet { file: file.to_owned(), error })
    }

    pub(crate) fn of(sheet: Sheet, options: Options<'_>) -> Result<Gradebook, SheetError> {
        let Options { layout, column, problem_points, policy, scaling } = options;
        let Contents { columns, maximum, students } = match layout.platform {
            Platform::Moodle => moodle::contents(&sheet, layout, column.name)?,
            Platform::Canvas if !layout.is_anonymous => canvas::contents(&sheet, column)?,
            _ => return Err(SheetError::Unsupported(layout.name)),
        };
        if maximum == Points::default() {
            return Err(SheetError::MaximumIsZero);
        }
        let scaling = Scaling::choose(maximum, problem_points, policy.scales, scaling)?;
        let mut assignment =
            Assignment { scaling, students: BTreeMap::new(), groups: None, policy, inputs: Uuid::nil() };
        for mut student in students {
            let row = &sheet.rows[student.row];
            student.cell = cells::read_grade(&row.cells[columns.grade]);
            if let Some(first) = assignment.students.insert(student.number, student) {
                return Err(SheetError::RepeatedNumber { line: row.line, student: first.label() });
            }
        }
        Ok(Gradebook { assignment, platform: layout.platform, sheet, columns, problem_points })
    }

    /// The students' names by their numbers.
    pub fn names(&self) -> BTreeMap<u64, &str> {
        self.assignment.students.values().filter_map(|one| Some((one.number, one.name.as_deref()?))).collect()
    }

    /// Finds the rows for a download, and rejects it if it doesn't belong to this gradebook, which is from `file`.
    pub fn match_download(&mut self, file: &Path, download: &Download, found: &Found) -> Result<(), GradebookError> {
        let paths: Vec<String> = found.files().map(|file| download.relative(file)).collect();
        let platform = self.platform;
        let paths = paths.iter().filter_map(|path| platform.recognise(path));
        if self.match_owners(paths.filter_map(|path| Some((path.student_name, path.number()?)))) {
            return Ok(());
        }
        Err(GradebookError::OtherAssignment { file: file.to_owned(), download: download.given.clone() })
    }

    /// The same for the hand-ins of a stored grading.
    pub fn match_stored(&mut self, file: &Path, hand_ins: &[HandIn]) -> Result<(), GradebookError> {
        let has_rows = self.match_owners(hand_ins.iter().filter_map(|one| Some((one.name.as_deref(), one.number?))));
        // The same groups appear in every assignment, but their members' numbers differ.
        let members = Vec::from_iter(hand_ins.iter().flat_map(|one| one.memory.members.keys()));
        let has_members = self.assignment.groups.is_none()
            || members.is_empty()
            || members.iter().any(|number| self.assignment.students.contains_key(number));
        if has_rows && has_members { Ok(()) } else { Err(GradebookError::OtherGrading { file: file.to_owned() }) }
    }

    /// Takes the name and number of each student or group. Returns whether any of them has a row.
    fn match_owners<'a>(&mut self, owners: impl Iterator<Item = (Option<&'a str>, u64)>) -> bool {
        let owners = BTreeSet::from_iter(owners);
        let named = owners.iter().filter_map(|(name, number)| Some(((*name)?, *number))).collect();
        self.assignment.groups = moodle::find_groups(&self.sheet, self.columns.grade, &self.assignment, &named);
        self.assignment.groups.is_some()
            || owners.iter().any(|(_, number)| self.assignment.students.contains_key(number))
    }

    /// The text of the new file.
    pub fn fill(&self, outcomes: &[Outcome<'_>]) -> String {
        let mut sheet = self.sheet.clone();
        let separator = if self.columns.has_decimal_comma { "," } else { "." };
        for (student, points) in outcomes.iter().filter_map(|outcome| outcome.student.zip(outcome.written())) {
            // Rounding must not exceed a maximum that has more decimals.
            let points = rounded(points).min(self.assignment.scaling.maximum.max(points));
            sheet.rows[student.row].cells[self.columns.grade] = points.to_string().replace('.', separator);
        }
        for row in &mut sheet.rows {
            self.columns.ignored.iter().for_each(|column| guard_formula(&mut row.cells[*column]));
            if self.platform == Platform::Moodle {
                row.cells.iter_mut().for_each(moodle::guard_backslashes);
            }
        }
        let mut is_kept = vec![true; sheet.header.len()];
        self.columns.left_out.iter().for_each(|column| is_kept[*column] = false);
        for cells in sheet.rows.iter_mut().map(|row| &mut row.cells).chain([&mut sheet.header]) {
            let mut is_kept = is_kept.iter();
            cells.retain(|_| is_kept.next() == Some(&true));
        }
        sheet.to_csv()
    }

    pub fn summary(&self, outcomes: &[Outcome<'_>]) -> Summary {
        let column = self.sheet.header[self.columns.grade].clone();
        Summary { column, warnings: self.warnings(outcomes), ..Summary::of(&self.assignment, outcomes) }
    }

    fn warnings(&self, outcomes: &[Outcome<'_>]) -> Vec<String> {
        let Assignment { scaling: Scaling { maximum, .. }, students, groups, .. } = &self.assignment;
        let of_groups = groups.is_some().then(|| {
            "Moodle 4.1.0 to 4.1.4, 4.2.0 and 4.2.1 may give a group's feedback file to another student".to_owned()
        });
        let of_locks = students.values().any(|student| matches!(student.lock, Lock::Unknown(_))).then(|| {
            "some grades are locked, and Moodle will not import them. See the column \"can be changed\"".to_owned()
        });
        let of_points = self
            .problem_points
            .is_none()
            .then(|| format!("the problem has no points, so a solution gets {maximum}, and anything else 0"));
        let zero = Points::default();
        let zeros = outcomes.iter().filter(|one| one.points() == Some(zero)).filter_map(|one| one.student);
        let zeros = Vec::from_iter(zeros.filter(|student| !student.cell.has(zero)).map(Student::label)).join(", ");
        let of_zeros = (self.platform == Platform::Moodle && !zeros.is_empty()).then(|| {
            format!(
                "Moodle 5.3 does not import a grade of 0, so the cell stays as it was. After the upload, check these \
                 students, and enter their 0 with \"Quick grading\": {zeros}"
            )
        });
        let without_grade = outcomes.iter().filter(|one| one.lacks_grade()).filter_map(|one| one.student);
        let stale = without_grade.filter(|student| matches!(student.cell, Cell::Points(_)));
        let stale = Vec::from_iter(stale.map(Student::label)).join(", ");
        let of_stale = (!stale.is_empty()).then(|| {
            format!("these students don't get a grade now, but their cells still contain an earlier one: {stale}")
        });
        let declined = outcomes.iter().filter(|one| one.hand_in.held == Some(Held::Declined));
        let declined = Vec::from_iter(declined.map(Outcome::label)).join(", ");
        let of_declined = (!declined.is_empty()).then(|| {
            format!(
                "to enter the grades of the later hand-ins that you've kept, fill in the gradebook from the stored \
                 grading: {declined}"
            )
        });
        [of_groups, of_locks, of_points, of_zeros, of_stale, of_declined].into_iter().flatten().collect()
    }
}

#[cfg(test)]
mod tests;
