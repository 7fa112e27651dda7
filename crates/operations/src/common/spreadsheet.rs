//! Lines of CSV in which users' text stays text, whichever separator the spreadsheet expects.

/// Without it, Excel does not read the file as UTF-8.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";
/// What starts a formula in a spreadsheet.
const FORMULA_SIGNS: &str = "=+-@＝＋－＠";

/// How a file separates its cells and writes its numbers.
#[derive(Clone, Copy)]
pub enum Dialect {
    /// `"ann","3.125"`
    DecimalPoint,
    /// `"ann";"3,125"`
    DecimalComma,
}

impl Dialect {
    pub const fn new(has_decimal_comma: bool) -> Dialect {
        if has_decimal_comma { Dialect::DecimalComma } else { Dialect::DecimalPoint }
    }

    pub fn line(self, cells: &[impl AsRef<str>]) -> String {
        let (separator, other_separator) = match self {
            Dialect::DecimalPoint => (',', ';'),
            Dialect::DecimalComma => (';', ','),
        };
        let mut line = String::new();
        for text in cells {
            if !line.is_empty() {
                line.push(separator);
            }
            push_cell(&mut line, text.as_ref(), other_separator);
        }
        line + "\r\n"
    }

    pub fn number(self, number: f64) -> String {
        match self {
            Dialect::DecimalPoint => number.to_string(),
            Dialect::DecimalComma => number.to_string().replace('.', ","),
        }
    }
}

/// Quotes a text, and puts an apostrophe before what a spreadsheet would run. That includes the text after the other
/// dialect's separator, a tab or a line break, where a spreadsheet with other settings begins a cell.
fn push_cell(line: &mut String, text: &str, other_separator: char) {
    line.push('"');
    for part in text.split_inclusive([other_separator, '\t', '\r', '\n']) {
        let start = part.trim_start_matches(|character: char| character.is_whitespace() || character == '"');
        if start.starts_with(|character: char| FORMULA_SIGNS.contains(character)) {
            line.push('\'');
        }
        if part.contains('"') {
            line.push_str(&part.replace('"', "\"\""));
        } else {
            line.push_str(part);
        }
    }
    line.push('"');
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_becomes_a_formula_or_another_cell() {
        assert_eq!(Dialect::DecimalPoint.line(&["a,\"b\"\n", "", "x-1"]), "\"a,\"\"b\"\"\n\",\"\",\"x-1\"\r\n");
        for (text, safe) in [("=1", "'=1"), (" +1", "' +1"), ("\t@a", "\t'@a"), ("a;-1", "a;'-1"), ("＝1", "'＝1")] {
            assert_eq!(Dialect::DecimalPoint.line(&[text]), format!("\"{safe}\"\r\n"));
        }
    }
}
