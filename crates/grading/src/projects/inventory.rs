//! Lists a hand-in with its folders and hidden files, and finds those that a failed program has missed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::languages::language_of_extension;
use judge_relay_package::Archive;

use super::doubts::Unfit;
use super::graded::Graded;
use super::names;
use super::plan::Read;
use super::tries::Start;
use crate::download::paths::{composed, file_name, folder, stem};
use crate::download::zips::{self, LIBRARY_FOLDERS};
use crate::hand_ins::files::{Program, plain_files};
use crate::hand_ins::skip::Skip;

/// The files that list the libraries which a project needs.
const MANIFESTS: [&str; 3] = ["package.json", "pyproject.toml", "requirements.txt"];
/// Further paths are left out. A small zip can name millions of nested folders.
const PATH_BYTES_MAX: usize = 8 << 20;

#[derive(Default)]
pub struct Inventory {
    /// Without hidden folders and those of tools.
    pub folders: BTreeSet<PathBuf>,
    /// The files, the folders and the libraries.
    entries: BTreeSet<PathBuf>,
    /// The length of all their paths.
    path_bytes: usize,
}

impl Inventory {
    /// `folder` has all hand-ins. `paths` are the visible files of the one that has `program`.
    pub fn read(folder: &Path, program: &Program, paths: &[PathBuf], encoding: Option<Encoding>) -> Inventory {
        let mut inventory = Inventory::default();
        let outer_files: BTreeSet<&Path> = paths.iter().map(|path| zips::on_disk(path)).collect();
        for file in outer_files {
            if zips::is_zip(file) && !paths.iter().any(|path| path == file) {
                for name in Archive::entries(file, encoding).unwrap_or_default() {
                    let name = composed(Path::new(&name)).replace('\\', "/");
                    inventory.add(file, &file.join(name.trim_matches('/')), name.ends_with('/'));
                }
            } else if program.own_folder.is_none() {
                inventory.add(file.parent().unwrap_or(folder), file, false);
            }
        }
        if let Some(own_folder) = &program.own_folder {
            let top = folder.join(own_folder);
            let mut skipped = Vec::new();
            let mut files = plain_files(&top, &mut skipped);
            for (path, why) in skipped {
                inventory.add(&top, &path, matches!(why, Skip::EmptyFolder));
                if path.ends_with(".venv") && !path.is_symlink() {
                    files.extend(plain_files(&path, &mut Vec::new()));
                }
            }
            files.iter().for_each(|file| inventory.add(&top, file, false));
        }
        inventory
    }

    /// Adds an entry with its folders below `top`.
    pub(super) fn add(&mut self, top: &Path, entry: &Path, is_folder: bool) {
        let Ok(relative) = entry.strip_prefix(top) else { return };
        if self.path_bytes > PATH_BYTES_MAX {
            return;
        }
        let mut path = top.to_owned();
        let mut is_foreign = false;
        for part in relative.components().filter(|part| matches!(part, Component::Normal(_))) {
            let is_library = LIBRARY_FOLDERS.iter().any(|name| path.ends_with(name));
            path.push(part);
            if (!is_foreign || is_library) && self.entries.insert(path.clone()) {
                self.path_bytes += path.as_os_str().len();
            }
            let name = name_of(&path);
            is_foreign = is_foreign || name.starts_with('.') || names::is_of_tool(&format!("{name}/"));
            if !is_foreign && (is_folder || path != entry) {
                self.folders.insert(path.clone());
            }
        }
    }

    /// The entries that no try of this start had, and that its `result` or its sources name. They are sorted by the
    /// reason for their absence, and by whether only the result names them.
    pub(super) fn missed(
        &self,
        start: &Start,
        result: &Graded,
        read: Read<'_>,
    ) -> BTreeMap<(Unfit, bool), Vec<PathBuf>> {
        let tried = start.results().flat_map(|(one, _)| one.used.iter().chain(one.further_files.values()));
        let present = tried.chain([&start.file]).flat_map(|file| file.ancestors());
        let present: BTreeSet<String> = present.map(|path| name_of(path).to_lowercase()).collect();
        let missing = result.failure.missing_name();
        let mut missed: BTreeMap<_, Vec<PathBuf>> = BTreeMap::new();
        for path in self.entries.iter().chain(start.clues.unfit.keys()).collect::<BTreeSet<_>>() {
            let name = name_of(path).to_lowercase();
            let by_name = if names::is_case_file(&name) { Unfit::TestData } else { Unfit::Foreign };
            let why = start.clues.unfit.get(path).copied().unwrap_or(by_name);
            let is_in_message = missing.as_deref().is_some_and(|missing| {
                let is_listed = MANIFESTS.contains(&name.as_str()) && lists(&read(path).unwrap_or_default(), missing);
                name == missing || stem(&name) == missing || is_listed
            });
            let is_in_message = is_in_message || (result.failure.lacks_package() && name.ends_with(".jar"));
            let is_in_source = result.has_compiled() && is_named(&start.clues.strings, path, why);
            if (is_in_message || is_in_source) && !present.contains(&name) {
                missed.entry((why, !is_in_source)).or_default().push(path.clone());
            }
        }
        missed
    }
}

pub(super) fn name_of(file: &Path) -> String {
    composed(Path::new(file.file_name().unwrap_or_default()))
}

/// Whether a line or an item of a manifest begins with this library.
fn lists(manifest: &str, library: &str) -> bool {
    let text = manifest.to_lowercase().replace(['\u{feff}', '"', ' ', '\t'], "");
    text.split(['\n', ',', '{', '['])
        .any(|item| item.split([':', '=', '<', '>', '~', ']', '\r']).next() == Some(library))
}

/// Whether a program with these strings may read this file as data.
fn is_named(strings: &BTreeSet<String>, file: &Path, why: Unfit) -> bool {
    let name = name_of(file).to_lowercase();
    let extension = name.rsplit_once('.').map(|(_, extension)| extension);
    let is_output = why == Unfit::TestData && (name.starts_with("out") || matches!(extension, Some("out" | "ans")));
    if is_output || extension.is_none_or(|extension| language_of_extension(extension).is_some()) {
        return false;
    }
    let parent = name_of(file.parent().unwrap_or(file)).to_lowercase();
    let fits = |string: &String| {
        let beginning = string.split(['{', '%', '$']).next().unwrap_or_default();
        match name.strip_prefix(file_name(beginning)) {
            _ if file_name(string) == name => true,
            _ if why == Unfit::Foreign => false,
            // As in `listdir("maps")`. Such a word may be anything, so only a folder that was cut off counts.
            _ if *string == parent => why == Unfit::OverLimit,
            // As in `"maps/" + name`.
            Some(rest) if rest == name => file_name(folder(beginning).trim_end_matches('/')) == parent,
            // As in `"level" + number` and `"level_%s.txt"`.
            Some(rest) => rest.starts_with(char::is_numeric) || string.rsplit_once('.').unzip().1 == extension,
            None => false,
        }
    };
    strings.iter().any(fits)
}
