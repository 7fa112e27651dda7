//! Tables for a terminal, never wider than it is. No value is cut off, and ids stay in one piece so that they can be copied.
//!
//! `comfy-table` aligns and wraps the cells. We choose the columns' widths, because it would split an id or overflow
//! when space runs out. In that case, we switch to a shorter layout or to paragraphs.

use comfy_table::{ColumnConstraint, Table, Width, presets};
use textwrap::{Options, WordSplitter};
use unicode_width::UnicodeWidthStr;

const GAP: &str = "  ";
/// In a pipe or a file, text is not wrapped into a narrower column.
const WRAPPED_MIN: usize = 30;
/// The same for a terminal.
const TERMINAL_WRAPPED_MIN: usize = 20;
/// The width of output that goes to no terminal.
const PIPE_WIDTH: usize = 80;

fn terminal_width() -> Option<usize> {
    use std::io::IsTerminal;
    std::io::stdout().is_terminal().then(|| textwrap::termwidth().max(40))
}

/// One way to show a list.
pub struct Layout {
    head: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Layout {
    pub fn new(head: &[&str], rows: &[Vec<String>]) -> Layout {
        let visible = |row: &Vec<String>| row.iter().map(|cell| crate::visible::line(cell)).collect();
        let head = head.iter().map(|&heading| heading.to_owned()).collect();
        Layout { head, rows: rows.iter().map(visible).collect() }
    }

    /// The heading of a column, and then its values.
    fn cells(&self, column: usize) -> impl Iterator<Item = &str> {
        std::iter::once(&self.head).chain(&self.rows).filter_map(move |row| row.get(column)).map(String::as_str)
    }

    /// One line for each row, if that fits.
    fn unwrapped(&self, limit: usize) -> Option<String> {
        let widths: Vec<usize> = (0..self.head.len()).map(|column| widest(self.cells(column))).collect();
        have_room(&widths, limit).then(|| self.side_by_side(&widths))
    }

    /// Wraps the headings, and then the widest columns, if that's enough. Lines break at spaces, and no column is
    /// wrapped to less than `narrowest`.
    fn wrapped(&self, limit: usize, narrowest: usize) -> Option<String> {
        let bounds = |column| {
            let longest_word = widest(self.cells(column).flat_map(|cell| cell.split(' ')));
            let longest_value = widest(self.cells(column).skip(1));
            (longest_word.max(narrowest), longest_word.max(longest_value))
        };
        let mut bounds: Vec<(usize, usize)> = (0..self.head.len()).map(bounds).collect();
        // Beside a single column of names, paragraphs would gain little, so a word that's too long is split.
        if let [(_, names), (least, _)] = &mut bounds[..] {
            *least = limit.saturating_sub(*names + GAP.len()).clamp(narrowest, *least);
        }
        let capped = |cap: usize| bounds.iter().map(|&(least, most)| cap.max(least).min(most)).collect::<Vec<_>>();
        let widths = (0..=limit).rev().map(capped).find(|widths| have_room(widths, limit))?;
        Some(self.side_by_side(&widths))
    }

    fn paragraphs(&self, limit: usize) -> String {
        let paragraphs: Vec<String> = self.rows.iter().map(|row| paragraph(limit, &self.head, row)).collect();
        if paragraphs.is_empty() { "none".to_owned() } else { paragraphs.join("\n") }
    }

    fn within(&self, limit: usize) -> String {
        self.unwrapped(limit).or_else(|| self.wrapped(limit, WRAPPED_MIN)).unwrap_or_else(|| self.paragraphs(limit))
    }

    fn side_by_side(&self, widths: &[usize]) -> String {
        let mut table = Table::new();
        table.load_style(presets::NOTHING).set_header(&self.head).add_rows(&self.rows);
        for (column, width) in table.column_iter_mut().zip(widths) {
            let padded = Width::Fixed(u16::try_from(width + GAP.len()).unwrap_or(u16::MAX));
            column.set_padding((0, GAP.len() as u16)).set_constraint(ColumnConstraint::Absolute(padded));
        }
        table.trim_fmt()
    }
}

/// Columns side by side, wrapped if necessary. If they still do not fit, each row is a paragraph of `heading: value`.
pub fn table(head: &[&str], rows: &[Vec<String>]) -> String {
    table_or_shorter(&Layout::new(head, rows), &[])
}

/// The same, but a terminal that is too narrow for `whole` gets the first of `shorter` that fits. A pipe never does.
pub fn table_or_shorter(whole: &Layout, shorter: &[Layout]) -> String {
    terminal_width().map_or_else(|| whole.within(PIPE_WIDTH), |limit| on_terminal(limit, whole, shorter))
}

/// The same for a terminal of this width.
pub fn on_terminal(limit: usize, whole: &Layout, shorter: &[Layout]) -> String {
    let layouts = || std::iter::once(whole).chain(shorter);
    let unwrapped = layouts().find_map(|layout| layout.unwrapped(limit));
    let wrapped = || layouts().find_map(|layout| layout.wrapped(limit, TERMINAL_WRAPPED_MIN));
    unwrapped.or_else(wrapped).unwrap_or_else(|| whole.paragraphs(limit))
}

/// A table for a file or a pipe of this width.
pub fn within(limit: usize, head: &[&str], rows: &[Vec<String>]) -> String {
    Layout::new(head, rows).within(limit)
}

/// The width that these texts need. Even an empty column is one character wide.
fn widest<'a>(texts: impl Iterator<Item = &'a str>) -> usize {
    texts.map(width_of).fold(1, usize::max)
}

fn width_of(text: &str) -> usize {
    if crate::visible::is_plain(text) { text.len() } else { text.width() }
}

fn have_room(widths: &[usize], limit: usize) -> bool {
    widths.iter().map(|width| width + GAP.len()).sum::<usize>() <= limit + GAP.len()
}

/// Wraps the lines of a text that are wider than the terminal. They continue indented.
pub fn fitted(text: &str) -> String {
    let limit = terminal_width().unwrap_or(PIPE_WIDTH);
    let fit = |line: &str| {
        let indent = " ".repeat((line.len() - line.trim_start().len()).max(4));
        textwrap::fill(line, wrapping(limit).subsequent_indent(&indent))
    };
    text.split('\n').map(fit).collect::<Vec<_>>().join("\n")
}

fn wrapping<'a>(width: usize) -> Options<'a> {
    Options::new(width).word_splitter(WordSplitter::NoHyphenation)
}

/// Only the first line is not indented. A line ends between two fields where it can.
fn paragraph(limit: usize, head: &[String], row: &[String]) -> String {
    let mut lines: Vec<String> = Vec::new();
    for (heading, value) in head.iter().zip(row).filter(|(_, value)| !value.is_empty()) {
        let field = if heading.is_empty() { value.clone() } else { format!("{heading}: {value}") };
        let indent = if lines.is_empty() { "" } else { GAP };
        match lines.last_mut() {
            Some(line) if width_of(line) + GAP.len() + width_of(&field) <= limit => line.extend([GAP, &field]),
            // No text is wider than its bytes. `textwrap` skips its work for short texts only if they aren't indented.
            _ if indent.len() + field.len() <= limit => lines.push([indent, field.trim_end_matches(' ')].concat()),
            _ => {
                let options = wrapping(limit).initial_indent(indent).subsequent_indent("    ");
                lines.extend(textwrap::wrap(&field, options).into_iter().map(String::from));
            }
        }
    }
    lines.join("\n")
}
