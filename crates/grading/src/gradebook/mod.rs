//! `--gradebook`: reads the platform's own file, and writes a copy with the outcomes in one column.

mod canvas;
mod cells;
mod error;
mod moodle;
mod summary;

use std::collections::BTreeMap;
use std::path::Path;

use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::{Sheet, quoted};

pub use self::cells::ColumnChoice;
use self::cells::{Columns, Contents, guard_formula};
pub use self::error::{GradebookError, SheetError};
pub use self::summary::Summary;
use crate::download::Download;
use crate::download::platforms::{Layout, Platform, PlatformPath};
use crate::grades::assignment::{Assignment, Cell, Lock, Policy, Student, are_alike};
use crate::grades::hand_in::HandIn;
use crate::grades::outcome::Outcome;
use crate::grades::rounded;
use crate::hand_ins::files::Found;

/// A problem may have up to this percentage of the assignment's maximum, because the rest may be a bonus.
const POINTS_PERCENT_MAX: u64 = 150;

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
        let Options { layout, column, problem_points, policy } = options;
        let Contents { columns, maximum, students } = match layout.platform {
            Platform::Moodle => moodle::contents(&sheet, layout, column.name)?,
            Platform::Canvas if !layout.is_anonymous => canvas::contents(&sheet, column)?,
            _ => return Err(SheetError::Unsupported(layout.name)),
        };
        if maximum == Points::default() {
            return Err(SheetError::MaximumIsZero);
        }
        if let Some(points) = problem_points.filter(|_| !policy.scales)
            && points.millionths * 100 > maximum.millionths * POINTS_PERCENT_MAX
        {
            return Err(SheetError::MaximumTooLow { points, maximum });
        }
        let mut assignment = Assignment { maximum, students: BTreeMap::new(), policy };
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

    /// Refuses a download that does not belong to this gradebook, which is from `file`.
    pub fn check_download(&self, file: &Path, download: &Download, found: &Found) -> Result<(), GradebookError> {
        let paths: Vec<String> = found.files().map(|file| download.relative(file)).collect();
        let paths: Vec<_> = paths.iter().filter_map(|path| self.platform.recognise(path)).collect();
        if let Some(group) = self.find_group(&paths) {
            return Err(GradebookError::Group { file: file.to_owned(), group: group.to_owned() });
        }
        if !paths.iter().filter_map(PlatformPath::number).any(|number| self.assignment.students.contains_key(&number)) {
            return Err(GradebookError::OtherAssignment { file: file.to_owned(), download: download.given.clone() });
        }
        Ok(())
    }

    /// The same for the hand-ins of a stored grading.
    pub fn check_stored(&self, file: &Path, hand_ins: &[HandIn]) -> Result<(), GradebookError> {
        let has_row = |one: &HandIn| one.number.is_some_and(|number| self.assignment.students.contains_key(&number));
        if hand_ins.iter().any(has_row) { Ok(()) } else { Err(GradebookError::OtherGrading { file: file.to_owned() }) }
    }

    /// The name of a Moodle group that has one of these paths.
    fn find_group<'a>(&self, paths: &[PlatformPath<'a>]) -> Option<&'a str> {
        moodle::find_group(&self.sheet, self.columns.grade, &self.assignment, paths)
    }

    /// The text of the new file.
    pub fn fill(&self, outcomes: &[Outcome<'_>]) -> String {
        let mut sheet = self.sheet.clone();
        let separator = if self.columns.has_decimal_comma { "," } else { "." };
        for (student, points) in outcomes.iter().filter_map(|outcome| outcome.student.zip(outcome.written())) {
            // Rounding must not exceed a maximum that has more decimals.
            let points = rounded(points).min(self.assignment.maximum.max(points));
            sheet.rows[student.row].cells[self.columns.grade] = points.to_string().replace('.', separator);
        }
        for row in &mut sheet.rows {
            self.columns.ignored.iter().for_each(|column| guard_formula(&mut row.cells[*column]));
            if self.platform == Platform::Moodle {
                row.cells.iter_mut().for_each(moodle::guard_backslashes);
            }
        }
        sheet.to_csv()
    }

    pub fn summary(&self, outcomes: &[Outcome<'_>]) -> Summary {
        let column = self.sheet.header[self.columns.grade].clone();
        Summary { column, warnings: self.warnings(outcomes), ..Summary::of(&self.assignment, outcomes) }
    }

    fn warnings(&self, outcomes: &[Outcome<'_>]) -> Vec<String> {
        let Assignment { maximum, policy, ref students } = self.assignment;
        let has_text = |column: &usize| self.sheet.rows.iter().any(|row| !row.cells[*column].trim().is_empty());
        let of_comments = self.columns.comments.clone().filter(has_text).map(|column| {
            format!(
                "Moodle's import strips the links and the layout of your comments. To keep them, delete the whole \
                 column {} from the new file. An emptied cell would erase its comment",
                quoted(&self.sheet.header[column])
            )
        });
        let of_locks = students.values().any(|student| matches!(student.lock, Lock::Unknown(_))).then(|| {
            "some grades are locked, and Moodle will not import them. See the column \"can be changed\"".to_owned()
        });
        let of_points = match self.problem_points {
            Some(points) if policy.scales || are_alike(points, maximum) => None,
            Some(points) => Some(format!(
                "the problem has {points} points, but the assignment's maximum is {maximum}. To convert the grades, \
                 use --scale"
            )),
            None => Some(format!("the problem has no points, so a solution gets {maximum}, and anything else 0")),
        };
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
        of_comments.chain([of_locks, of_points, of_zeros, of_stale].into_iter().flatten()).collect()
    }
}

#[cfg(test)]
mod tests;
