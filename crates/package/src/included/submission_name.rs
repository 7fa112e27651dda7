//! Finds the name under which a script's driver loads the submission. Many packages use the name of their task.

use std::collections::BTreeSet;

use judge_relay_judging::languages::extension_of;
use judge_relay_judging::problem::included::BYTES_MAX;
use judge_relay_judging::tokenizer;
use judge_relay_judging::tokenizer::imports::python_modules;

use super::{Files, drivers};
use crate::tree::{Tree, stem_of};
use crate::{Error, refuse, solutions};

/// A driver that calls one of these, and looks for the extension, finds the submission under any name.
const LISTING_CALLS: [&str; 3] = ["walk(", "listdir(", "glob("];

/// The name of the jury's file that the driver loads, without extension. `None` stands for the usual name.
pub fn find<'a>(tree: &'a Tree, language: &str, files: &Files) -> Result<Option<&'a str>, Error> {
    if !matches!(language, "javascript" | "python" | "pypy") {
        return Ok(None);
    }
    super::check_size(tree, files)?;
    let extension = format!(".{}", extension_of(language));
    let scripts = || files.iter().filter(|(name, _)| name.ends_with(&extension));
    // A file named `grader` may be a module that the submission imports.
    let Some((_, driver)) = scripts().find(|(name, _)| drivers::is_named_main(name)) else { return Ok(None) };
    let mut text = String::new();
    for (_, path) in scripts() {
        text += &tree.source(path, BYTES_MAX as usize)?.normalized();
        text.push('\n');
    }
    let modules = if language == "javascript" { Vec::new() } else { python_modules(&text) };
    let strings = tokenizer::strings(language, &text);
    let mut loaded: BTreeSet<&str> = strings.iter().map(|string| stem_of(string)).collect();
    loaded.extend(modules.iter().map(String::as_str));
    let usual_file = format!("{}{extension}", drivers::USUAL_NAME);
    if loaded.contains(drivers::USUAL_NAME) || strings.iter().any(|string| string.contains(&usual_file)) {
        return Ok(None);
    }
    let accepted = format!("{}accepted/", solutions::FOLDER);
    let of_jury = tree
        .below(solutions::FOLDER)
        .filter(|path| path.starts_with(&accepted) && path.ends_with(&extension))
        .map(stem_of);
    let mut names: BTreeSet<&str> = of_jury.collect();
    for (name, _) in scripts() {
        names.remove(stem_of(name));
    }
    let mut candidates: BTreeSet<&str> = names.iter().copied().filter(|name| loaded.contains(name)).collect();
    if candidates.is_empty() {
        let in_blocks = named_in_text_blocks(language, &text);
        if in_blocks.contains(drivers::USUAL_NAME) {
            return Ok(None);
        }
        candidates.extend(names.into_iter().filter(|name| in_blocks.contains(*name)));
    }
    let lists_files = LISTING_CALLS.iter().any(|call| text.contains(call));
    if candidates.is_empty() && lists_files && strings.iter().any(|string| string.trim_start_matches('*') == extension)
    {
        return Ok(None);
    }
    if candidates.len() != 1 {
        refuse!(
            "the driver {driver} does not import the submission as {}; give the name that it imports in the option \
             submission_name (--submission-name)",
            drivers::USUAL_NAME
        );
    }
    Ok(candidates.first().copied())
}

/// The modules that strings in triple quotes import, quote or name as files. A driver may run such a string.
fn named_in_text_blocks(language: &str, source: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for block in tokenizer::scan(language, source).iter().filter(|token| token.is_text_block()) {
        names.extend(python_modules(block.content()));
        let quoted = block.text.lines().flat_map(|line| line.split(['"', '\'']).skip(1));
        names.extend(quoted.map(|string| stem_of(string).to_owned()));
        let words = block.content().split(|character: char| !tokenizer::is_in_word(character) && character != '.');
        names.extend(words.filter_map(|word| word.trim_end_matches('.').strip_suffix(".py")).map(str::to_owned));
    }
    names
}
