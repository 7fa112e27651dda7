//! Lines of CSV in which users' text stays text, whichever separator the spreadsheet expects.

/// Without it, Excel does not read the file as UTF-8.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";
/// What starts a formula in a spreadsheet.
const FORMULA_SIGNS: &str = "=+-@＝＋－＠";

pub fn line(cells: &[impl AsRef<str>]) -> String {
    cells.iter().map(|text| cell(text.as_ref())).collect::<Vec<_>>().join(",") + "\r\n"
}

/// Quotes a text, and puts an apostrophe before what a spreadsheet would run. That includes the text after a
/// semicolon, a tab or a line break, where a spreadsheet with another separator begins a cell.
fn cell(text: &str) -> String {
    let mut safe = String::new();
    for part in text.split_inclusive([';', '\t', '\r', '\n']) {
        let start = part.trim_start_matches(|character: char| character.is_whitespace() || character == '"');
        if start.starts_with(|character: char| FORMULA_SIGNS.contains(character)) {
            safe.push('\'');
        }
        safe.push_str(part);
    }
    format!("\"{}\"", safe.replace('"', "\"\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_becomes_a_formula_or_another_cell() {
        assert_eq!(line(&["a,\"b\"\n", "", "x-1"]), "\"a,\"\"b\"\"\n\",\"\",\"x-1\"\r\n");
        for (text, safe) in [("=1", "'=1"), (" +1", "' +1"), ("\t@a", "\t'@a"), ("a;-1", "a;'-1"), ("＝1", "'＝1")] {
            assert_eq!(cell(text), format!("\"{safe}\""));
        }
    }
}
