//! A solution that is a folder of several files. It is judged like a submission with further files.

use std::collections::BTreeMap;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::language_of_extension;
use judge_relay_judging::problem::further_files::{is_compiled, is_loaded_unasked, work_in};
use judge_relay_judging::problem::included::FILES_MAX;
use judge_relay_judging::problem::{FurtherFiles, Program, SolutionFiles};

use crate::included::drivers::{USUAL_NAME, defines_main, is_named_main};
use crate::spool::Spool;
use crate::tree::{Tree, split_extension, stem_of};
use crate::{Error, programs};

/// With one of these, an ICPC package compiles or starts a program in its own way.
const SCRIPTS: [&str; 2] = ["build", "run"];

/// By their paths within the folder.
type Texts = BTreeMap<String, String>;

/// The start of a solution, and its other files.
pub struct Folder {
    pub program: Program,
    pub files: Option<SolutionFiles>,
}

/// `folder` ends with `/`. The inner error is the reason to skip the solution.
pub fn read(
    tree: &Tree,
    folder: &str,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<Result<Folder, String>, Error> {
    let paths: Vec<&str> = tree.below(folder).filter(|path| !is_loaded_unasked(&path[folder.len()..])).collect();
    if let Some(reason) = reason_to_skip(tree, folder, &paths) {
        return Ok(Err(reason));
    }
    let mut texts = Texts::new();
    for path in paths {
        let spelling = if programs::is_source(path) { path.to_owned() } else { tree.spelling(path) };
        match text(tree, path, warnings)? {
            Ok(text) => texts.insert(spelling[folder.len()..].to_owned(), text),
            Err(reason) => return Ok(Err(reason)),
        };
    }
    // A compiled program may have been left in the folder.
    texts.retain(|_, text| !text.contains('\0'));
    let Some((source_path, source)) = start(&texts).and_then(|path| texts.remove_entry(&path)) else {
        return Ok(Err("it is unclear at which file it starts; name that file main".to_owned()));
    };
    let language = language_of(&source_path).unwrap_or_default();
    let has_cpp = texts.keys().any(|path| language_of(path) == Some("cpp"));
    let language = if language == "c" && has_cpp { "cpp" } else { language };
    let options = match programs::options_for(tree, &source_path, language, &source) {
        Ok(options) => options,
        Err(reason) => return Ok(Err(reason.to_owned())),
    };
    let further = FurtherFiles { source_path: Some(source_path.clone()), texts };
    if let Some(problem) = further.problems(language, &source).first() {
        return Ok(Err(format!("its {} {problem}", problem.field())));
    }
    let mut hashes = BTreeMap::new();
    for (path, text) in further.texts {
        hashes.insert(path, spool.add(&text)?);
    }
    let program = Program { language: language.to_owned(), options, source: spool.add(&source)? };
    Ok(Ok(Folder { program, files: (!hashes.is_empty()).then_some(SolutionFiles { source_path, hashes }) }))
}

/// A file of a solution. If it can't be decoded, the solution is skipped, because judging doesn't depend on it.
pub fn text(tree: &Tree, path: &str, warnings: &mut Vec<String>) -> Result<Result<String, String>, Error> {
    let source = tree.source(path, SOURCE_BYTES_MAX)?.check();
    Ok(source.map(|source| source.normalized()).map_err(|invalid| {
        warnings.push(format!("a solution is skipped: {}", Error::from(invalid.clone())));
        invalid.to_string()
    }))
}

/// Reads the files of a solution that was downloaded into this folder.
pub fn restore(tree: &Tree, folder: &str, stored: &SolutionFiles, spool: &mut Spool) -> Result<SolutionFiles, Error> {
    let mut hashes = BTreeMap::new();
    for name in stored.hashes.keys() {
        let path = format!("{folder}{name}");
        let text = tree.exact_text(&tree.find(&path).unwrap_or(path), SOURCE_BYTES_MAX)?;
        hashes.insert(name.clone(), spool.add(&text)?);
    }
    Ok(SolutionFiles { source_path: stored.source_path.clone(), hashes })
}

/// What can be told before any file is read.
fn reason_to_skip(tree: &Tree, folder: &str, paths: &[&str]) -> Option<String> {
    let bytes = paths.iter().map(|path| tree.size(path)).fold(0, u64::saturating_add);
    let reason = if !paths.iter().any(|path| language_of(path).is_some_and(work_in)) {
        "it has several files, which its language does not support"
    } else if paths.iter().any(|path| tree.broken_link(path).is_some()) {
        "its link leads to no file of the problem"
    } else if paths.iter().any(|path| SCRIPTS.contains(&&path[folder.len()..])) {
        "it has a script build or run, which the judger does not use"
    } else if paths.len() > FILES_MAX || bytes > SOURCE_BYTES_MAX as u64 {
        return Some(format!("it has more than {FILES_MAX} files or {SOURCE_BYTES_MAX} bytes"));
    } else {
        return None;
    };
    Some(reason.to_owned())
}

fn language_of(path: &str) -> Option<&'static str> {
    language_of_extension(split_extension(path).1)
}

/// The source that alone fits the first of these rules that any fits alone.
fn start(texts: &Texts) -> Option<String> {
    let sources: Vec<&String> = texts.keys().filter(|path| language_of(path).is_some_and(work_in)).collect();
    let is_compiled = |path: &str| language_of(path).is_some_and(|language| is_compiled(language, path));
    let is_named_by_other = |path: &str| {
        let others = sources.iter().filter(|other| other.as_str() != path);
        let mut words = others.flat_map(|other| texts[*other].split(|one: char| !one.is_alphanumeric() && one != '_'));
        stem_of(path) == "__init__" || words.any(|word| word == stem_of(path))
    };
    let rules: [&dyn Fn(&str) -> bool; 4] = [
        &|path| is_compiled(path) && defines_main(path, &texts[path]),
        &is_named_main,
        &|path| stem_of(path).eq_ignore_ascii_case(USUAL_NAME),
        &|path| !is_named_by_other(path),
    ];
    rules.into_iter().find_map(|rule| {
        let mut fitting = sources.iter().filter(|path| rule(path));
        fitting.next().filter(|_| fitting.next().is_none()).map(ToString::to_string)
    })
}
