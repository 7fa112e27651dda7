//! The files beside a submission: which of them a language gets, and their content.

pub mod drivers;
pub mod pipe_arguments;
mod submission_name;

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::languages::{BuiltInLanguage, canonical_language};
use judge_relay_judging::problem::included::{BYTES_MAX, DEFAULT, FILES_MAX, InvalidIncluded, is_jar};
use judge_relay_judging::problem::{FileHash, Included, UploadOptions};

use crate::draft::Draft;
use crate::spool::Spool;
use crate::text::DataConverter;
use crate::tree::{Tree, split_extension};
use crate::{Error, data_encoding, languages, programs, refuse, some_of};

pub const FOLDER: &str = "include/";

/// For each path beside the submission, the path in the upload.
pub type Files = BTreeMap<String, String>;
/// By language, with paths in the upload as contents.
pub type ByLanguage = BTreeMap<String, Included<String>>;

/// Whether a path is in a folder such as `include/cpp/`. Beside pairs, other folders may hold a checker's headers.
pub fn is_for_built_in_language(path: &str) -> bool {
    language_and_name(path)
        .is_some_and(|(language, _)| language == DEFAULT || BuiltInLanguage::named(&language).is_some())
}

fn language_and_name(path: &str) -> Option<(String, &str)> {
    let (folder, name) = path.strip_prefix(FOLDER)?.split_once('/')?;
    Some((canonical_language(folder), name))
}

/// Reads the folder `include`, as far as `is_taken` accepts its paths. Each language gets the files of `default` too.
pub fn in_folder(
    tree: &Tree,
    is_taken: impl Fn(&str) -> bool,
    options: &UploadOptions,
    warnings: &mut Vec<String>,
) -> Result<ByLanguage, Error> {
    let folders = folders(tree, is_taken)?;
    let shared = folders.get(DEFAULT).cloned().unwrap_or_default();
    let of_shared = shared.keys().filter_map(|name| programs::language_of(name));
    let languages: BTreeSet<&str> = folders.keys().map(String::as_str).chain(of_shared).collect();
    languages::check_names(languages.iter().copied())?;
    let mut included = ByLanguage::new();
    let mut unusable = Vec::new();
    for language in languages {
        let own = folders.get(language).cloned().unwrap_or_default();
        let has_sources = own.is_empty() || own.keys().any(|name| programs::is_source(name));
        let mut files = shared.clone();
        files.extend(own);
        if drivers::work_in(language) {
            let name = match options.submission_name.as_deref() {
                None => submission_name::find(tree, language, &files)?,
                given => given,
            };
            let found = drivers::find(tree, language, files, name, warnings)?;
            included.insert(language.to_owned(), found);
        } else if has_sources && language != DEFAULT {
            unusable.push(language);
        } else {
            included.insert(language.to_owned(), Included { files, ..Included::default() });
        }
    }
    leave_out(&unusable, &included, warnings)?;
    Ok(included)
}

fn folders(tree: &Tree, is_taken: impl Fn(&str) -> bool) -> Result<BTreeMap<String, Files>, Error> {
    tree.check_links(|path| path.starts_with(FOLDER))?;
    let mut folders: BTreeMap<String, Files> = BTreeMap::new();
    for path in tree.below(FOLDER).filter(|path| is_taken(path) && !path.contains("/__pycache__/")) {
        let spelling = if programs::is_source(path) { path.to_owned() } else { tree.spelling(path) };
        let Some((language, name)) = language_and_name(&spelling) else {
            refuse!("{path} is for no language; move it to include/default/, or to a folder such as include/cpp/")
        };
        if let Some(other) = folders.entry(language).or_default().insert(name.to_owned(), path.to_owned()) {
            refuse!("{path} and {other} are for the same language; keep one");
        }
    }
    Ok(folders)
}

/// Sources in other languages can be left out only if drivers keep submissions in those languages away.
pub fn leave_out(unusable: &[&str], included: &ByLanguage, warnings: &mut Vec<String>) -> Result<(), Error> {
    if unusable.is_empty() {
        return Ok(());
    }
    let names = some_of(unusable.iter().copied());
    if included.values().all(|files| files.driver.is_none()) {
        refuse!(
            "included sources work only in C, C++, Java, Python and JavaScript; port those for {names} to one of these languages"
        );
    }
    warnings.push(format!("drivers work only in C, C++, Java, Python and JavaScript, so these are left out: {names}"));
    Ok(())
}

/// Checks the limits for one language, before any of its files is read.
fn check_size(tree: &Tree, files: &Files) -> Result<(), Error> {
    if files.len() > FILES_MAX {
        refuse!("{}", InvalidIncluded::TooMany);
    }
    if files.values().map(|path| tree.size(path)).fold(0, u64::saturating_add) > BYTES_MAX {
        return Err(too_large(files));
    }
    Ok(())
}

fn too_large(files: &Files) -> Error {
    let paths = some_of(files.values().map(String::as_str));
    Error::TooLarge(format!("{paths} may have {BYTES_MAX} bytes together; put large data into the cases"))
}

/// Checks and stores the files. `named` is the encoding of the data files that aren't UTF-8.
pub fn read(
    tree: &Tree,
    draft: &Draft,
    keeps_bytes: bool,
    named: Option<Encoding>,
    spool: &mut Spool,
) -> Result<BTreeMap<String, Included<FileHash>>, Error> {
    let mut stored = BTreeMap::new();
    for (language, included) in &draft.included {
        check_size(tree, &included.files)?;
        included.validate().map_err(|error| Error::Refused(error.to_string()))?;
        let mut taken = draft.named_files.input.iter().chain(&draft.named_files.output);
        if let Some(name) = taken.find(|name| included.files.contains_key(*name)) {
            refuse!("{}", InvalidIncluded::Taken(name.clone()));
        }
        let mut hashes = BTreeMap::new();
        let mut total = 0;
        for path in included.files.values() {
            let bytes = if keeps_bytes || is_jar(path) {
                tree.exact_bytes(path, BYTES_MAX as usize)?
            } else {
                converted(tree, path, named)?
            };
            total += bytes.len() as u64;
            hashes.insert(path, spool.add(bytes)?);
        }
        if total > BYTES_MAX {
            return Err(too_large(&included.files));
        }
        stored.insert(language.clone(), included.map(|_, path| hashes[path]));
    }
    Ok(stored)
}

/// Sources are converted like checkers, and other text like test data. Any other file may be binary.
fn converted(tree: &Tree, path: &str, named: Option<Encoding>) -> Result<Vec<u8>, Error> {
    if is_code(path) {
        return Ok(tree.text(path, BYTES_MAX as usize)?.into_bytes());
    }
    let bytes = tree.exact_bytes(path, BYTES_MAX as usize)?;
    let converter = DataConverter::for_file(&bytes, data_encoding::code_page(tree, path, named)?);
    let text = converter.map(|mut converter| converter.convert(&bytes, true).into_owned());
    Ok(text.filter(|text| str::from_utf8(text).is_ok()).unwrap_or(bytes))
}

fn is_code(path: &str) -> bool {
    programs::language_of(path).is_some() || programs::HEADERS.contains(&split_extension(path).1)
}
