//! The files of a program on the command line: their texts and paths, their language and the options of that.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::{self, Component, Path, PathBuf};

use judge_relay_grading::download::file_types::{Extensions, text};
use judge_relay_protocol::problem::FurtherFiles;
use judge_relay_store::delivery::controller;
use judge_relay_store::{Pool, StoreResult};
use serde_json::{Map, Value};
use unicode_normalization::UnicodeNormalization;

/// `-` is standard input.
pub(super) fn read(file: &Path) -> io::Result<Vec<u8>> {
    if file != Path::new("-") {
        return std::fs::read(file);
    }
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// The error is a whole message.
pub(super) fn read_text(file: &Path) -> Result<String, String> {
    read(file).map(text).map_err(|error| format!("{} cannot be read: {error}", file.display()))
}

/// Reads the files beside a start. Their paths begin at the deepest folder that has them all. The error is a whole
/// message.
pub(super) fn further_files(start: &Path, further: &[PathBuf]) -> Result<Option<FurtherFiles>, String> {
    if further.is_empty() {
        return Ok(None);
    }
    let files: Vec<&Path> = further.iter().map(PathBuf::as_path).chain([start]).collect();
    if files.contains(&Path::new("-")) {
        return Err("a program of several files cannot come from standard input; name each file".to_owned());
    }
    let whole_start = absolute(start);
    let has_all = |folder: &&Path| files.iter().all(|file| absolute(file).starts_with(folder));
    let mut root = whole_start.ancestors().skip(1).find(has_all).unwrap_or(Path::new("/"));
    // Python imports a package by the name of its folder.
    while root.join("__init__.py").is_file()
        && let Some(parent) = root.parent()
    {
        root = parent;
    }
    let path_of = |file: &Path| absolute(file).strip_prefix(root).unwrap_or(file).to_string_lossy().nfc().collect();
    let mut texts = BTreeMap::new();
    // A pattern of the shell, such as *.c, may name the start again.
    for file in further.iter().filter(|file| absolute(file) != whole_start) {
        texts.insert(path_of(file), read_text(file)?);
    }
    Ok(FurtherFiles::new(Some(path_of(start)), texts))
}

/// Without `..`. A link keeps its own name, because the sources know the file by that.
fn absolute(file: &Path) -> PathBuf {
    let mut whole = PathBuf::new();
    for component in path::absolute(file).unwrap_or_default().components() {
        if component == Component::ParentDir {
            whole.pop();
        } else {
            whole.push(component);
        }
    }
    whole
}

/// An old report of the judger counts too, so that a file keeps its language while the judger is away.
pub(super) async fn extensions(pool: &Pool) -> StoreResult<Extensions> {
    Ok(Extensions(controller::report(pool).await?.unwrap_or_default().languages))
}

/// Booleans and whole numbers keep their type: `o2=false` must not be a text.
pub(super) fn parse_option(text: &str) -> Result<(String, Value), &'static str> {
    let (name, value) = text.split_once('=').ok_or("must be NAME=VALUE")?;
    let typed = value.parse::<Value>().ok().filter(|value| value.is_boolean() || value.is_i64());
    Ok((name.to_owned(), typed.unwrap_or_else(|| value.into())))
}

pub(super) fn language_of<'a>(file: &Path, extensions: &'a Extensions) -> Option<&'a str> {
    let extension = file.extension()?.to_str()?;
    extensions.language_of(file).or(extension.eq_ignore_ascii_case("txt").then_some("plaintext"))
}

/// The name of the file, if the source declares a class of that name.
fn java_class<'a>(file: &'a Path, source: &str) -> Option<&'a str> {
    let name = file.file_stem()?.to_str()?;
    let words: Vec<&str> = source.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|w| !w.is_empty()).collect();
    words.windows(2).any(|pair| pair == ["class", name]).then_some(name)
}

/// The language that was given, or that of the file's extension. The error is a whole message.
pub(super) fn language<'a>(file: &Path, given: Option<&'a str>, extensions: &'a Extensions) -> Result<&'a str, String> {
    let unknown = || format!("the name {} does not tell the language: pass --language", file.display());
    given.or_else(|| language_of(file, extensions)).ok_or_else(unknown)
}

/// The options that were given, and for Java the name of the class.
pub(super) fn options(file: &Path, source: &str, language: &str, given: &[(String, Value)]) -> Map<String, Value> {
    let mut options: Map<String, Value> = given.iter().cloned().collect();
    if let Some(class) = java_class(file, source).filter(|_| language.eq_ignore_ascii_case("java")) {
        options.entry("className").or_insert(class.into());
    }
    options
}
