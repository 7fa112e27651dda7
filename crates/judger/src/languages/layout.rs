//! Places the files of a submission among those of the problem, which always win. It does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use judge_relay_protocol::job::File;
use judge_relay_protocol::problem::further_files::{folders_of, is_compiled, is_source};
use judge_relay_protocol::problem::included::is_source_name;
use judge_relay_protocol::problem::{FurtherFiles, Included};

use super::java::Outline;
use super::tokens::is_in_word;

/// The modules that come with Python, and the packages that drivers commonly use.
const PYTHON_LIBRARY: &str = include_str!("python_library.txt");
/// So many paths fit into a note, and leave room for the compiler's own message.
const NOTED_MAX: usize = 3;

/// What a submission's files are placed among.
pub struct Surroundings<'a> {
    pub language: &'a str,
    pub included: Option<&'a Included<File>>,
    /// The included sources together.
    pub included_text: &'a str,
    /// The other files that the judger puts into the working folder.
    pub other_paths: Vec<&'a str>,
}

/// A submission whose start is chosen.
pub struct Submission<'a> {
    path: Option<&'a str>,
    /// Of the start.
    pub text: &'a str,
    further: BTreeMap<&'a str, &'a str>,
}

pub struct Layout {
    /// The path of the start.
    pub source: String,
    /// The texts of the other files, by their paths.
    pub files: BTreeMap<String, String>,
    /// Those of them that the compiler gets as arguments.
    pub compiled: Vec<String>,
    /// The folders in which C and C++ look for headers.
    pub header_folders: BTreeSet<String>,
    /// Names the files that were left out. May be empty.
    pub note: String,
}

impl Surroundings<'_> {
    /// The source is the start, unless a further file has the name that the driver asks for.
    pub fn choose_start<'a>(&self, source: &'a str, files: &'a FurtherFiles) -> Submission<'a> {
        let further = files.texts.iter().map(|(path, text)| (path.as_str(), text.as_str())).collect();
        let mut submission = Submission { path: files.source_path.as_deref(), text: source, further };
        let asked = self.included.filter(|included| included.driver.is_some()).and_then(|one| one.submission.as_ref());
        if let Some((path, asked)) = submission.path.zip(asked)
            && let Some((asked, text)) = submission.further.remove_entry(format!("{}{asked}", folder(path)).as_str())
        {
            submission.further.insert(path, source);
            submission.path = Some(asked);
            submission.text = text;
        }
        submission
    }

    /// `usual` is the name that the start would have without further files.
    pub fn place(&self, submission: &Submission<'_>, usual: &str) -> Layout {
        let own_path = submission.path.filter(|path| self.may_keep(path, submission.text));
        let source = own_path.unwrap_or(usual).to_owned();
        let mut files = submission.further.clone();
        if !is_compiled(self.language, &source) && own_path.is_none() {
            // A script that has moved must still find its neighbours, and they may import it by its own name.
            let old_folder = folder(submission.path.unwrap_or_default());
            let start = submission.path.filter(|path| !self.has(name(path))).map(|path| (path, submission.text));
            for (path, text) in submission.further.clone().into_iter().chain(start) {
                if let Some(moved) = path.strip_prefix(old_folder).filter(|moved| *moved != source) {
                    files.retain(|other, _| !collide(other, moved));
                    files.insert(moved, text);
                }
            }
        }
        let imported = self.python_imports(submission.further.values().copied().chain([submission.text]));
        let replaced = self.replaced_by_library(&imported);
        let mut left_out = Vec::new();
        files.retain(|path, text| {
            let is_taken = collide(path, &source)
                || self.names_in_search(path, &source).any(|name| self.has(name) || replaced(name))
                || self.has_class(path, text);
            left_out.extend(is_taken.then_some(*path));
            !is_taken
        });
        let texts = files.values().copied().chain([submission.text, self.included_text]);
        let pasted: BTreeSet<&str> = texts.flat_map(str::lines).filter_map(included_name).collect();
        let compiled = files.keys().filter(|path| is_compiled(self.language, path) && !pasted.contains(name(path)));
        let folders = files.keys().copied().chain(submission.path).flat_map(folders_of);
        Layout {
            compiled: compiled.map(ToString::to_string).collect(),
            header_folders: folders.filter(|folder| is_source_name(folder)).map(str::to_owned).collect(),
            note: note(&left_out),
            files: files.iter().map(|(path, text)| (path.to_string(), text.to_string())).collect(),
            source,
        }
    }

    /// Whether the start can stay at its own path.
    fn may_keep(&self, path: &str, text: &str) -> bool {
        let is_loaded_by_name = self.included.is_some_and(|included| {
            included.includes_submission || (included.driver.is_some() && !is_compiled(self.language, path))
        });
        let class = (self.language == "java").then(|| Outline::read(text).public_class()).flatten();
        let is_misnamed = class.is_some_and(|class| name(path) != format!("{class}.java"));
        let is_taken = self.names_in_search(path, path).any(|name| self.has(name));
        !is_loaded_by_name && !is_misnamed && !is_taken
    }

    fn included_paths(&self) -> impl Iterator<Item = &str> {
        self.included.into_iter().flat_map(|included| included.files.keys().map(String::as_str))
    }

    /// The names under which a search finds a file. Python and C look beside the start and the driver first.
    fn names_in_search<'p>(&self, path: &'p str, source: &str) -> impl Iterator<Item = &'p str> {
        let mut folders = vec![""];
        if !matches!(self.language, "java" | "javascript") {
            folders.push(folder(source));
            folders.extend(self.included.and_then(|included| included.driver.as_deref()).map(folder));
        }
        folders.into_iter().filter_map(|folder| path.strip_prefix(folder)).collect::<Vec<_>>().into_iter()
    }

    /// Whether a file of the problem or the judger has this path, or would be hidden by a module there.
    fn has(&self, path: &str) -> bool {
        let module = self.module(path);
        let is_hidden = |included: &str| {
            let Some((own, other)) = module.zip(self.module(included)) else { return false };
            own == other || (self.is_python() && folders_of(other).any(|package| package == own))
        };
        self.included_paths().any(is_hidden)
            || self.included_paths().chain(self.other_paths.iter().copied()).any(|other| collide(path, other))
    }

    /// The name by which a script imports the file.
    fn module<'p>(&self, path: &'p str) -> Option<&'p str> {
        let without = |endings: &[&str]| endings.iter().find_map(|ending| path.strip_suffix(ending));
        match self.language {
            "javascript" if !name(path).contains('.') => Some(path),
            "javascript" => without(&["/index.js", "/index.json", ".js", ".json"]),
            _ if self.is_python() => without(&["/__init__.py", ".py"]),
            _ => None,
        }
    }

    fn is_python(&self) -> bool {
        matches!(self.language, "python" | "pypy")
    }

    /// Whether a source in Java is a copy of a problem's class in another folder.
    fn has_class(&self, path: &str, text: &str) -> bool {
        if self.language != "java" || !is_source(self.language, path) {
            return false;
        }
        let package = Outline::read(text).package.map(|package| package.replace('.', "/") + "/").unwrap_or_default();
        self.included_paths().any(|included| included.strip_prefix(&package) == Some(name(path)))
    }

    /// Tells whether the library's module counts instead of a file. A student's own `queue.py` stays if only the
    /// submission imports it.
    fn replaced_by_library<'s>(&'s self, imported: &'s BTreeSet<&str>) -> impl Fn(&str) -> bool + 's {
        let of_problem = self.python_imports([self.included_text].into_iter());
        move |path| {
            let is_needed = |module: &str| of_problem.contains(module) || !imported.contains(module);
            let is_in_library = |module: &str| PYTHON_LIBRARY.split_whitespace().any(|name| name == module);
            !of_problem.is_empty() && self.module(path).is_some_and(|module| is_needed(module) && is_in_library(module))
        }
    }

    /// The words that may be the names of imported modules.
    fn python_imports<'t>(&self, texts: impl Iterator<Item = &'t str>) -> BTreeSet<&'t str> {
        let lines = texts.flat_map(str::lines).filter(|line| self.is_python() && line.contains("import"));
        lines.flat_map(|line| line.split(|character| !is_in_word(character))).collect()
    }
}

/// Whether both cannot be files in one working folder.
fn collide(one: &str, other: &str) -> bool {
    Path::new(one).starts_with(other) || Path::new(other).starts_with(one)
}

/// Empty, or with `/` at its end.
fn folder(path: &str) -> &str {
    &path[..path.rfind('/').map_or(0, |at| at + 1)]
}

fn name(path: &str) -> &str {
    &path[folder(path).len()..]
}

/// The name of the file in a line with `#include`.
fn included_name(line: &str) -> Option<&str> {
    let directive = line.trim_start_matches('\u{feff}').trim_start().strip_prefix('#')?.trim_start();
    directive.strip_prefix("include")?.split(['"', '<', '>']).nth(1).map(name)
}

fn note(left_out: &[&str]) -> String {
    let shown = left_out[..left_out.len().min(NOTED_MAX)].join(", ");
    match left_out.len() {
        0 => String::new(),
        1 => format!("Note: your {shown} was left out, because the problem's file or module of that name counts.\n"),
        count => format!(
            "Note: {count} of your files were left out, because the problem's files or modules of those names count: \
             {shown}{}\n",
            if count > NOTED_MAX { ", ..." } else { "." }
        ),
    }
}

#[cfg(test)]
mod tests {
    use judge_relay_protocol::languages::extension_of;

    use super::*;

    /// The first path of the problem is its driver, and the first of the submission its source.
    fn layout(language: &str, of_problem: &[&str], own: &[&str]) -> Layout {
        let asked = format!("solution.{}", extension_of(language));
        let included = Included {
            files: of_problem.iter().map(|path| (path.to_string(), File::Text(String::new()))).collect(),
            compiled: Vec::new(),
            submission: Some(asked.clone()),
            includes_submission: false,
            driver: of_problem.first().map(ToString::to_string),
        };
        let included_text = "import json, solution, stack";
        let around = Surroundings { language, included: Some(&included), included_text, other_paths: vec!["in.txt"] };
        let texts = own[1..].iter().map(|path| (path.to_string(), String::new())).collect();
        let files = FurtherFiles { source_path: Some(own[0].to_owned()), texts };
        around.place(&around.choose_start("import json, queue", &files), &asked)
    }

    fn paths(layout: &Layout) -> Vec<&str> {
        [&layout.source].into_iter().chain(layout.files.keys()).map(String::as_str).collect()
    }

    #[test]
    fn no_file_hides_one_of_the_problem() {
        let python = ["start/main.py", "grader.py", "lib/tools.py", "data/words.txt"];
        let javascript = ["main.js", "grader.js", "lib/index.js", "words.json"];
        let cases: [(&str, &[&str], &[&str]); 7] = [
            ("python", &python, &["grader.py", "grader/__init__.py", "grader.py/a", "start/grader.py"]),
            ("python", &python, &["lib.py", "lib/__init__.py", "lib/tools/__init__.py", "data"]),
            ("python", &python, &["json.py", "json/__init__.py", "start/json.py", "re.py"]),
            ("python", &python, &["in.txt", "in.txt/a", "solution.py/a"]),
            ("javascript", &javascript, &["grader", "grader/index.js", "lib.js", "lib.json", "words.js"]),
            ("c", &["start/main.c", "grader.h"], &["grader.h", "start/grader.h", "start/main.c"]),
            ("java", &["Main.java"], &["Main.java", "src/Main.java"]),
        ];
        for (language, of_problem, hiding) in cases {
            let source = format!("solution.{}", extension_of(language));
            for path in hiding {
                let layout = layout(language, of_problem, &[&source, path]);
                assert_eq!(paths(&layout), [&source], "{path}");
                assert!(layout.note.contains(path), "{path}");
            }
        }
    }

    #[test]
    fn a_similar_name_stays() {
        let problem = ["main.py", "grader.py", "lib/tools.py", "words.txt"];
        for path in ["grader.txt", "lib/more.py", "own/grader.py", "words.py", "queue.py", "stack.py", "own/json.py"] {
            let layout = layout("python", &problem, &["solution.py", path]);
            assert_eq!((paths(&layout), layout.note.as_str()), (vec!["solution.py", path], ""));
        }
    }

    #[test]
    fn the_driver_gets_the_file_that_it_asks_for() {
        assert_eq!(paths(&layout("python", &["main.py"], &["main.py", "solution.py"])), ["solution.py"]);
        assert_eq!(paths(&layout("python", &["main.py"], &["main.py", "a.py"])), ["solution.py", "a.py"]);
        let moved = layout("python", &["main.py"], &["src/mine.py", "src/a.py"]);
        assert_eq!(paths(&moved), ["solution.py", "a.py", "mine.py", "src/a.py"]);
        assert_eq!(paths(&layout("c", &["main.c"], &["src/mine.c", "a.c"])), ["src/mine.c", "a.c"]);
    }

    #[test]
    fn a_long_note_is_cut() {
        assert!(note(&["a", "b", "c"]).ends_with(": a, b, c.\n"));
        assert!(note(&["a", "b", "c", "d"]).ends_with(": a, b, c, ...\n"));
    }
}
