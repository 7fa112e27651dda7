//! Places the files of a submission among those of the problem, which always win. It does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use judge_relay_judging::java_outline::{self, Outline};
use judge_relay_judging::job::File;
use judge_relay_judging::languages::extension_of;
use judge_relay_judging::problem::further_files::{folders_of, is_compiled, is_source};
use judge_relay_judging::problem::{FurtherFiles, Included};
use judge_relay_judging::tokenizer;
use judge_relay_judging::tokenizer::imports::c_includes;
use serde_json::Value;

use super::javascript::modules;
use super::python::imports;

/// The headers of C, and the most common ones of POSIX, without `.h`.
const STANDARD_HEADERS: &str = "assert complex ctype errno fcntl features fenv float inttypes iso646 limits locale \
    malloc math memory pthread setjmp signal stdalign stdarg stdatomic stdbool stddef stdint stdio stdlib stdnoreturn \
    string strings tgmath threads time uchar unistd wchar wctype";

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

#[derive(Clone)]
pub struct Layout {
    /// The path of the start.
    pub source: String,
    /// Replaces the start's text. The start itself is then among the other files.
    pub forwarder: Option<String>,
    /// The texts of the other files, by their paths.
    pub files: BTreeMap<String, String>,
    /// Those of them that the compiler gets as arguments.
    pub compiled: Vec<String>,
    /// The sources that it does not get, because another file includes them.
    pub pasted: Vec<String>,
    /// The folder in which the program runs: empty, or with `/` at its end.
    pub working_folder: String,
    /// The folders in which C and C++ look for headers.
    pub header_folders: BTreeSet<String>,
    /// The paths of the submission's files that had to give way to the problem's.
    pub left_out: Vec<String>,
}

impl Layout {
    /// The way from the working folder to a folder that is empty or ends with `/`.
    pub fn way_to(&self, folder: &str) -> String {
        format!("{}{folder}.", "../".repeat(self.working_folder.matches('/').count()))
    }
}

impl Surroundings<'_> {
    /// The name for a source that has no path and is not the start.
    pub fn spare_name(&self, source: &str) -> String {
        let class = (self.language == "java").then(|| Outline::read(source).public_class()).flatten();
        class.map_or_else(|| format!("src.{}", extension_of(self.language)), |class| format!("{class}.java"))
    }

    /// The source is the start, unless a further file has the name that the driver asks for.
    pub fn choose_start<'a>(&self, source: &'a str, spare_name: &'a str, files: &'a FurtherFiles) -> Submission<'a> {
        let further = files.texts.iter().map(|(path, text)| (path.as_str(), text.as_str())).collect();
        let mut submission = Submission { path: files.source_path.as_deref(), text: source, further };
        let asked = self.included.filter(|included| included.driver.is_some()).and_then(|one| one.submission.as_ref());
        let path = submission.path.unwrap_or(spare_name);
        let by_name = asked.and_then(|asked| submission.further.remove_entry(&*format!("{}{asked}", folder(path))));
        let instead_of_main = || {
            let other = self.instead_of_own_main(source, spare_name, &submission.further)?;
            submission.further.remove_entry(other)
        };
        if let Some((asked, text)) = by_name.or_else(instead_of_main) {
            // Nothing can import a script that has no name.
            if submission.path.is_some() || is_compiled(self.language, path) {
                submission.further.entry(path).or_insert(source);
            }
            submission.path = Some(asked);
            submission.text = text;
        }
        submission
    }

    /// In Java, a start with a class of the problem must go. A source that the problem names takes its place.
    fn instead_of_own_main<'a>(&self, start: &str, file: &str, further: &BTreeMap<&'a str, &str>) -> Option<&'a str> {
        self.included?.driver.as_ref().filter(|_| self.has_class(file, start))?;
        let named = BTreeSet::from_iter(tokenizer::code(self.language, self.included_text));
        let is_named = |path: &str| name(path).strip_suffix(".java").is_some_and(|class| named.contains(class));
        further.iter().find(|(path, text)| is_named(path) && !self.has_class(path, text)).map(|(path, _)| *path)
    }

    /// `usual` is the name that the start would have without further files.
    pub fn place(&self, submission: &Submission<'_>, usual: &str) -> Layout {
        let own_path = submission.path.filter(|path| self.may_keep(path, submission.text));
        let source = own_path.unwrap_or(usual).to_owned();
        let mut files = submission.further.clone();
        let forwarder = self.forwarder(submission, &source);
        if forwarder.is_some() {
            files.extend(submission.path.map(|path| (path, submission.text)));
        } else if !is_compiled(self.language, &source) && own_path.is_none() {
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
        let all = submission.further.iter().filter(|(path, _)| is_source(self.language, path)).map(|(_, text)| *text);
        let library = self.is_python().then(|| imports::library_wins(self.included_text, all.chain([submission.text])));
        let library = library.unwrap_or_default();
        let replaced = |path: &str| self.module(path).is_some_and(|module| library.contains(module));
        let mut left_out = Vec::new();
        files.retain(|path, text| {
            let is_taken = collide(path, &source)
                || self.names_in_search(path, &source).any(|name| self.has(name) || replaced(name))
                || self.has_class(path, text)
                || self.hides_standard_header(path);
            left_out.extend(is_taken.then(|| path.to_string()));
            !is_taken
        });
        let texts = files.values().copied().chain([submission.text, self.included_text]);
        let includes: Vec<String> = texts.filter(|_| self.is_c()).flat_map(c_includes).collect();
        let included_names: BTreeSet<&str> = includes.iter().map(|path| name(path)).collect();
        let sources = files.keys().filter(|path| is_compiled(self.language, path)).map(ToString::to_string);
        let (pasted, compiled) = sources.partition(|path| included_names.contains(name(path)));
        let folders = files.keys().copied().chain(submission.path).flat_map(folders_of);
        Layout {
            compiled,
            pasted,
            working_folder: String::new(),
            header_folders: folders.map(str::to_owned).collect(),
            left_out,
            files: files.iter().map(|(path, text)| (path.to_string(), text.to_string())).collect(),
            source,
            forwarder,
        }
    }

    /// A script for the driver to load as `source`, if the start's relative imports need it to stay in its folder. Any
    /// other start moves, because a driver may read its text.
    fn forwarder(&self, submission: &Submission<'_>, source: &str) -> Option<String> {
        let has_driver = self.included.is_some_and(|included| included.driver.is_some());
        let path = submission.path.filter(|path| has_driver && path.contains('/'))?;
        if collide(path, source) || self.names_in_search(path, source).any(|name| self.has(name)) {
            return None;
        }
        let mut texts = submission.further.values().chain([&submission.text]);
        if self.is_python() && imports::has_relative_import(submission.text) {
            let module = Value::from(self.module(path)?.replace('/', "."));
            return Some(format!("import sys\n__import__({module})\nsys.modules[__name__] = sys.modules[{module}]\n"));
        }
        if self.language != "javascript" || !texts.any(|text| text.contains("../")) {
            return None;
        }
        let code = tokenizer::code(self.language, submission.text);
        let url = Value::from(format!("./{path}").replace('%', "%25").replace('#', "%23").replace('?', "%3F"));
        Some(if code.windows(2).any(|pair| pair == ["export", "default"]) {
            format!("export * from {url}\nexport {{ default }} from {url}\n")
        } else if modules::has_module_syntax(submission.text) {
            format!("export * from {url}\n")
        } else {
            format!("module.exports = require({})\n", Value::from(format!("./{path}")))
        })
    }

    /// Whether the start can stay at its own path.
    fn may_keep(&self, path: &str, text: &str) -> bool {
        let is_loaded_by_name = self.included.is_some_and(|included| {
            included.includes_submission || (included.driver.is_some() && !is_compiled(self.language, path))
        });
        let outline = if self.language == "java" { Outline::read(text) } else { Outline::default() };
        let is_misnamed = match outline.public_class() {
            Some(class) => name(path) != format!("{class}.java"),
            None => outline.is_compact && java_outline::class_of_file(path).is_none(),
        };
        let is_taken = self.names_in_search(path, path).any(|name| self.has(name));
        !is_loaded_by_name && !is_misnamed && !is_taken
    }

    fn included_paths(&self) -> impl Iterator<Item = &str> {
        self.included.into_iter().flat_map(|included| included.files.keys().map(String::as_str))
    }

    /// The names under which a search finds a file. Python and C look beside the start and the driver first, and C
    /// beside every other file that includes a header.
    fn names_in_search<'p>(&self, path: &'p str, source: &str) -> impl Iterator<Item = &'p str> {
        let mut folders = vec![""];
        if !matches!(self.language, "java" | "javascript") {
            folders.push(folder(source));
            folders.extend(self.included.and_then(|included| included.driver.as_deref()).map(folder));
        }
        if self.is_c() {
            folders.extend(self.included_paths().map(folder));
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

    fn is_c(&self) -> bool {
        matches!(self.language, "c" | "cpp")
    }

    /// With `#include "assert.h"`, an included source would find the submission's header in any folder first.
    fn hides_standard_header(&self, path: &str) -> bool {
        let name = name(path);
        let is_standard =
            name.strip_suffix(".h").is_some_and(|stem| STANDARD_HEADERS.split(' ').any(|one| one == stem));
        self.is_c() && is_standard && self.included_text.contains(&format!("\"{name}\""))
    }

    /// Whether a source in Java is a copy of a problem's class in another folder.
    fn has_class(&self, path: &str, text: &str) -> bool {
        let class = name(path).strip_suffix(".java").filter(|_| self.language == "java");
        let Some((class, included)) = class.zip(self.included) else { return false };
        java_outline::is_included(included, Outline::read(text).package.as_deref(), class)
    }
}

/// Whether both cannot be files in one working folder.
fn collide(one: &str, other: &str) -> bool {
    Path::new(one).starts_with(other) || Path::new(other).starts_with(one)
}

/// Empty, or with `/` at its end.
pub fn folder(path: &str) -> &str {
    &path[..path.rfind('/').map_or(0, |at| at + 1)]
}

pub fn name(path: &str) -> &str {
    &path[folder(path).len()..]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn layout(language: &str, of_problem: &[&str], own: &[&str]) -> Layout {
        layout_with(language, "import json, solution, stack", of_problem, own)
    }

    /// The first path of the problem is its driver. The first of the submission is its source's, and may be empty.
    fn layout_with(language: &str, included_text: &str, of_problem: &[&str], own: &[&str]) -> Layout {
        let asked = format!("solution.{}", extension_of(language));
        let included = Included {
            files: of_problem.iter().map(|path| (path.to_string(), File::Text(String::new()))).collect(),
            compiled: Vec::new(),
            submission: Some(asked.clone()),
            includes_submission: false,
            driver: of_problem.first().map(ToString::to_string),
            needs_class_path: false,
        };
        let around = Surroundings { language, included: Some(&included), included_text, other_paths: vec!["in.txt"] };
        let texts = own[1..].iter().map(|path| (path.to_string(), String::new())).collect();
        let files = FurtherFiles { source_path: (!own[0].is_empty()).then(|| own[0].to_owned()), texts };
        let source = "import json, queue, token, keyword, _json";
        around.place(&around.choose_start(source, &around.spare_name(source), &files), &asked)
    }

    fn paths(layout: &Layout) -> Vec<&str> {
        [&layout.source].into_iter().chain(layout.files.keys()).map(String::as_str).collect()
    }

    #[test]
    fn no_file_hides_one_of_the_problem() {
        let python = ["start/main.py", "grader.py", "lib/tools.py", "data/words.txt"];
        let javascript = ["main.js", "grader.js", "lib/index.js", "words.json"];
        let cases: [(&str, &[&str], &[&str]); 9] = [
            ("python", &python, &["grader.py", "grader/__init__.py", "grader.py/a", "start/grader.py"]),
            ("python", &python, &["lib.py", "lib/__init__.py", "lib/tools/__init__.py", "data"]),
            ("python", &python, &["json.py", "json/__init__.py", "start/json.py", "re.py"]),
            ("python", &python, &["in.txt", "in.txt/a", "solution.py/a"]),
            ("javascript", &javascript, &["grader", "grader/index.js", "lib.js", "lib.json", "words.js"]),
            ("c", &["start/main.c", "grader.h"], &["grader.h", "start/grader.h", "start/main.c"]),
            ("c", &["main.c", "grader.h", "lib/check.c"], &["lib/grader.h"]),
            ("python", &python, &["keyword.py", "_json.py"]),
            ("java", &["Main.java"], &["Main.java", "src/Main.java"]),
        ];
        for (language, of_problem, hiding) in cases {
            let source = format!("solution.{}", extension_of(language));
            for path in hiding {
                let layout = layout(language, of_problem, &[&source, path]);
                assert_eq!(paths(&layout), [&source], "{path}");
                assert_eq!(layout.left_out, [*path]);
            }
        }
    }

    #[test]
    fn a_similar_name_stays() {
        let problem = ["main.py", "grader.py", "lib/tools.py", "words.txt"];
        for path in ["grader.txt", "lib/more.py", "own/grader.py", "words.py", "queue.py", "stack.py", "own/json.py"] {
            let layout = layout("python", &problem, &["solution.py", path]);
            assert_eq!((paths(&layout), layout.left_out.len()), (vec!["solution.py", path], 0));
        }
    }

    #[test]
    fn no_file_hides_a_library_from_the_problem() {
        for (language, included_text, path, stays) in [
            ("python", "import unittest, solution", "token.py", false),
            ("python", "import json, solution", "token.py", true),
            ("python", "import random, unittest, solution", "queue.py", true),
            ("python", "'''\nimport queue\n'''\nimport solution", "queue.py", true),
            ("python", "from unittest import mock", "queue.py", false),
            ("python", "import multiprocessing", "queue.py", false),
            ("python", "import solution # their code", "keyword.py", true),
            ("c", "#include \"assert.h\"", "lib/assert.h", false),
            ("c", "#include <assert.h>", "assert.h", true),
            ("c", "#include \"stack.h\"", "stack.h", true),
        ] {
            let driver = format!("main.{}", extension_of(language));
            let layout = layout_with(language, included_text, &[&driver], &["", path]);
            assert_eq!(
                (layout.files.contains_key(path), layout.left_out.is_empty()),
                (stays, stays),
                "{included_text}"
            );
        }
    }

    #[test]
    fn a_source_without_a_path_gives_way() {
        let script = layout("python", &["main.py"], &["", "solution.py"]);
        assert_eq!((paths(&script), script.left_out.len()), (vec!["solution.py"], 0));
        assert_eq!(layout("c", &["main.c"], &["", "solution.c"]).compiled, ["src.c"]);
    }

    #[test]
    fn the_driver_gets_the_file_that_it_asks_for() {
        assert_eq!(paths(&layout("python", &["main.py"], &["main.py", "solution.py"])), ["solution.py"]);
        assert_eq!(paths(&layout("python", &["main.py"], &["main.py", "a.py"])), ["solution.py", "a.py"]);
        let moved = layout("python", &["main.py"], &["src/mine.py", "src/a.py"]);
        assert_eq!(paths(&moved), ["solution.py", "a.py", "mine.py", "src/a.py"]);
        assert_eq!(paths(&layout("c", &["main.c"], &["src/mine.c", "a.c"])), ["src/mine.c", "a.c"]);
    }
}
