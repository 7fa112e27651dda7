//! The `#line` directives in a checker whose headers are pasted in. With them, a compiler names the author's files.

use crate::tree::split_folder;

/// Consecutive lines of one of the author's files.
#[derive(Debug, PartialEq, Eq)]
pub struct Part<'a> {
    /// `None` in a source without markers.
    pub file: Option<&'a str>,
    pub first_line: usize,
    pub lines: Vec<&'a str>,
}

/// The name of a file without its folders, which depend on how it was packed, and fit for a string of C.
pub(crate) fn file_name(path: &str) -> String {
    split_folder(path).1.replace(|character: char| character.is_control() || "\"\\".contains(character), "_")
}

/// Says that the next line has this number in this file.
pub(crate) fn marker(path: &str, line: usize) -> String {
    format!("#line {line} \"{}\"\n", file_name(path))
}

fn parse(line: &str) -> Option<(usize, &str)> {
    let (number, file) = line.strip_prefix("#line ")?.split_once(" \"")?;
    Some((number.parse::<u32>().ok()? as usize, file.trim_end().strip_suffix('"')?))
}

/// Divides a stored source at its markers.
pub fn parts(source: &str) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    let mut current = Part { file: None, first_line: 1, lines: Vec::new() };
    for line in source.lines() {
        match parse(line) {
            Some((first_line, file)) => {
                parts.push(std::mem::replace(&mut current, Part { file: Some(file), first_line, lines: Vec::new() }));
            }
            None => current.lines.push(line),
        }
    }
    parts.push(current);
    parts.retain(|part| !part.lines.is_empty());
    parts
}
