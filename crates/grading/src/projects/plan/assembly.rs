//! Chooses the files of one try, as far as a submission can have them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::problem::further_files::{check_path, check_source_path};
use judge_relay_judging::problem::included::FILES_MAX;

use super::Read;
use crate::download::paths::{common_folder, file_name, folder};
use crate::download::zips::{FOLDER_MARKER, ReadError};
use crate::projects::doubts::Unfit;
use crate::projects::starts::{Candidate, Starts};
use crate::projects::tries::Try;
use crate::projects::uses::Used;

pub(super) struct Assembly {
    pub result: Try,
    /// The files that it lacks.
    pub unfit: BTreeMap<usize, Unfit>,
}

/// The candidate's sources must all come along. Its data, and then the `rest`, do while they fit. The paths begin at
/// the deepest folder that has all files and keeps the imports working.
pub(super) fn assemble(
    starts: &Starts<'_>,
    candidate: &Candidate<'_>,
    rest: &Used<'_>,
    read: Read<'_>,
) -> Result<Assembly, ReadError> {
    let Candidate { start, program, .. } = candidate;
    let files = starts.files;
    let source = &files[*start];
    let language = source.start_language.as_deref().unwrap_or_default();
    let optional = program.data.iter().chain(&rest.sources).chain(&rest.data);
    let all = program.sources.iter().chain(optional.filter(|file| !program.sources.contains(file)));
    let names = all.clone().map(|file| files[*file].name.as_str());
    let root = names.chain(program.roots.union(&rest.roots).copied()).fold(folder(&source.name), common_folder);

    let mut further_files = BTreeMap::new();
    let mut used: Vec<PathBuf> = Vec::new();
    let mut unfit = BTreeMap::new();
    let mut bytes = read(&source.path)?.len();
    for index in all.filter(|file| *file != start) {
        let file = &files[*index];
        let path = &file.name[root.len()..];
        if !starts.uses.budget.keep(file.path.as_os_str().len()) {
            return Ok(Assembly { result: Try::default(), unfit });
        }
        let text = if program.sources.contains(index) {
            Ok(read(&file.path)?)
        } else if further_files.contains_key(path) {
            continue;
        } else if further_files.len() + 1 >= FILES_MAX {
            Err(Unfit::OverLimit)
        } else if check_path(language, path).is_err() {
            Err(Unfit::Path)
        } else {
            fitting_text(read(&file.path), SOURCE_BYTES_MAX.saturating_sub(bytes))
        };
        match text {
            Ok(text) => {
                used.push(file.path.clone());
                if !starts.given(*start).is_some_and(|given| given.has_copy(path, &text)) {
                    bytes += text.len();
                    further_files.insert(path.to_owned(), file.path.clone());
                }
            }
            // A binary file without an extension is the student's compiled program.
            Err(Unfit::NoText | Unfit::Unreadable) if !file_name(path).contains('.') => {}
            Err(why) => _ = unfit.insert(*index, why),
        }
    }
    // A file that stays behind must not lengthen the paths of the others.
    let is_used = |file: &usize| used.contains(&files[*file].path);
    if !rest.sources.iter().chain(&rest.data).all(is_used) {
        return Ok(Assembly { unfit, ..assemble(starts, candidate, &rest.only(is_used), read)? });
    }
    used.retain(|file| !file.ends_with(FOLDER_MARKER));
    // The judger gives the start its usual name if no command can take its own, such as `-1.py`.
    let source_path = Some(&source.name[root.len()..]).filter(|path| check_source_path(language, path).is_ok());
    let source_path = source_path.map(str::to_owned);
    let result = Try { source_path, further_files, used, ..Try::default() };
    Ok(Assembly { result, unfit })
}

fn fitting_text(content: Result<String, ReadError>, free_bytes: usize) -> Result<String, Unfit> {
    match content {
        Err(_) => Err(Unfit::Unreadable),
        Ok(text) if text.contains('\0') => Err(Unfit::NoText),
        Ok(text) if text.len() > free_bytes => Err(Unfit::OverLimit),
        Ok(text) => Ok(text),
    }
}
