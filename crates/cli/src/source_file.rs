//! The files of a program on the command line: their texts and paths.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::{self, Component, Path, PathBuf};

use judge_relay_base::visible;
use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::problem::FurtherFiles;
use judge_relay_operations::delivery::languages::SourceText;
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

/// Invalid bytes in a comment only cause a warning. The error is a whole message.
pub(super) fn read_text(file: &Path, encoding: Option<Encoding>) -> Result<String, String> {
    let bytes = read(file).map_err(|error| format!("{} cannot be read: {error}", file.display()))?;
    let decoded = SourceText::decode(&file.to_string_lossy(), &bytes, encoding);
    let SourceText { text, invalid } = decoded.check().map_err(|invalid| invalid.with_advice())?;
    if let Some(invalid) = invalid {
        err!("warning: {}", visible::line(&invalid.with_advice()));
    }
    Ok(text)
}

/// Reads the files beside a start. Their paths begin at the deepest folder that has them all. The error is a whole
/// message.
pub(super) fn further_files(
    start: &Path,
    further: &[PathBuf],
    encoding: Option<Encoding>,
) -> Result<Option<FurtherFiles>, String> {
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
        texts.insert(path_of(file), read_text(file, encoding)?);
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
