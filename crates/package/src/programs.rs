//! The language of a source file, and a checker or interactor as one source with its headers pasted in.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::path::Path;

use judge_relay_judging::languages::{BUILT_IN_LANGUAGES, PackageSupport, language_of_extension, supports};
use judge_relay_judging::problem::Program;
use judge_relay_judging::tokenizer;
use serde_json::Value;

use crate::checker_points::Signs;
use crate::source_text::SourceText;
use crate::spool::Spool;
use crate::tree::listing::Listing;
use crate::tree::{Tree, split_extension, split_folder, unreadable};
use crate::{Error, line_markers, outside, refuse, text};

pub const HEADERS: [&str; 6] = ["h", "hh", "hpp", "hxx", "h++", "inc"];

/// Extensions of sources in languages that are not built in.
const OTHER_SOURCES: [&str; 9] = ["d", "dpr", "hs", "jar", "ml", "pl", "py2", "scala", "sh"];

/// For a checker with its headers; `testlib.h` has a fifth of it.
pub const SOURCE_BYTES_MAX: usize = 1 << 20;
/// Decoding and pasting may have made a stored source longer.
const RESTORED_BYTES_MAX: usize = 3 * SOURCE_BYTES_MAX;
const HEADERS_MAX: usize = 64;
const STANDARD_OPTION: &str = "version";
/// A source with this has testlib.h pasted in.
const TESTLIB_GUARD: &str = "#define _TESTLIB_H_";
/// The usual testlib.h has none of these.
const SIGNS_OF_CMS: [&str; 3] = ["compatible with CMS", "compliant with CMS", "void registerChecker("];

pub type Options = BTreeMap<String, Value>;

/// The language of a file, if checkers may be written in it.
pub fn language_of(path: &str) -> Option<&'static str> {
    language_of_extension(split_extension(path).1).filter(|language| supports(language, PackageSupport::Checkers))
}

/// Whether a file begins with `#!` and names one of these interpreters.
pub fn is_script(tree: &Tree, path: &str, interpreters: &[&str]) -> bool {
    let head = tree.head(path);
    let command = head.lines().next().and_then(|line| line.strip_prefix("#!")).unwrap_or_default();
    command.split([' ', '/']).any(|word| interpreters.contains(&word))
}

pub fn is_source(path: &str) -> bool {
    let extension = split_extension(path).1;
    language_of(path).is_some()
        || BUILT_IN_LANGUAGES.iter().any(|language| language.extension == extension)
        || OTHER_SOURCES.contains(&extension)
}

/// The file of a program.
#[derive(Clone)]
pub struct Source {
    pub path: String,
    /// For a downloaded version: the program as it was stored. Its file is then taken as it is.
    pub stored: Option<Program>,
    /// Whether a downloaded checker or interactor was stored with whole words.
    pub had_whole_words: bool,
    /// Preprocessor lines that go in front of a C or C++ source.
    pub macros: String,
    /// The standard that a C or C++ source is compiled with, such as `c++11`.
    pub standard: Option<String>,
}

impl Source {
    pub fn at(path: impl Into<String>) -> Source {
        Source { path: path.into(), stored: None, had_whole_words: false, macros: String::new(), standard: None }
    }

    pub fn restore(&self, tree: &Tree, spool: &mut Spool) -> Result<Option<Program>, Error> {
        let Some(stored) = &self.stored else { return Ok(None) };
        let text = tree.exact_text(&self.path, RESTORED_BYTES_MAX)?;
        Ok(Some(Program { source: spool.add(&text)?, ..stored.clone() }))
    }
}

/// The lines without their comments and docstrings, and without the directives of C.
pub fn code_lines(language: &str, source: &str) -> Vec<String> {
    let code = tokenizer::rewrite(language, source, |literal| if literal.is_text_block() { " " } else { literal.text });
    code.lines().filter(|line| directive(line).is_empty()).map(str::to_owned).collect()
}

/// The options with which the source runs, or why it cannot. ICPC packages expect newer standards than heng's defaults.
pub fn options_for(tree: &Tree, path: &str, language: &str, source: &str) -> Result<Options, &'static str> {
    let class = split_extension(split_folder(path).1).0;
    let declares_class =
        || class.is_ascii() && tokenizer::code(language, source).windows(2).any(|pair| pair == ["class", class]);
    let option = match language {
        _ if source.contains('\0') => return Err("it is not a text file"),
        "python" if source.lines().next().is_some_and(|line| line.contains("python2")) => return Err("it is Python 2"),
        "java" if declares_class() => Some(("className", class)),
        "c" if tree.is_icpc_package() => Some((STANDARD_OPTION, "gnu17")),
        "cpp" if tree.is_icpc_package() => Some((STANDARD_OPTION, "gnu++20")),
        "rust" if tree.is_icpc_package() => Some(("edition", "2021")),
        _ => None,
    };
    Ok(option.into_iter().map(|(name, value)| (name.to_owned(), Value::from(value))).collect())
}

/// Which testlib.h a program includes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Testlib {
    None,
    Usual,
    /// As the IOI has changed it: it takes the answer before the output, prints the outcome, and always exits with 0.
    ForCms,
}

impl Testlib {
    /// `source` has its headers pasted in.
    fn of(source: &str, is_included: bool) -> Testlib {
        if !is_included && !source.contains(TESTLIB_GUARD) {
            Testlib::None
        } else if SIGNS_OF_CMS.iter().any(|sign| source.contains(sign)) {
            Testlib::ForCms
        } else {
            Testlib::Usual
        }
    }
}

/// Adds to `signs` what its own files show.
pub fn jury_program(
    tree: &Tree,
    source: &Source,
    signs: &mut Signs,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<(Program, Testlib), Error> {
    if let Some(program) = source.restore(tree, spool)? {
        return Ok((program, Testlib::of(&tree.exact_text(&source.path, RESTORED_BYTES_MAX)?, false)));
    }
    let path = &source.path;
    let place = match tree.outside.get(path) {
        _ if tree.find(path).is_some() => Place::Tree,
        Some(program) => Place::Sent(program),
        None if tree.is_local => Place::Disk(outside::Program::default()),
        None => Place::Tree,
    };
    let mut paster = Paster::new(tree, place, signs);
    let Some(found) = paster.find(path) else { refuse!("the checker or interactor {path} is not among the files") };
    let of_script = || is_script(tree, &found, &["python3"]).then_some("python");
    let Some(language) = language_of(&found).or_else(of_script) else {
        refuse!(
            "the checker or interactor {path} must be a source in C, C++, Python 3, Java, JavaScript, Go or Rust, \
             with its extension"
        );
    };
    let text = if matches!(language, "c" | "cpp") {
        source.macros.clone() + &paster.paste(&found)?
    } else {
        paster.read(&found, language)?
    };
    let mut options = match options_for(tree, &found, language, &text) {
        Ok(options) => options,
        Err(why) => refuse!("the checker or interactor {path} is not supported: {why}"),
    };
    // A compiler ignores the standard of the other language.
    let standard = source.standard.as_deref().filter(|name| name.contains("++") == (language == "cpp"));
    options.extend(standard.map(|name| (STANDARD_OPTION.to_owned(), Value::from(name))));
    let mut headers = paster.seen.iter().chain(&paster.missing);
    let testlib = Testlib::of(&text, headers.any(|header| split_folder(header).1 == "testlib.h"));
    if paster.missing.remove("testlib.h") {
        options.insert("testlib".to_owned(), Value::Bool(true));
        warnings.push(format!(
            "testlib.h is not beside {path}, so the judge must have its own. The package and the image bring \
             one; in a build from source, `scripts/install --testlib` downloads it"
        ));
    }
    if !paster.missing.is_empty() {
        let missing = crate::some_of(paster.missing.iter().map(String::as_str));
        warnings.push(format!("{path} includes {missing}, which is not among the files; the compiler must have it"));
    }
    Ok((Program { language: language.to_owned(), options, source: spool.add(&text)? }, testlib))
}

/// A program's source on this machine, with the headers that it includes. `None` if there's no such file.
pub fn from_disk(path: &str) -> Result<Option<outside::Program>, Error> {
    // This encoding reads any bytes. The upload itself rejects invalid ones.
    let tree = Tree::of(Listing { zip: None, entries: Vec::new(), unreadable_name: None }, "latin1".parse().ok())?;
    let mut signs = Signs::default();
    let mut paster = Paster::new(&tree, Place::Disk(outside::Program::default()), &mut signs);
    let Some(source) = paster.find(path) else { return Ok(None) };
    match language_of(&source) {
        Some("c" | "cpp") => paster.paste(&source)?,
        language => paster.read(&source, language.unwrap_or_default())?,
    };
    Ok(if let Place::Disk(program) = paster.place { Some(program) } else { None })
}

/// Where a program's files are.
enum Place<'a> {
    Tree,
    /// Elsewhere on this machine. It records what has been read.
    Disk(outside::Program),
    Sent(&'a outside::Program),
}

struct Paster<'a> {
    tree: &'a Tree,
    place: Place<'a>,
    signs: &'a mut Signs,
    seen: BTreeSet<String>,
    bytes: usize,
    missing: BTreeSet<String>,
}

impl<'a> Paster<'a> {
    fn new(tree: &'a Tree, place: Place<'a>, signs: &'a mut Signs) -> Paster<'a> {
        Paster { tree, place, signs, seen: BTreeSet::new(), bytes: 0, missing: BTreeSet::new() }
    }

    fn find(&mut self, path: &str) -> Option<String> {
        match &mut self.place {
            Place::Tree => self.tree.find(path),
            Place::Sent(program) => program.found.get(path).cloned(),
            Place::Disk(program) => {
                let (folder, name) = split_folder(path);
                let file = Path::new(".").join(folder).canonicalize().ok()?.join(name);
                let found = file.to_str().filter(|_| file.is_file())?;
                Some(program.found.entry(path.to_owned()).or_insert_with(|| found.to_owned()).clone())
            }
        }
    }

    fn read(&mut self, path: &str, language: &str) -> Result<String, Error> {
        let elsewhere = match &mut self.place {
            Place::Tree => None,
            Place::Sent(program) => Some(program.files.get(path).ok_or_else(|| unreadable(path, "it wasn't sent"))?),
            Place::Disk(program) => {
                let bytes = program.files.entry(path.to_owned()).or_default();
                let read = File::open(path).and_then(|file| file.take(SOURCE_BYTES_MAX as u64 + 1).read_to_end(bytes));
                read.map_err(|error| unreadable(path, error))?;
                Some(&*bytes)
            }
        };
        let text = match elsewhere {
            Some(bytes) => SourceText::decode(path, bytes, self.tree.encoding).check()?.normalized(),
            None => self.tree.text(path, SOURCE_BYTES_MAX)?,
        };
        self.bytes += elsewhere.map_or(text.len(), Vec::len);
        if split_folder(path).1 != "testlib.h" && !text.contains(TESTLIB_GUARD) {
            self.signs.search(language, &text);
        }
        self.seen.insert(path.to_owned());
        if self.bytes > SOURCE_BYTES_MAX || self.seen.len() > HEADERS_MAX {
            refuse!(
                "with {path}, the checker or interactor has more than {SOURCE_BYTES_MAX} bytes or {HEADERS_MAX} files"
            );
        }
        Ok(text)
    }

    /// The text of the file, in which each local header stands at its first `#include`.
    fn paste(&mut self, path: &str) -> Result<String, Error> {
        let mut pasted = line_markers::marker(path, 1);
        let mut has_header = false;
        let source = self.read(path, "cpp")?;
        let source = text::with_line_feeds(&source);
        let code = tokenizer::rewrite("cpp", &source, |literal| literal.text);
        let mut code = code.lines();
        for (number, line) in (1..).zip(source.lines()) {
            let is_directive = code.next().is_some_and(|code| !directive(code).is_empty());
            let directive = if is_directive { directive(line) } else { "" };
            // The compiler skips the markers in a branch that it does not take.
            let ends_branch = directive.starts_with("el") || directive.starts_with("endif");
            let mut needs_marker = has_header && ends_branch && !line.ends_with('\\');
            match local_header(directive) {
                Some(name) => match self.find(&format!("{}{name}", split_folder(path).0)) {
                    Some(header) if self.seen.contains(&header) => {}
                    Some(header) => {
                        pasted += &self.paste(&header)?;
                        has_header = true;
                        needs_marker = true;
                    }
                    None => {
                        pasted += &format!("#include \"{name}\"");
                        self.missing.insert(name.to_owned());
                    }
                },
                None if directive.split_whitespace().take(2).eq(["pragma", "once"]) => {}
                None => pasted += line,
            }
            pasted.push('\n');
            if needs_marker {
                pasted += &line_markers::marker(path, number + 1);
            }
        }
        Ok(pasted)
    }
}

/// What follows the `#` of a line in C; empty for other lines.
fn directive(line: &str) -> &str {
    line.trim_start().strip_prefix('#').unwrap_or_default().trim_start()
}

fn local_header(directive: &str) -> Option<&str> {
    let operand = directive.strip_prefix("include")?.trim_start();
    if operand.starts_with("<testlib.h>") {
        return Some("testlib.h");
    }
    Some(operand.strip_prefix('"')?.split_once('"')?.0).filter(|name| name.len() <= 400)
}
