//! The properties of the reader of exported tables.

use std::collections::BTreeMap;

use judge_relay_tabular::{Column, Quotes, Reader, Row, Sheet, StatusCodes, TableOptions};

const COLUMNS: &[Column] = &[Column::required("id", &[]), Column::optional("name", &[]), Column::optional("at", &[])];

/// Any file ends without a panic, its lines ascend, and its rows survive a file of refused rows.
pub fn table(data: &[u8]) {
    sheet(data);
    untrimmed(data);
    let (time_zone, status_codes) = ("Europe/Berlin".parse().ok(), Some(StatusCodes::Leverage));
    // Without a named encoding, the first invalid byte would end the reading.
    let options = TableOptions { time_zone, status_codes, encoding: "utf-8".parse().ok(), ..TableOptions::default() };
    let Ok(mut reader) = Reader::new(data, COLUMNS, &options) else { return };
    let mut rows: Vec<Row> = reader.by_ref().flatten().collect();
    assert!(rows.is_sorted_by_key(|row| row.line));
    rows.retain(|row| row.problem.is_none());
    for (row, column) in rows.iter().flat_map(|row| COLUMNS.iter().map(move |column| (row, column.name))) {
        let Some(value) = row.get(column) else { continue };
        assert!(row.id(column).ok().is_none_or(|id| id == Some(value)));
        assert!(row.number(column, &["ms"]).ok().flatten().is_none_or(|number| number >= 0.0));
        assert!(row.decimal(column, Some(1e4)).is_none_or(f64::is_finite));
        assert!(options.time(value).ok().is_none_or(|at| at.timestamp() > 0));
        assert!(options.status(value).err().is_none_or(|message| !message.contains('\n')));
    }
    let file = rows.iter().fold(reader.refused_file().1, |file, row| file + &row.refused("a, \"reason\""));
    // A value that had escaped line breaks may look like rows now.
    let options = TableOptions { quotes: Some(Quotes::Csv), ..options };
    let again: Vec<Row> = Reader::new(file.as_bytes(), COLUMNS, &options).expect("our own file").flatten().collect();
    // Nested JSON loses its line breaks.
    let values = |row: &Row| ["id", "name", "at"].map(|name| row.get(name).map(|text| text.replace(['\r', '\n'], " ")));
    assert_eq!(rows.iter().map(values).collect::<Vec<_>>(), again.iter().map(values).collect::<Vec<_>>(), "{file}");
}

/// An untrimmed column has at least the text that it would have if it were trimmed.
fn untrimmed(data: &[u8]) {
    const UNTRIMMED: &[Column] = &[COLUMNS[0], COLUMNS[1].untrimmed(), COLUMNS[2]];
    let names = |columns: &'static [Column]| -> BTreeMap<u64, String> {
        let Ok(reader) = Reader::new(data, columns, &TableOptions::default()) else { return BTreeMap::new() };
        reader.flatten().map(|row| (row.line, row.get("name").unwrap_or_default().to_owned())).collect()
    };
    let trimmed = names(COLUMNS);
    for (line, whole) in names(UNTRIMMED) {
        assert!(trimmed.get(&line).is_none_or(|name| whole.contains(name.as_str())), "{whole:?}");
    }
}

/// A sheet is a rectangle, whose lines ascend.
fn sheet(data: &[u8]) {
    let Ok(sheet) = Sheet::read(data) else { return };
    assert!(sheet.header.len() >= 4 && sheet.rows.iter().all(|row| row.cells.len() == sheet.header.len()));
    assert!(sheet.rows.is_sorted_by_key(|row| row.line));
}
