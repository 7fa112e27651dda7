//! Finds brackets, functions and variables in the store's Rust source.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex::{Captures, Regex};

static COMMENT_OR_LITERAL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?s)//[^\n]*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)'"#).unwrap());
static ESCAPE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\(?:\n\s*|(.))").unwrap());
static FUNCTION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\bfn (\w+)[^(]*\(").unwrap());
static DEFINITION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b(?:let|const) (\w+)[^=;]*=").unwrap());

/// A source file.
pub struct Module {
    pub path: PathBuf,
    text: String,
    /// The text with spaces in place of its comments and the contents of its literals.
    masked: String,
}

impl Module {
    pub fn read_all(folder: &Path) -> Vec<Module> {
        let mut modules = Vec::new();
        for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if path.is_dir() {
                modules.extend(Module::read_all(&path));
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&path).unwrap();
                let mask = |found: &Captures<'_>| match &found[0] {
                    string if string.starts_with('"') => format!("\"{}\"", " ".repeat(string.len() - 2)),
                    other => " ".repeat(other.len()),
                };
                let masked = COMMENT_OR_LITERAL.replace_all(&text, mask).into_owned();
                modules.push(Module { path, text, masked });
            }
        }
        modules
    }

    pub fn code(&self) -> Code<'_> {
        Code { module: self, start: 0, end: self.text.len() }
    }
}

/// A part of a source file.
#[derive(Clone, Copy)]
pub struct Code<'a> {
    pub module: &'a Module,
    pub start: usize,
    pub end: usize,
}

/// A match of a pattern, with the text of its first group.
#[derive(Clone, Copy)]
pub struct Found<'a> {
    pub name: &'a str,
    pub code: Code<'a>,
}

#[derive(Clone)]
pub struct Function<'a> {
    pub name: &'a str,
    pub code: Code<'a>,
    /// Each as `name: Type`, without `self`.
    pub parameters: Vec<&'a str>,
    pub return_type: &'a str,
    pub last_expression: Code<'a>,
}

impl<'a> Code<'a> {
    pub fn masked(self) -> &'a str {
        self.module.masked[self.start..self.end].trim()
    }

    pub fn contains(self, other: Code<'_>) -> bool {
        std::ptr::eq(self.module, other.module) && self.start <= other.start && other.end <= self.end
    }

    /// The source from here to the end of the file.
    pub fn onward(self) -> &'a str {
        &self.module.text[self.start..]
    }

    pub fn line(self) -> usize {
        self.module.text[..self.start].matches('\n').count() + 1
    }

    pub fn find_all(self, pattern: &Regex) -> Vec<Found<'a>> {
        let found = |groups: Captures<'a>| {
            let range = groups.get(0).unwrap().range();
            let code = Code { start: self.start + range.start, end: self.start + range.end, ..self };
            Found { name: groups.get(1).map_or("", |name| name.as_str()), code }
        };
        pattern.captures_iter(&self.module.masked[self.start..self.end]).map(found).collect()
    }

    /// The code that follows, up to the end of the enclosing brackets. It is split outside inner brackets.
    fn split_following(self, separator: u8) -> Vec<Code<'a>> {
        let mut parts = Vec::new();
        let mut start = self.end;
        let mut depth = 0;
        for (end, byte) in (self.end..).zip(self.module.masked[self.end..].bytes()) {
            depth += i32::from(b"([{".contains(&byte)) - i32::from(b")]}".contains(&byte));
            if depth < 0 || depth == 0 && byte == separator {
                parts.push(Code { start, end, ..self });
                start = end + 1;
            }
            if depth < 0 {
                break;
            }
        }
        parts
    }

    /// The arguments of a call, if this ends with its opening bracket.
    pub fn arguments(self) -> Vec<Code<'a>> {
        self.split_following(b',').into_iter().filter(|argument| !argument.masked().is_empty()).collect()
    }

    /// The value of the string literal in this code.
    pub fn string(self) -> String {
        let masked = &self.module.masked[self.start..self.end];
        let content = self.start + masked.find('"').unwrap() + 1..self.start + masked.rfind('"').unwrap();
        ESCAPE.replace_all(&self.module.text[content], "$1").into_owned()
    }

    /// The contents of the file that the string literal names.
    pub fn file(self) -> String {
        fs::read_to_string(self.module.path.with_file_name(self.string())).unwrap()
    }

    /// The value of the last `let` or `const` with this name.
    pub fn definition(self, name: &str) -> Option<Code<'a>> {
        let named = self.find_all(&DEFINITION).into_iter().filter(|found| found.name == name);
        named.map(|found| found.code.split_following(b';')[0]).rfind(|value| self.contains(*value))
    }

    pub fn functions(self) -> Vec<Function<'a>> {
        let function = |Found { name, code }: Found<'a>| {
            let parameters = code.split_following(b',');
            let (return_type, _) = self.module.masked[parameters.last()?.end..].split_once('{')?;
            let head = Code { end: parameters.last()?.end + return_type.len() + 1, ..code };
            let last_expression = head.split_following(b';').pop()?;
            let parameters = parameters.into_iter().map(Code::masked).filter(|part| part.contains(": ")).collect();
            let code = Code { end: last_expression.end, ..code };
            Some(Function { name, code, parameters, return_type, last_expression })
        };
        self.find_all(&FUNCTION).into_iter().filter_map(function).collect()
    }
}
