//! The export of Canvas's gradebook. Its headers are English in any language. An assignment's is `Title (id)`, and the
//! row "Points Possible" has its maximum.

use judge_relay_tabular::{Sheet, SheetRow};

use super::cells::{
    ColumnChoice, Columns, Contents, column_names, has_decimal_comma, is_same_name, parse_digits, parse_points,
};
use super::error::SheetError;
use crate::grades::assignment::Student;

/// The columns after the ID that Canvas's import only uses to find the student.
const OF_STUDENT: [&str; 5] = ["SIS User ID", "SIS Login ID", "Integration ID", "Root Account", "Section"];

pub(super) fn contents(sheet: &Sheet, choice: ColumnChoice<'_>) -> Result<Contents, SheetError> {
    let header: Vec<&str> = sheet.header.iter().map(|name| name.trim()).collect();
    let id_column = match header[..] {
        ["Student", "ID", ..] => 1,
        ["LastName", "FirstName", "ID", ..] => 2,
        _ => return Err(SheetError::OtherHeader),
    };
    let mut maxima = None;
    let mut students = Vec::new();
    for (row, SheetRow { line, cells }) in sheet.rows.iter().enumerate() {
        let name = cells[..id_column].join(" ");
        let id = cells[id_column].trim();
        match (name.trim(), parse_digits(id)) {
            (name, Some(number)) => students.push(Student {
                row,
                number,
                identifier: number.to_string(),
                name: Some(name.to_owned()),
                ..Student::default()
            }),
            ("Points Possible", None) => maxima = Some(cells),
            // This row says which assignments are posted by hand.
            ("", None) if id.is_empty() => {}
            _ => return Err(SheetError::BadId { line: *line, cell: id.to_owned() }),
        }
    }
    let maxima = maxima.ok_or(SheetError::NoRowOfMaxima)?;
    let column = column_of_assignment(sheet, choice)?;
    let maximum =
        parse_points(&maxima[column]).ok_or_else(|| SheetError::NoPointsPossible(header[column].to_owned()))?;
    let has_decimal_comma = has_decimal_comma(&maxima[column]);
    let is_left_out = |other: &usize| *other > id_column && *other != column && !OF_STUDENT.contains(&header[*other]);
    let left_out = (0..header.len()).filter(is_left_out).collect();
    let columns = Columns { grade: column, has_decimal_comma, left_out, ignored: (0..id_column).collect() };
    Ok(Contents { columns, maximum, students })
}

fn column_of_assignment(sheet: &Sheet, choice: ColumnChoice<'_>) -> Result<usize, SheetError> {
    let wanted = choice.name.unwrap_or(choice.problem);
    let assignments = || (0..sheet.header.len()).filter(|column| title(&sheet.header[*column]).is_some());
    let is_wanted = |column: &usize| {
        let header = &sheet.header[*column];
        is_same_name(header, wanted) || title(header).is_some_and(|title| is_same_name(title, wanted))
    };
    match assignments().filter(is_wanted).collect::<Vec<_>>()[..] {
        [column] => Ok(column),
        _ if assignments().next().is_none() => Err(SheetError::NoAssignment),
        _ => {
            Err(SheetError::UnclearAssignment { name: wanted.to_owned(), columns: column_names(sheet, assignments()) })
        }
    }
}

fn title(header: &str) -> Option<&str> {
    let (title, id) = header.trim().strip_suffix(')')?.rsplit_once(" (")?;
    parse_digits(id).map(|_| title)
}
