//! Finds out which of a language's included files are compiled, and which one starts in place of the submission.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::languages::{PackageSupport, extension_of, supports};
use judge_relay_judging::problem::included::BYTES_MAX;
use judge_relay_judging::problem::{Definition, Included, Label};
use judge_relay_judging::tokenizer;
use judge_relay_judging::tokenizer::imports::c_includes;

use super::Files;
use crate::tree::{Tree, split_folder, stem_of};
use crate::{Error, programs, refuse, some_of};

/// The name of the submission's file, without extension, in every language but Java.
pub const USUAL_NAME: &str = "solution";

/// The text of each source and header, by its path beside the submission.
type Texts = BTreeMap<String, String>;

pub fn work_in(language: &str) -> bool {
    supports(language, PackageSupport::Drivers)
}

/// `stem` is the name of the submission's file, without extension.
pub fn find(
    tree: &Tree,
    language: &str,
    files: Files,
    stem: Option<&str>,
    warnings: &mut Vec<String>,
) -> Result<Included<String>, Error> {
    super::check_size(tree, &files)?;
    let stem = stem.unwrap_or(if language == "java" { "Solution" } else { USUAL_NAME });
    let submission = format!("{stem}.{}", extension_of(language));
    let mut texts = Texts::new();
    for (name, path) in files.iter().filter(|(name, _)| super::is_code(name)) {
        texts.insert(name.clone(), tree.source(path, BYTES_MAX as usize)?.normalized());
    }
    let is_in_language = |name: &&String| programs::language_of(name) == programs::language_of(&submission);
    let sources: Vec<String> = texts.keys().filter(is_in_language).cloned().collect();
    let found = match language {
        "c" | "cpp" => in_c(sources, &texts, &submission)?,
        "java" => in_java(sources, &texts, stem, warnings)?,
        _ => in_script(&sources, &texts, stem, warnings)?,
    };
    Ok(Included { files, submission: Some(submission), ..found })
}

/// Only a model solution shows that a driver works.
pub fn warning_of_untried(definition: &Definition) -> Option<String> {
    let accepted = definition.solutions.iter().filter(|solution| solution.label == Label::Accepted);
    let tried: BTreeSet<&str> = accepted.map(|solution| solution.program.language.as_str()).collect();
    let driven = definition.included.iter().filter(|(_, files)| files.driver.is_some());
    let languages = driven.map(|(language, _)| language.as_str());
    let untried = some_of(languages.filter(|language| definition.takes(language) && !tried.contains(language)));
    (!untried.is_empty()).then(|| {
        format!(
            "no model solution tests the driver for {untried}, and a mistake in it would fail every submission; submit \
             a solution yourself, or add one to submissions/accepted/ and run `problems verify ID`"
        )
    })
}

/// A source that another file includes is not compiled by itself.
fn in_c(mut compiled: Vec<String>, texts: &Texts, submission: &str) -> Result<Included<String>, Error> {
    let includes: Vec<String> = texts.values().flat_map(|text| c_includes(text)).collect();
    let pasted: BTreeSet<&str> = includes.iter().map(|path| split_folder(path).1).collect();
    compiled.retain(|name| !pasted.contains(split_folder(name).1));
    let driver = only(compiled.iter().filter(|name| defines_main(name, &texts[*name])))?.cloned();
    let includes_submission = !compiled.is_empty() && pasted.contains(submission);
    Ok(Included { compiled, includes_submission, driver, ..Included::default() })
}

/// A library's classes often have a method `main` that only tests them, so that alone makes no driver.
fn in_java(
    compiled: Vec<String>,
    texts: &Texts,
    submission: &str,
    warnings: &mut Vec<String>,
) -> Result<Included<String>, Error> {
    let with_main = || compiled.iter().filter(|name| defines_main(name, &texts[*name]));
    let file = match only(compiled.iter().filter(|name| is_named_main(name)))? {
        Some(main) => Some(main),
        None => only(with_main().filter(|name| is_named_driver(name) || texts[*name].contains(submission)))?,
    };
    if let Some(name) = with_main().next().filter(|_| file.is_none()) {
        warnings.push(format!("{name} has a method main, which is not started; to make it the driver, name it Main"));
    }
    let driver = file.map(|name| match tokenizer::code("java", &texts[name]).split(|token| *token == ";").next() {
        Some(["package", package @ ..]) => format!("{}.{}", package.concat(), stem_of(name)),
        _ => stem_of(name).to_owned(),
    });
    Ok(Included { compiled, driver, ..Included::default() })
}

fn in_script(
    sources: &[String],
    texts: &Texts,
    submission: &str,
    warnings: &mut Vec<String>,
) -> Result<Included<String>, Error> {
    let names_submission = |name: &String| texts[name].contains(submission);
    let driver = match only(sources.iter().filter(|name| is_named_main(name)))? {
        Some(main) => Some(main),
        None => only(sources.iter().filter(|name| is_named_driver(name) && names_submission(name)))?,
    };
    if let Some(name) = driver.or_else(|| sources.iter().find(|name| is_named_driver(name)))
        && !sources.iter().any(names_submission)
    {
        warnings.push(format!(
            "{name} does not mention the submission, which is named {submission}; if it imports another name, give \
             that in the option submission_name"
        ));
    }
    if let Some(name) = sources.iter().find(|name| driver.is_none() && names_submission(name)) {
        warnings
            .push(format!("{name} mentions the submission, but is not started; to make it the driver, name it main"));
    }
    Ok(Included { driver: driver.cloned(), ..Included::default() })
}

fn only<'a>(drivers: impl Iterator<Item = &'a String>) -> Result<Option<&'a String>, Error> {
    let drivers: Vec<&String> = drivers.collect();
    if drivers.len() > 1 {
        refuse!("a language has several drivers: {}; keep one", some_of(drivers.into_iter().map(String::as_str)));
    }
    Ok(drivers.first().copied())
}

pub fn is_named_main(path: &str) -> bool {
    matches!(stem_of(path).to_lowercase().as_str(), "main" | "__main__")
}

fn is_named_driver(path: &str) -> bool {
    matches!(stem_of(path).to_lowercase().as_str(), "driver" | "grader")
}

pub fn defines_main(path: &str, text: &str) -> bool {
    let code = tokenizer::rewrite(programs::language_of(path).unwrap_or_default(), text, |_| " ");
    code.lines().filter(|line| !line.trim_start().starts_with('#')).any(|line| {
        line.match_indices("main").any(|(at, word)| {
            let result_type = line[..at].split_whitespace().next_back();
            matches!(result_type, None | Some("int" | "int32_t" | "signed" | "auto" | "void"))
                && line[at + word.len()..].trim_start().starts_with('(')
        })
    })
}
