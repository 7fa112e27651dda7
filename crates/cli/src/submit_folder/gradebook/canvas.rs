//! The export of Canvas's gradebook. Its headers are English in any language. An assignment's is `Title (id)`, and the
//! row "Points Possible" has its maximum.

use judge_relay_tabular::{Sheet, SheetRow, quoted};

use super::{
    Assignment, ColumnChoice, Student, column_names, has_decimal_comma, is_same_name, parse_digits, parse_points,
};

const ADVICE: &str = "pass the file of Export in Canvas's gradebook";

pub(super) fn assignment(sheet: &Sheet, choice: ColumnChoice<'_>) -> Result<Assignment, String> {
    let header: Vec<&str> = sheet.header.iter().map(|name| name.trim()).collect();
    let id_column = match header[..] {
        ["Student", "ID", ..] => 1,
        ["LastName", "FirstName", "ID", ..] => 2,
        _ => return Err(format!("its header does not begin with Student and ID; {ADVICE}")),
    };
    let mut maxima = None;
    let mut students = Vec::new();
    for (row, SheetRow { line, cells }) in sheet.rows.iter().enumerate() {
        let name = cells[..id_column].join(" ");
        let id = cells[id_column].trim();
        match (name.trim(), parse_digits(id)) {
            (name, Some(number)) => students.push(Student { row, number, label: format!("{name} ({number})") }),
            ("Points Possible", None) => maxima = Some(cells),
            // This row says which assignments are posted by hand.
            ("", None) if id.is_empty() => {}
            _ => return Err(format!("line {line} has the ID {}, which is no whole number; {ADVICE}", quoted(id))),
        }
    }
    let maxima = maxima.ok_or_else(|| format!("it has no row \"Points Possible\"; {ADVICE}"))?;
    let column = column_of_assignment(sheet, choice)?;
    let maximum = parse_points(&maxima[column]).ok_or_else(|| {
        format!("{} has no points possible; give the assignment points, and export again", quoted(header[column]))
    })?;
    Ok(Assignment { column, maximum, has_decimal_comma: has_decimal_comma(&maxima[column]), students })
}

fn column_of_assignment(sheet: &Sheet, choice: ColumnChoice<'_>) -> Result<usize, String> {
    let wanted = choice.name.unwrap_or(choice.problem);
    let assignments = || (0..sheet.header.len()).filter(|column| title(&sheet.header[*column]).is_some());
    let is_wanted = |column: &usize| {
        let header = &sheet.header[*column];
        is_same_name(header, wanted) || title(header).is_some_and(|title| is_same_name(title, wanted))
    };
    match assignments().filter(is_wanted).collect::<Vec<_>>()[..] {
        [column] => Ok(column),
        _ if assignments().next().is_none() => Err(format!("it has no assignment; publish yours, and {ADVICE}")),
        _ => Err(format!(
            "{} does not name one assignment; pass --column with one of {}",
            quoted(wanted),
            column_names(sheet, assignments())
        )),
    }
}

fn title(header: &str) -> Option<&str> {
    let (title, id) = header.trim().strip_suffix(')')?.rsplit_once(" (")?;
    parse_digits(id).map(|_| title)
}
