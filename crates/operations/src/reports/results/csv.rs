//! The results as a file for spreadsheets: one line for each user, and one plain value in each cell.

use super::{ResultCell, ResultProblem, ResultRow, ResultTable};
use crate::common::spreadsheet::{BYTE_ORDER_MARK, Dialect};

/// A heading, and the value below it for each user.
struct Column<'a> {
    heading: String,
    value: Box<dyn Fn(&ResultRow) -> String + 'a>,
}

impl<'a> Column<'a> {
    fn new(heading: &str, value: impl Fn(&ResultRow) -> String + 'a) -> Self {
        Column { heading: heading.to_owned(), value: Box::new(value) }
    }

    /// Empty for users who have not tried the problem.
    fn of_problem(heading: &str, problem_id: &'a str, value: impl Fn(&ResultCell) -> String + 'a) -> Self {
        Column::new(heading, move |row| row.cells.get(problem_id).map(&value).unwrap_or_default())
    }
}

impl ResultTable {
    pub fn to_csv(&self, dialect: Dialect) -> String {
        let columns = self.columns(dialect);
        let headings: Vec<&str> = columns.iter().map(|column| column.heading.as_str()).collect();
        let mut text = BYTE_ORDER_MARK.to_owned() + &dialect.line(&headings);
        for row in &self.items {
            let values: Vec<String> = columns.iter().map(|column| (column.value)(row)).collect();
            text += &dialect.line(&values);
        }
        text
    }

    /// The grades stand side by side, so that a formula can take them as one range. Their details follow.
    fn columns(&self, dialect: Dialect) -> Vec<Column<'_>> {
        let mut columns = vec![
            Column::new("user_id", |row| row.user_id.clone()),
            Column::new("user_name", |row| maybe(row.user_name.as_ref())),
            Column::new("solved", |row| row.solved.to_string()),
            Column::new("score", move |row| maybe(row.score.map(|score| dialect.number(score.into())))),
        ];
        for ResultProblem { problem_id: id, problem_name, .. } in &self.problems {
            let heading = problem_name.as_ref().map_or_else(|| id.clone(), |name| format!("{id} ({name})"));
            let is_scored = self.items.iter().filter_map(|row| row.cells.get(id)).any(|cell| cell.score.is_some());
            columns.push(Column::of_problem(&heading, id, move |cell| grade(cell, is_scored, dialect)));
        }
        columns.push(Column::new("unjudged", |row| problems_where(row, |cell| cell.unjudged)));
        columns.push(Column::new("expired_submissions", |row| row.expired_submissions.to_string()));
        for ResultProblem { problem_id: id, .. } in &self.problems {
            columns.push(Column::of_problem(&format!("{id} attempts"), id, attempts));
            columns.push(Column::of_problem(&format!("{id} submitted_at (UTC)"), id, time));
        }
        columns.push(Column::new("outdated", |row| problems_where(row, |cell| cell.outdated)));
        if self.has_teacher_grades() {
            columns.push(Column::new("graded_by_hand", |row| problems_where(row, |cell| cell.teacher_grade.is_some())));
        }
        columns
    }
}

fn grade(cell: &ResultCell, is_scored: bool, dialect: Dialect) -> String {
    match cell.score {
        Some(score) => dialect.number(score.into()),
        None if cell.withheld => "withheld".to_owned(),
        // It was accepted before the problem got points. A 1 would read as one point.
        None if cell.solved && is_scored => "solved".to_owned(),
        None if cell.solved => "1".to_owned(),
        None if cell.unjudged => String::new(),
        None => "0".to_owned(),
    }
}

fn attempts(cell: &ResultCell) -> String {
    cell.attempts.map_or_else(|| "unknown".to_owned(), |attempts| attempts.to_string())
}

/// Spreadsheets take a time with an offset for text.
fn time(cell: &ResultCell) -> String {
    maybe(cell.submitted_at.map(|at| at.format("%Y-%m-%d %H:%M:%S")))
}

fn problems_where(row: &ResultRow, holds: fn(&ResultCell) -> bool) -> String {
    let ids: Vec<&str> = row.cells.iter().filter(|(_, cell)| holds(cell)).map(|(id, _)| id.as_str()).collect();
    ids.join(", ")
}

fn maybe(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}
