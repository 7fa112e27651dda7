//! Moodle's offline grading worksheet. Its headers are in the teacher's language, so the order of its columns counts:
//! first the identifier and, unless marking is anonymous, the name; further on the grade, the maximum and a text.

use std::collections::BTreeSet;

use judge_relay_protocol::problem::scoring::Points;
use judge_relay_tabular::{Sheet, SheetRow};
use unicode_normalization::UnicodeNormalization;

use super::assignment::{
    Assignment, Student, column_names, has_decimal_comma, is_empty_or_points, is_same_name, parse_digits, parse_points,
};
use super::error::SheetError;
use crate::download::platforms::{Layout, PlatformPath};

const IDENTIFIER: usize = 0;
const NAME: usize = 1;

pub(super) fn assignment(sheet: &Sheet, layout: &Layout, column_name: Option<&str>) -> Result<Assignment, SheetError> {
    let students = sheet.rows.iter().enumerate().map(|(index, row)| student(index, row, layout));
    let students = students.collect::<Result<Vec<_>, _>>()?;
    let first = sheet.rows.first().ok_or(SheetError::NoStudents)?;
    let column = grade_column(sheet, column_name)?;
    let maximum = maximum_after(sheet, column).ok_or_else(|| SheetError::NoMaximum(sheet.header[column].clone()))?;
    // Moodle reads a point in any language. In English it reads 7,5 as 7, and a spreadsheet may have put the comma.
    let is_english = is_same_name(&sheet.header[IDENTIFIER], "Identifier");
    let has_decimal_comma = has_decimal_comma(&first.cells[column + 1]) && !is_english;
    Ok(Assignment { column, maximum, has_decimal_comma, students })
}

/// An identifier is a word and a number: `Participant 51`, `Teilnehmer/in51`.
fn student(index: usize, SheetRow { line, cells }: &SheetRow, layout: &Layout) -> Result<Student, SheetError> {
    let identifier = cells[IDENTIFIER].trim();
    let word = identifier.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_word = word.contains(char::is_alphabetic) && !word.contains(char::is_numeric);
    let number = parse_digits(&identifier[word.len()..])
        .filter(|_| is_word)
        .ok_or_else(|| SheetError::NoIdentifier { line: *line, cell: identifier.to_owned() })?;
    let label = if layout.is_anonymous { identifier.to_owned() } else { format!("{} ({identifier})", cells[NAME]) };
    Ok(Student { row: index, number, label })
}

fn grade_column(sheet: &Sheet, name: Option<&str>) -> Result<usize, SheetError> {
    let all = || NAME + 1..sheet.header.len();
    let named = all().filter(|column| is_same_name(&sheet.header[*column], name.unwrap_or("Grade")));
    let mut candidates: Vec<usize> = named.collect();
    if candidates.is_empty() && name.is_none() {
        candidates.extend(all().filter(|column| looks_like_grades(sheet, *column)));
    }
    match (&candidates[..], name) {
        ([column], _) => Ok(*column),
        (_, Some(name)) => Err(SheetError::NoSuchColumn { name: name.to_owned(), columns: column_names(sheet, all()) }),
        ([], None) => Err(SheetError::NoGradeColumn),
        (_, None) => Err(SheetError::UnclearColumn { columns: column_names(sheet, candidates) }),
    }
}

fn looks_like_grades(sheet: &Sheet, column: usize) -> bool {
    let fits = |SheetRow { cells, .. }: &SheetRow| {
        is_empty_or_points(&cells[column]) && cells.get(column + 2).is_some_and(|text| !is_empty_or_points(text))
    };
    maximum_after(sheet, column).is_some() && sheet.rows.iter().all(fits)
}

/// The number that each row has in the next column.
fn maximum_after(sheet: &Sheet, column: usize) -> Option<Points> {
    let mut values = sheet.rows.iter().map(|row| parse_points(row.cells.get(column + 1)?));
    let maximum = values.next()??;
    values.all(|value| value == Some(maximum)).then_some(maximum)
}

/// The name of a group that has handed in. Its path has the group's id, which can equal anybody's participant number.
/// The worksheet of such an assignment has a column of groups between the names and the grades.
pub(super) fn find_group<'a>(sheet: &Sheet, assignment: &Assignment, paths: &[PlatformPath<'a>]) -> Option<&'a str> {
    let plain = |name: &str| name.nfkd().filter(|c| c.is_alphanumeric()).collect::<String>();
    let cells = sheet.rows.iter().flat_map(|row| row.cells[..assignment.column].iter().skip(NAME + 1));
    let groups: BTreeSet<String> = cells.map(|cell| plain(cell)).filter(|name| !name.is_empty()).collect();
    paths.iter().find_map(|path| {
        let name = path.student_name.filter(|name| groups.contains(&plain(name)))?;
        // Another column, such as that of the markers, may have a student's name.
        let student = assignment.student(path.number()?);
        let is_student = student.is_some_and(|student| plain(&sheet.rows[student.row].cells[NAME]) == plain(name));
        (!is_student).then_some(name)
    })
}

/// Whether the row may be that of a hand-in with this name.
pub(super) fn may_be_named(cells: &[String], name: &str) -> bool {
    let in_download = words(name);
    let is_alike = |in_row: &Vec<String>| {
        let shares_word = in_row.iter().any(|word| word.chars().count() > 1 && in_download.contains(word));
        shares_word || in_download.concat().starts_with(&in_row.concat())
    };
    // A download with only one hand-in may be anonymous without being recognised as that.
    [words(&cells[NAME]), words(&cells[IDENTIFIER])].iter().any(is_alike)
}

/// Only letters count, because Moodle leaves apostrophes and other signs out of a path.
fn words(name: &str) -> Vec<String> {
    let letters = |word: &str| word.nfkd().filter(|c| c.is_alphabetic()).flat_map(char::to_lowercase).collect();
    name.split([' ', '-', '_']).map(letters).collect()
}
