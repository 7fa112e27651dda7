//! Reads the files of one hand-in, as far as the search for its programs needs them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use judge_relay_judging::languages::canonical_language;
use judge_relay_judging::problem::further_files::folders_of;
use judge_relay_judging::tokenizer;

use super::names;
use super::references::References;
use super::uses::nearness;
use crate::download::file_types::Extensions;
use crate::download::paths::{file_name, folder, stem};
use crate::download::zips::{self, FOLDER_MARKER, Reader};
use crate::hand_ins::files::Program;
use crate::hand_ins::original_names;

/// A hand-in may contain whole libraries, whose search would hold up the others.
const SOURCES_MAX: usize = 1_000;

#[derive(Debug, thiserror::Error)]
#[error("its hand-in has more than {SOURCES_MAX} sources, or {} MiB of them; remove the libraries", .bytes_max >> 20)]
pub struct TooManySources {
    bytes_max: usize,
}

pub struct File {
    pub path: PathBuf,
    /// Its path within the hand-in, as it was on the student's computer.
    pub name: String,
    /// The language in which it would be submitted, if it may be a start.
    pub start_language: Option<String>,
    /// Empty for a file that is no source.
    pub(super) references: References,
}

pub struct Search<'a> {
    /// The folder of all hand-ins.
    pub folder: &'a Path,
    pub extensions: &'a Extensions,
    /// The value of `--language`.
    pub language: Option<&'a str>,
    /// For all sources of the hand-in.
    pub bytes_max: usize,
}

impl Search<'_> {
    /// The files without those of tools. `programs` are the files that may be a start; there is at least one.
    pub fn read(
        &self,
        programs: &[Program],
        paths: &[PathBuf],
        folders: &BTreeSet<PathBuf>,
        reader: &mut Reader,
    ) -> Result<Vec<File>, TooManySources> {
        let starts: BTreeSet<&PathBuf> = programs.iter().map(|program| &program.file).collect();
        let mut files = Vec::new();
        let mut sources = 0;
        let mut bytes = 0;
        let mut named: BTreeSet<String> = BTreeSet::new();
        let name_of = |path: &PathBuf| original_names::within_hand_in(self.folder, &programs[0], path);
        let all_names: Vec<String> = paths.iter().map(name_of).collect();
        let marks = all_names.iter().filter(|name| names::marks_web_report(name));
        let reports: BTreeSet<String> = marks.map(|name| folder(name).trim_end_matches('/').to_owned()).collect();
        for (path, name) in paths.iter().zip(all_names) {
            let is_of_report = name.ends_with(".js") && folders_of(&name).chain([""]).any(|one| reports.contains(one));
            let is_start = starts.contains(path);
            let is_only_start = is_start && programs.len() == 1;
            if (is_of_report || names::is_of_tool(&name)) && !is_only_start {
                continue;
            }
            let may_start = is_only_start || (is_start && !names::may_be_of_tool(&name));
            let of_extension = self.extensions.language_of(path);
            let start_language = self.language.or(of_extension).filter(|_| may_start).map(canonical_language);
            let mut references = References::default();
            if let Some(language) = of_extension.or(language_of_part(&name)).or(start_language.as_deref()) {
                // An unreadable file can still be imported by its name.
                let text = reader.read(path).unwrap_or_default();
                sources += 1;
                bytes += text.len();
                if sources > SOURCES_MAX || bytes > self.bytes_max {
                    return Err(TooManySources { bytes_max: self.bytes_max });
                }
                references = References::of(&canonical_language(language), &text);
                let strings = tokenizer::strings(&canonical_language(language), &text);
                named.extend(strings.iter().flat_map(|string| string.split('/')).map(str::to_owned));
            }
            files.push(File { path: path.clone(), name, start_language, references });
        }
        if programs[0].own_folder.is_none() {
            remove_upload_numbers(&mut files);
        }
        // The program may write into a folder that it names, and of which no file is submitted.
        let filled = filled_folders(&files, &name_of(&programs[0].file));
        for path in folders.iter().map(|path| path.join(FOLDER_MARKER)) {
            let name = name_of(&path);
            let parent = folder(&name).trim_end_matches('/');
            if named.contains(file_name(parent)) && !filled.contains(parent) && !name.contains("__MACOSX/") {
                files.push(File { path, name, start_language: None, references: References::default() });
            }
        }
        Ok(files)
    }
}

/// The folders that have a source or data of the program at `start`.
fn filled_folders(files: &[File], start: &str) -> BTreeSet<String> {
    let parts = files.iter().filter(|file| file.references.is_source() || names::may_be_data(&file.name, start));
    parts.flat_map(|file| folders_of(&file.name)).map(str::to_owned).collect()
}

/// The file that an earlier submission from this start had under `path`.
pub fn submitted_as<'a>(files: &'a [File], start: &Path, path: &str) -> Option<&'a Path> {
    let start = files.iter().find(|file| file.path == start)?;
    let fitting = files.iter().filter(|file| Path::new(&file.name).ends_with(path));
    Some(&fitting.max_by_key(|file| nearness(&start.name, &file.name))?.path)
}

/// The language of a file that is a part of a program, but has no extension of a program.
pub fn language_of_part(name: &str) -> Option<&'static str> {
    match name.rsplit_once('.')?.1 {
        "h" | "hh" | "hpp" | "hxx" | "h++" | "inc" | "inl" | "ipp" | "tpp" => Some("cpp"),
        _ => None,
    }
}

/// A number stays if it is the student's own: the sources name the file with it, or the name without it is taken.
fn remove_upload_numbers(files: &mut [File]) {
    let paths = files.iter().flat_map(|file| file.references.imports.iter().chain(&file.references.strings));
    let named: BTreeSet<String> = paths.map(|path| file_name(path).to_owned()).collect();
    let mut taken: BTreeSet<String> = files.iter().map(|file| file.name.clone()).collect();
    for file in files.iter_mut().filter(|file| zips::split(&file.path).is_none()) {
        let own = file_name(&file.name).to_lowercase();
        if let Some(original) = original_names::without_upload_number(&file.name)
            && !named.contains(&own)
            && !named.contains(stem(&own))
            && taken.insert(original.clone())
        {
            file.name = original;
        }
    }
}
