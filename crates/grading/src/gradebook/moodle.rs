//! Moodle's offline grading worksheet. Its headers are in the teacher's language, so the order of its columns counts:
//!
//! identifier, (name, further fields of the user), status, (dates, group, marker), grade, maximum, (workflow state),
//! whether the grade can be changed, time of the hand-in, (online text), time of the grade, (comments, those of
//! each marker).

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::{Sheet, SheetRow};
use unicode_normalization::UnicodeNormalization;

use super::cells::{
    Columns, Contents, column_names, has_decimal_comma, is_empty_or_points, is_same_name, parse_digits, parse_points,
};
use super::error::SheetError;
use crate::download::platforms::Layout;
use crate::grades::assignment::{Assignment, Lock, Student, remembered};

const IDENTIFIER: usize = 0;
const NAME: usize = 1;
/// A date with its time has at least so many digits.
const TIME_DIGITS_MIN: usize = 6;

pub(super) fn contents(sheet: &Sheet, layout: &Layout, column_name: Option<&str>) -> Result<Contents, SheetError> {
    let students = sheet.rows.iter().enumerate().map(|(index, row)| student(index, row, layout));
    let mut students = students.collect::<Result<Vec<_>, _>>()?;
    let first = sheet.rows.first().ok_or(SheetError::NoStudents)?;
    let column = grade_column(sheet, column_name)?;
    let maximum = maximum_after(sheet, column).ok_or_else(|| SheetError::NoMaximum(sheet.header[column].clone()))?;
    // Moodle reads a point in any language. In English it reads 7,5 as 7, and a spreadsheet may have put the comma.
    let is_english = is_same_name(&sheet.header[IDENTIFIER], "Identifier");
    let has_decimal_comma = has_decimal_comma(&first.cells[column + 1]) && !is_english;
    if let Some(status) = status_column(sheet, layout, column) {
        students.iter_mut().zip(cells(sheet, status)).for_each(|(student, cell)| student.status = status_of(cell));
    }
    students.iter_mut().zip(locks(sheet, column)).for_each(|(student, lock)| student.lock = lock);
    if let Some(time) = submission_time(sheet, column) {
        students.iter_mut().zip(cells(sheet, time)).for_each(|(student, cell)| student.time = Some(remembered(cell)));
    }
    let comments = first_comments(sheet, column).unwrap_or(sheet.header.len())..sheet.header.len();
    let ignored = (NAME..sheet.header.len()).filter(|other| *other != column && !comments.contains(other)).collect();
    let columns = Columns { grade: column, has_decimal_comma, left_out: comments.collect(), ignored };
    Ok(Contents { columns, maximum, students })
}

/// An identifier is a word and a number: `Participant 51`, `Teilnehmer/in51`.
fn student(index: usize, SheetRow { line, cells }: &SheetRow, layout: &Layout) -> Result<Student, SheetError> {
    let identifier = cells[IDENTIFIER].trim();
    let word = identifier.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_word = word.contains(char::is_alphabetic) && !word.contains(char::is_numeric);
    let number = parse_digits(&identifier[word.len()..])
        .filter(|_| is_word)
        .ok_or_else(|| SheetError::NoIdentifier { line: *line, cell: identifier.to_owned() })?;
    let name = (!layout.is_anonymous).then(|| cells[NAME].clone());
    Ok(Student { row: index, number, identifier: identifier.to_owned(), name, ..Student::default() })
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

fn cells(sheet: &Sheet, column: usize) -> impl Iterator<Item = &str> {
    sheet.rows.iter().map(move |row| row.cells.get(column).map_or("", |cell| cell.trim()))
}

/// Unlike a date, a number or an email address.
fn is_words(cell: &str) -> bool {
    cell.contains(char::is_alphabetic) && !cell.contains(|c: char| c.is_numeric() || c == '@')
}

/// Moodle joins the parts of a status with dashes, and Moodle 4.5 also ends it with one.
fn status_column(sheet: &Sheet, layout: &Layout, grade: usize) -> Option<usize> {
    let first = if layout.is_anonymous { NAME } else { NAME + 1 };
    let filled = || (first..grade).rev().filter(|column| cells(sheet, *column).all(|cell| cell.len() > 1));
    (first..grade)
        .rfind(|column| is_same_name(&sheet.header[*column], "Status"))
        .or_else(|| filled().find(|column| cells(sheet, *column).any(|cell| cell.contains(" - "))))
        .or_else(|| filled().find(|column| cells(sheet, *column).any(is_words)))
}

fn status_of(cell: &str) -> Option<String> {
    Some(cell.trim_end_matches([' ', '-']).replace(" -  - ", " - ")).filter(|status| !status.is_empty())
}

/// For each row, or for none.
fn locks(sheet: &Sheet, grade: usize) -> Vec<Lock> {
    let named = sheet.header.iter().position(|name| is_same_name(name, "Grade can be changed"));
    let before_time = (grade + 2..=grade + 3).take_while(|column| cells(sheet, *column).all(is_words)).last();
    let Some(column) = named.or(before_time) else { return Vec::new() };
    let words: BTreeSet<&str> = cells(sheet, column).collect();
    let lock = |cell: &str| match cell {
        "No" => Lock::Locked,
        _ if words.len() == 1 || words.contains("No") => Lock::Open,
        _ => Lock::Unknown(cell.to_owned()),
    };
    cells(sheet, column).map(lock).collect()
}

fn has_times(sheet: &Sheet, column: usize) -> bool {
    cells(sheet, column).all(|cell| cell == "-" || cell.matches(char::is_numeric).count() >= TIME_DIGITS_MIN)
}

/// The first of the two times after the grade.
fn submission_time(sheet: &Sheet, grade: usize) -> Option<usize> {
    let mut times = (grade + 2..sheet.header.len()).filter(|column| has_times(sheet, *column));
    let first_of_two = times.next().filter(|_| times.next().is_some());
    sheet.header.iter().position(|name| is_same_name(name, "Last modified (submission)")).or(first_of_two)
}

/// The columns of comments are the last ones, and follow the two times.
fn first_comments(sheet: &Sheet, grade: usize) -> Option<usize> {
    let is_named = |name: &String| is_same_name(name, "Feedback comments") || is_same_name(name, "Marker 1 comment");
    let last_time = (grade + 4..sheet.header.len()).rfind(|column| has_times(sheet, *column));
    sheet.header.iter().position(is_named).or(last_time.map(|column| column + 1))
}

/// Moodle's import takes `\"` for a quote within a cell, and then refuses the whole file. A blank keeps the two apart.
pub(super) fn guard_backslashes(cell: &mut String) {
    *cell = cell.replace("\\\"", "\\ \"");
    if cell.ends_with('\\') {
        cell.push(' ');
    }
}

/// The members of each group that has handed in, or `None` if the students work alone. `owners` are the names and
/// numbers in the download. A group's number is its ID, which can equal anybody's participant number, so groups are
/// found by their names in a column between the students' names and the grades.
pub(super) fn find_groups(
    sheet: &Sheet,
    grade_column: usize,
    assignment: &Assignment,
    owners: &BTreeSet<(&str, u64)>,
) -> Option<BTreeMap<String, Vec<u64>>> {
    let plain = |name: &str| name.nfkd().filter(|c| c.is_alphanumeric()).collect::<String>();
    let cell = |student: &Student, column: usize| plain(&sheet.rows[student.row].cells[column]);
    // Another column, such as that of the markers, may have a student's name.
    let is_student = |(name, number): &&(&str, u64)| {
        assignment.students.get(number).is_some_and(|student| cell(student, NAME) == plain(name))
    };
    let others = BTreeSet::from_iter(owners.iter().filter(|one| !is_student(one)).map(|(name, _)| plain(name)));
    let found_in = |column: usize| {
        let names = BTreeSet::from_iter(cells(sheet, column).map(plain).filter(|name| !name.is_empty()));
        names.intersection(&others).count()
    };
    let column =
        (NAME + 1..grade_column).rev().filter(|column| found_in(*column) > 0).max_by_key(|one| found_in(*one))?;

    let mut by_name: BTreeMap<String, BTreeMap<&str, Vec<u64>>> = BTreeMap::new();
    for student in assignment.students.values() {
        let group = sheet.rows[student.row].cells[column].trim();
        by_name.entry(plain(group)).or_default().entry(group).or_default().push(student.number);
    }
    // Moodle leaves some signs out of a path. If only those tell two groups apart, the name must match exactly.
    let members = |name: &str| {
        let alike = by_name.get(&plain(name))?;
        let is_unique = alike.len() == 1 && !plain(name).is_empty();
        let has_namesake = owners.range((name, 0)..=(name, u64::MAX)).count() > 1;
        alike.get(name).or(alike.values().next().filter(|_| is_unique)).filter(|_| !has_namesake).cloned()
    };
    Some(owners.iter().filter_map(|(name, _)| Some(((*name).to_owned(), members(name)?))).collect())
}
