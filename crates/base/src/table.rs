//! Tables for a terminal, never wider than it is. No value is cut off, and ids stay in one piece so that they can be copied.

use textwrap::core::display_width;
use textwrap::{Options, WordSplitter};

const GAP: &str = "  ";
/// Text is not wrapped into a narrower column.
const WRAPPED_MIN: usize = 30;

/// The terminal's width; 80 if the output goes elsewhere.
fn width() -> usize {
    use std::io::IsTerminal;
    if std::io::stdout().is_terminal() { textwrap::termwidth().max(40) } else { 80 }
}

/// Columns side by side; if necessary, the headings and then the widest column are wrapped.
/// If they still do not fit, each row is a paragraph of `heading: value`.
pub fn table(head: &[&str], rows: &[Vec<String>]) -> String {
    let visible = |row: &Vec<String>| row.iter().map(|cell| crate::visible::line(cell)).collect();
    within(width(), head, &rows.iter().map(visible).collect::<Vec<_>>())
}

/// The same for a given width, and cells without control characters.
pub fn within(limit: usize, head: &[&str], rows: &[Vec<String>]) -> String {
    let head: Vec<String> = head.iter().map(|&heading| heading.to_owned()).collect();
    let all = || std::iter::once(&head).chain(rows);
    let cells = |column: usize| all().filter_map(move |row| row.get(column));
    let widest = |column| cells(column).map(|cell| display_width(cell)).max().unwrap_or(0);
    let mut widths: Vec<usize> = (0..head.len()).map(widest).collect();
    let excess = |widths: &[usize]| {
        widths.iter().map(|width| width + GAP.len()).sum::<usize>().saturating_sub(limit + GAP.len())
    };
    if excess(&widths) > 0 {
        for (column, width) in widths.iter_mut().enumerate() {
            let values = cells(column).skip(1).map(String::as_str);
            *width = head[column].split(' ').chain(values).map(display_width).max().unwrap_or(0);
        }
    }
    let excess = excess(&widths);
    if let Some((column, width)) = widths.iter_mut().enumerate().max_by_key(|(_, width)| **width).filter(|_| excess > 0)
    {
        *width = width.saturating_sub(excess);
        let longest_word = cells(column).flat_map(|cell| cell.split(' ')).map(display_width).max().unwrap_or(0);
        // Beside a single column of names, paragraphs would gain little.
        if *width < WRAPPED_MIN || (*width < longest_word && head.len() > 2) {
            let paragraphs: Vec<String> = rows.iter().map(|row| paragraph(limit, &head, row)).collect();
            return if rows.is_empty() { "none".to_owned() } else { paragraphs.join("\n") };
        }
    }
    all().flat_map(|row| side_by_side(row, &widths)).collect::<Vec<_>>().join("\n")
}

/// Wraps the lines of a text that are wider than the terminal. They continue indented.
pub fn fitted(text: &str) -> String {
    let limit = width();
    let fit = |line: &str| {
        let indent = " ".repeat((line.len() - line.trim_start().len()).max(4));
        textwrap::fill(line, wrapping(limit).subsequent_indent(&indent))
    };
    text.split('\n').map(fit).collect::<Vec<_>>().join("\n")
}

fn wrapping<'a>(width: usize) -> Options<'a> {
    Options::new(width).word_splitter(WordSplitter::NoHyphenation)
}

fn side_by_side(row: &[String], widths: &[usize]) -> Vec<String> {
    let cells: Vec<_> = row.iter().zip(widths).map(|(cell, width)| textwrap::wrap(cell, wrapping(*width))).collect();
    let line = |number: usize| {
        let padded = cells.iter().zip(widths).map(|(lines, width)| {
            let text = lines.get(number).map_or("", |line| &**line);
            format!("{text}{}", " ".repeat(width.saturating_sub(display_width(text))))
        });
        padded.collect::<Vec<_>>().join(GAP).trim_end().to_owned()
    };
    (0..cells.iter().map(Vec::len).max().unwrap_or(0)).map(line).collect()
}

/// Only the first line is not indented. A line ends between two fields where it can.
fn paragraph(limit: usize, head: &[String], row: &[String]) -> String {
    let mut lines: Vec<String> = Vec::new();
    for (heading, value) in head.iter().zip(row).filter(|(_, value)| !value.is_empty()) {
        let field = if heading.is_empty() { value.clone() } else { format!("{heading}: {value}") };
        let indent = if lines.is_empty() { "" } else { GAP };
        match lines.last_mut() {
            Some(line) if display_width(line) + GAP.len() + display_width(&field) <= limit => {
                line.extend([GAP, &field])
            }
            _ => {
                let options = wrapping(limit).initial_indent(indent).subsequent_indent("    ");
                lines.extend(textwrap::wrap(&field, options).into_iter().map(String::from));
            }
        }
    }
    lines.join("\n")
}
