//! Compares the strings of a program with the paths of its files. That shows in which folder its author has run it, and
//! which paths work only on the author's computer.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Bound;

use judge_relay_judging::problem::further_files::{folders_of, is_compiled, is_source};
use judge_relay_judging::tokenizer::{self, Kind, Token};

use super::Hint;
use super::layout::{folder, name};
use super::python::imports;

/// Stands for the folder in which an IDE builds and runs a program, such as `cmake-build-debug`.
const BUILD_FOLDER: &str = "judge-relay-build/";
/// Each string that resembles a path is compared with each file and folder.
const STRINGS_MAX: usize = 200;
const STRING_BYTES_MAX: usize = 300;
/// A shorter string, such as `"r"`, is not taken for the beginning of a file's name.
const BEGINNING_BYTES_MIN: usize = 3;
const SEPARATORS: [char; 2] = ['/', '\\'];
const OPENERS: [&str; 8] =
    ["File", "FileInputStream", "fstream", "FileReader", "fopen", "ifstream", "open", "readFileSync"];

#[derive(Clone, Copy, PartialEq)]
enum Usage {
    Include,
    /// A module, or a resource of Java.
    Import,
    /// The whole path of a file that is opened.
    Open,
    Unknown,
}

struct NamedPath<'a> {
    /// The path of the source that has the string.
    source: &'a str,
    /// The string up to its first placeholder, such as `{level}` or `%d`.
    text: String,
    /// Whether a placeholder and an extension follow, so that the text is the beginning of a path.
    is_beginning: bool,
    usage: Usage,
}

impl NamedPath<'_> {
    fn may_name_data(&self) -> bool {
        matches!(self.usage, Usage::Open | Usage::Unknown)
    }

    /// Such a string, like `"data"`, is often no path at all.
    fn is_bare_word(&self) -> bool {
        self.usage != Usage::Open && !self.is_beginning && !self.text.contains(['.', '/', '\\'])
    }
}

pub struct NamedPaths<'a> {
    language: &'a str,
    file_paths: Vec<&'a str>,
    /// Of the program's files and folders.
    paths: BTreeSet<&'a str>,
    strings: Vec<NamedPath<'a>>,
}

impl<'a> NamedPaths<'a> {
    /// `files` has the path and the text of each file. The problem's files have no text here.
    pub fn find(language: &'a str, files: &[(&'a str, &'a str)]) -> NamedPaths<'a> {
        let paths: BTreeSet<&str> = files.iter().flat_map(|(path, _)| folders_of(path).chain([*path])).collect();
        let names: BTreeSet<String> = paths.iter().map(|path| name(path).to_lowercase()).collect();
        let resembles_path = |string: &NamedPath<'_>| {
            parts(&string.text.to_lowercase()).any(|part| {
                let may_go_on = string.is_beginning || part.len() >= BEGINNING_BYTES_MIN;
                let next = names.range(part.to_owned()..).next();
                next.is_some_and(|name| name == part || (may_go_on && name.starts_with(part)))
            })
        };
        let is_code = |path: &str| is_source(language, path) || [".h", ".hpp"].iter().any(|end| path.ends_with(end));
        let mut strings = Vec::new();
        for (source, text) in files.iter().filter(|(path, _)| is_code(path)) {
            let modules = source.ends_with(".py").then(|| imports::own_imports(text)).into_iter().flatten();
            let modules = modules.map(|text| NamedPath { source, text, is_beginning: false, usage: Usage::Import });
            for string in strings_of(source, &tokenizer::without_comments(language, text)).into_iter().chain(modules) {
                let has_room = strings.len() < STRINGS_MAX && string.text.len() <= STRING_BYTES_MAX;
                let is_same = |other: &NamedPath<'_>| other.text == string.text && other.usage == string.usage;
                if has_room && resembles_path(&string) && !strings.iter().any(is_same) {
                    strings.push(string);
                }
            }
        }
        NamedPaths { language, file_paths: files.iter().map(|(path, _)| *path).collect(), paths, strings }
    }

    /// The folders that hold only compiled sources, and into which a string leads. Each ends with `/`.
    pub fn source_folders(&self, working_folder: &str) -> Vec<String> {
        let has_only_sources = |named: &String| {
            let inside = Vec::from_iter(self.file_paths.iter().filter(|path| path.starts_with(named.as_str())));
            !inside.is_empty() && inside.iter().all(|path| is_compiled(self.language, path))
        };
        let strings = self.strings.iter().filter(|string| string.may_name_data() && string.text.contains('/'));
        let folders = strings.filter_map(|string| resolve(working_folder, folder(&string.text)));
        folders.map(|named| format!("{named}/")).filter(has_only_sources).collect()
    }

    /// The folder from which most strings lead to files; empty, or with `/` at its end. The top wins if any string
    /// leads somewhere from there, unless that is a bare word and a file is clearly opened from the other folder.
    pub fn working_folder(&self, start: &str) -> String {
        let of_data = || self.strings.iter().filter(|string| string.may_name_data());
        let leading = |from: &str| Vec::from_iter(of_data().filter(|string| self.leads_somewhere(from, &string.text)));
        let is_clear = |string: &&NamedPath<'_>| string.usage == Usage::Open || string.text.starts_with("../");
        let mut candidates: Vec<String> = folders_of(start).map(|folder| format!("{folder}/")).collect();
        candidates.reverse();
        if is_compiled(self.language, start) {
            candidates.push(format!("{}{BUILD_FOLDER}", folder(start)));
        }
        let rank = |from: &str| (leading(from).into_iter().filter(is_clear).count(), leading(from).len());
        let best = candidates.into_iter().min_by_key(|folder| Reverse(rank(folder))).unwrap_or_default();
        let (clear, all) = rank(&best);
        let wins = all > 0 && leading("").iter().all(|string| clear > 0 && string.is_bare_word());
        if wins { best } else { String::new() }
    }

    /// Whether the string names a file, a folder, the beginning of a data file, or a new file in one of the folders.
    fn leads_somewhere(&self, from: &str, text: &str) -> bool {
        let Some(path) = resolve(from, text) else { return false };
        let later = self.paths.range::<str, _>((Bound::Included(path.as_str()), Bound::Unbounded));
        let mut longer = later.take_while(|other| other.starts_with(&path));
        self.paths.contains(path.as_str())
            || (parts(text).count() > 1 && self.paths.contains(folder(&path).trim_end_matches('/')))
            || longer.any(|other| !is_source(self.language, other))
    }

    /// Explains the first include and the first other path that cannot work here, and shows a guessed folder.
    pub fn hints(&self, working_folder: &str) -> impl Iterator<Item = Hint> {
        let first = |is_include: bool| {
            let mut strings = self.strings.iter().filter(|string| (string.usage == Usage::Include) == is_include);
            strings.find_map(|string| {
                Some(format!("{} names \"{}\"{}", string.source, string.text, self.fault(string, working_folder)?))
            })
        };
        let folder = (!working_folder.is_empty()).then(|| self.folder_hint(working_folder));
        [first(true).map(Hint::Include), first(false).map(Hint::Path), folder].into_iter().flatten()
    }

    /// A path without `../` also works from the top, where the program would begin without the file. Its author may
    /// have meant either, so the teacher is told too.
    fn folder_hint(&self, working_folder: &str) -> Hint {
        let strings = self.strings.iter().filter(|string| string.may_name_data() && !string.text.starts_with("../"));
        let mut paths = strings.filter_map(|string| resolve(working_folder, &string.text));
        match paths.find(|path| self.file_paths.contains(&path.as_str())) {
            Some(path) => Hint::Path(format!(
                "here it ran in the folder {working_folder}, where it finds {path}. If an earlier run saved that \
                 file, remove it."
            )),
            None => Hint::WorkingFolder(working_folder.to_owned()),
        }
    }

    /// The rest of a sentence about the string.
    fn fault(&self, string: &NamedPath<'_>, working_folder: &str) -> Option<String> {
        let NamedPath { text, is_beginning, usage, .. } = string;
        let is_python_module = *usage == Usage::Import && string.source.ends_with(".py");
        if string.is_bare_word() && !is_python_module {
            return None;
        }
        let whole = parts(text).collect::<Vec<_>>().join("/");
        let extensions: &[&str] = if *usage == Usage::Import { &["", ".js", ".json", ".py"] } else { &[""] };
        let find = |end: &str, fold: fn(&str) -> String| {
            let ends: Vec<String> = extensions.iter().map(|extension| fold(&format!("/{end}{extension}"))).collect();
            self.paths.iter().find(|path| {
                let may_go_on = *is_beginning && !is_source(self.language, path);
                let path = fold(&format!("/{path}"));
                ends.iter().any(|end| path.ends_with(end) || (may_go_on && path.contains(end)))
            })
        };
        match find(&whole, str::to_lowercase) {
            Some(_) if text.contains('\\') => {
                Some(". On Linux, only / separates folders; use it instead of \\.".into())
            }
            Some(path) if find(&whole, str::to_owned).is_none() => {
                Some(format!(" instead of {path}. On Linux, upper and lower case differ; use the same spelling."))
            }
            _ if *usage != Usage::Open => None,
            _ if self.leads_somewhere(working_folder, text) => None,
            _ => find(name(&whole), str::to_lowercase).map(|path| {
                format!(", which does not lead to {path} here. Give each path from the top folder of the program.")
            }),
        }
    }
}

fn strings_of<'a>(source: &'a str, tokens: &[Token<'_>]) -> Vec<NamedPath<'a>> {
    let mut strings: Vec<NamedPath<'a>> = Vec::new();
    for (index, token) in tokens.iter().enumerate().filter(|(_, token)| token.kind == Kind::Literal) {
        let text = token.content().split(['{', '%', '$']).next().unwrap_or_default();
        let extension = token.content()[text.len()..].rsplit_once('.').unwrap_or_default().1;
        let is_beginning = !extension.is_empty() && extension.chars().all(char::is_alphabetic);
        let is_absolute = text.starts_with("/home/") || text.starts_with("/Users/") || text.get(1..2) == Some(":");
        let mut before = tokens[..index].iter().rev().map(|token| token.text).filter(|text| !["f", "r"].contains(text));
        let last = before.next().unwrap_or_default();
        let function = before.next().unwrap_or_default();
        // As in `ifstream file("x")` and `Path.of("x")`.
        let is_opening_type =
            matches!(before.take(2).find(|text| *text != "."), Some("fstream" | "ifstream" | "Path" | "Paths"));
        let usage = match (function, last) {
            (_, "include") => Usage::Include,
            (_, "from" | "import") | ("require" | "import" | "getResource" | "getResourceAsStream", "(") => {
                Usage::Import
            }
            (_, "(") if is_opening_type || OPENERS.contains(&function) || text.starts_with("../") => Usage::Open,
            _ if is_absolute => Usage::Open,
            _ => Usage::Unknown,
        };
        // As in `os.path.join("..", "data")`.
        match strings.last_mut().filter(|earlier| matches!(last, "," | "/") && name(&earlier.text) == "..") {
            Some(earlier) => earlier.text.extend(["/", text]),
            None => strings.push(NamedPath { source, text: text.to_owned(), is_beginning, usage }),
        }
    }
    strings
}

/// The names of files and folders in a path.
fn parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(SEPARATORS).filter(|part| !matches!(*part, "" | "." | ".."))
}

/// The path from the top. `None` if it is outside the program's folders.
fn resolve(from: &str, text: &str) -> Option<String> {
    let mut path = Vec::new();
    for part in from.split('/').chain(text.split('/')) {
        match part {
            "" | "." => {}
            ".." => _ = path.pop()?,
            _ => path.push(part),
        }
    }
    (!text.starts_with('/')).then(|| path.join("/"))
}

#[cfg(test)]
mod tests {
    use judge_relay_judging::languages::language_of_extension;

    use super::*;

    fn named<'a>(start: &'a str, text: &'a str, others: &'a str) -> NamedPaths<'a> {
        let files: Vec<_> = others.split(' ').map(|path| (path, "")).chain([(start, text)]).collect();
        NamedPaths::find(language_of_extension(start.rsplit('.').next().unwrap()).unwrap(), &files)
    }

    #[test]
    fn the_strings_choose_the_folder() {
        for (start, text, others, expected) in [
            ("src/a.c", r#"fopen("../data/x.txt", "r")"#, "data/x.txt readme", "src/"),
            ("src/a.c", r#"fopen("data/x.txt", "r")"#, "data/x.txt", ""),
            ("a.c", r#"sprintf(s, "../level%d.txt")"#, "level1.txt", BUILD_FOLDER),
            ("src/a.c", r#"fopen("x.txt")"#, "Debug/x.txt", ""),
            ("src/a.py", "open('../data/x.txt'); reply['data']", "data/x.txt", "src/"),
            ("src/a.py", "join('src', 'x.txt')", "src/x.txt", ""),
            ("p/a.cpp", r#"ifstream in("level" + n); puts("notes")"#, "p/level1.txt notes.txt", "p/"),
            ("src/a.c", "#include \"../b.h\"\n// \"x.txt\"", "b.h src/x.txt", ""),
            ("p/a.py", "open(f'level{n}.txt')", "p/level1.txt notes.txt", "p/"),
            ("p/a.py", "open(f'q{n}.txt')", "p/q1.txt notes.txt", "p/"),
            ("p/a.py", "open(name + '.txt')", "p/q1.txt notes.txt", ""),
            ("p/src/a.py", "open(f'data/{name}')", "p/data/x notes.txt", "p/"),
            ("src/a.py", "join('..', 'data', 'x.txt')", "data/x.txt", "src/"),
            ("src/a.py", "HERE / 'x.txt', HERE / 'y.txt'; open('src/new.txt')", "src/x.txt src/y.txt", ""),
            ("src/a.js", "require('../b.json')", "b.json", ""),
        ] {
            assert_eq!(named(start, text, others).working_folder(start), expected, "{text}");
        }
    }

    #[test]
    fn a_path_of_another_system_is_explained() {
        for (start, text, others, expected) in [
            ("a.c", r#"#include "Calc.h""#, "lib/calc.h", "instead of lib/calc.h"),
            ("a.c", r#"#include "lib\calc.h""#, "lib/calc.h", "only /"),
            ("a.c", r#"#include "calc.h""#, "lib/calc.h Calc.h", ""),
            ("a.py", "import util", "Util.py", "instead of Util.py"),
            ("a.py", "import queue; from Util import A", "Queue.py Util.py", ""),
            ("a.js", "require('./Calc')", "calc.js", "instead of calc.js"),
            ("A.java", r#"new File("data\\" + name)"#, "data/x.txt", "only /"),
            ("a.py", r"open(f'data\\level{n}.txt')", "data/level1.txt", "only /"),
            ("a.py", "open(f'Level{n}.txt')", "level1.txt", "instead of level1.txt"),
            ("a.py", r"path = r'C:\Users\Ann\x.txt'", "x.txt", "does not lead to x.txt"),
            ("a.py", "open('x.txt')", "data/x.txt", "does not lead to data/x.txt"),
            ("a.py", r"print('Data', 'x.txt\n', 'data\n'); open('data/' + 'x.txt')", "data/x.txt", ""),
        ] {
            let notes: String = named(start, text, others).hints("").map(|hint| hint.reported().text).collect();
            assert!(notes.contains(expected) && notes.is_empty() == expected.is_empty(), "{text}: {notes}");
        }
    }

    #[test]
    fn only_named_folders_of_sources_are_found() {
        let text = r#"#include "b/b.c" f("src/new.txt", "data/new.txt", "src/none/new.txt")"#;
        assert_eq!(named("src/a.c", text, "b/b.c data/c.c data/x.txt").source_folders(""), ["src/"]);
    }

    #[test]
    fn many_or_long_strings_are_left_out() {
        let many: String = (0..=STRINGS_MAX).map(|number| format!("'d/{number}' ")).collect();
        assert_eq!(named("a.py", &many, "d/x").strings.len(), STRINGS_MAX);
        let long = format!("'d/{0}' 'd/{0}x'", "x".repeat(STRING_BYTES_MAX - 2));
        assert_eq!(named("a.py", &long, "d/x").strings.len(), 1);
    }
}
