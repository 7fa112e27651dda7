//! Tables for a terminal, never wider than it is. No value is cut off, and ids stay in one piece so that they can be copied.

use textwrap::core::display_width;
use textwrap::{Options, WordSplitter};

const GAP: &str = "  ";
/// Text is not wrapped into a narrower column.
const WRAPPED_MIN: usize = 30;
/// Where a terminal has several columns of text wrapped, none gets narrower than this.
const SHARED_MIN: usize = 20;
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

    /// The columns side by side, if they fit. A column may be wrapped at its spaces down to `narrowest`, the widest
    /// one first.
    fn columns(&self, limit: usize, narrowest: usize) -> Option<String> {
        let all = || std::iter::once(&self.head).chain(&self.rows);
        let cells = |column: usize| all().filter_map(move |row| row.get(column));
        let widest = |column| cells(column).map(|cell| display_width(cell)).max().unwrap_or(0);
        let longest_word = |column| cells(column).flat_map(|cell| cell.split(' ')).map(display_width).max();
        let bounds = |column| (longest_word(column).unwrap_or(0).max(narrowest), widest(column));
        let bounds: Vec<(usize, usize)> = (0..self.head.len()).map(bounds).collect();
        let capped = |cap: usize| bounds.iter().map(|&(least, most)| cap.max(least).min(most)).collect::<Vec<_>>();
        let widths = (0..=limit).rev().map(capped).find(|widths| excess(limit, widths) == 0)?;
        Some(all().flat_map(|row| side_by_side(row, &widths)).collect::<Vec<_>>().join("\n"))
    }

    fn within(&self, limit: usize) -> String {
        within(limit, &self.head.iter().map(String::as_str).collect::<Vec<_>>(), &self.rows)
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
    let first = |narrowest| std::iter::once(whole).chain(shorter).find_map(|layout| layout.columns(limit, narrowest));
    first(usize::MAX).or_else(|| first(SHARED_MIN)).unwrap_or_else(|| whole.within(limit))
}

/// By how much columns of these widths are wider than the limit.
fn excess(limit: usize, widths: &[usize]) -> usize {
    widths.iter().map(|width| width + GAP.len()).sum::<usize>().saturating_sub(limit + GAP.len())
}

/// Wraps only the headings and then the widest column, or else makes paragraphs. The cells have no control characters.
pub fn within(limit: usize, head: &[&str], rows: &[Vec<String>]) -> String {
    let head: Vec<String> = head.iter().map(|&heading| heading.to_owned()).collect();
    let all = || std::iter::once(&head).chain(rows);
    let cells = |column: usize| all().filter_map(move |row| row.get(column));
    let widest = |column| cells(column).map(|cell| display_width(cell)).max().unwrap_or(0);
    let mut widths: Vec<usize> = (0..head.len()).map(widest).collect();
    if excess(limit, &widths) > 0 {
        for (column, width) in widths.iter_mut().enumerate() {
            let values = cells(column).skip(1).map(String::as_str);
            *width = head[column].split(' ').chain(values).map(display_width).max().unwrap_or(0);
        }
    }
    let excess = excess(limit, &widths);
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
