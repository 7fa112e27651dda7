//! A hand-in is judged even if we couldn't read all of it. Bytes that can't be decoded are usually in a comment, and an
//! inner archive or a notebook is usually a copy. If it then fails, they may be the reason, so its grade is withheld.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::doubts::{Doubt, list};
use super::graded::Graded;
use super::inventory::name_of;
use super::notebooks;
use super::search::language_of_part;
use super::tries::{Project, Start};
use crate::download::Download;
use crate::download::file_types::{Extensions, is_archive, may_hide_program};
use crate::download::zips::{self, Reader, is_bulk};

/// `best` is the project's result, which isn't accepted. `paths` are all files of the hand-in.
pub fn doubt(
    project: &Project,
    best: &Graded,
    paths: &[PathBuf],
    download: &Download,
    extensions: &Extensions,
) -> Option<Doubt> {
    if best.is_excluded || best.verdict.is_none() {
        return None;
    }
    let results = project.main_files().flat_map(Start::results).map(|(_, result)| result);
    let judged: BTreeSet<&PathBuf> = results.flat_map(|one| one.used.iter().chain([&one.program.file])).collect();
    let of_encoding = of_texts(&judged, download).or_else(|| of_names(paths, download));
    let is_about_unread_file = of_encoding.is_none();
    let text = of_encoding.or_else(|| of_unopened(best, &judged, paths, download, extensions))?;
    let (user, file) = (best.program.user.clone(), best.program.file.clone());
    Some(Doubt { user, file, text, withholds_grade: true, is_about_unread_file, ..Doubt::default() })
}

fn of_texts(judged: &BTreeSet<&PathBuf>, download: &Download) -> Option<String> {
    let mut reader = Reader::new(download.encoding);
    judged.iter().find_map(|file| Some(reader.decode(file).ok()?.invalid?.with_advice()))
}

fn of_names(paths: &[PathBuf], download: &Download) -> Option<String> {
    let paths = Vec::from_iter(paths.iter().map(|path| download.relative(path)));
    let name = paths.iter().flat_map(|path| path.split('/')).find(|name| name.contains(char::REPLACEMENT_CHARACTER))?;
    Some(format!("the file name {name:.30} isn't valid UTF-8; rename it, or name its zip's encoding with --encoding"))
}

/// An archive that was opened isn't among the paths, because its files are.
fn of_unopened(
    best: &Graded,
    judged: &BTreeSet<&PathBuf>,
    paths: &[PathBuf],
    download: &Download,
    extensions: &Extensions,
) -> Option<String> {
    let is_unopened = |path: &&PathBuf| may_hide_program(path) && !is_bulk(&download.relative(path));
    let mut unopened = Vec::from_iter(paths.iter().filter(is_unopened));
    if unopened.is_empty() || best.program.is_named_by_pattern {
        return None;
    }
    let mut reader = Reader::new(download.encoding);
    let texts = BTreeSet::from_iter(judged.iter().filter_map(|file| reader.read(file).ok()));
    let scripts = notebooks::Scripts::of(&texts);
    let may_be_needed = |file: &Path| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        extensions.language_of(file).is_some()
            || language_of_part(&name).is_some()
            || file.extension() == best.program.file.extension()
            || texts.iter().any(|text| text.contains(&*name))
    };
    let mut is_harmless = |file: &Path| match file {
        _ if is_archive(file) => false,
        _ if may_hide_program(file) => reader.read(file).is_ok_and(|text| scripts.cover(&text)),
        _ => !may_be_needed(file) || reader.read(file).is_ok_and(|text| texts.contains(&text)),
    };
    unopened.retain(|file| {
        if zips::is_zip(file) && zips::split(file).is_none() {
            !zips::members(file, download.encoding).is_ok_and(|members| members.iter().all(|one| is_harmless(one)))
        } else {
            !is_harmless(file)
        }
    });
    let name = format!("{:.60}", list(unopened.iter().map(|file| name_of(file))));
    let cause = match unopened.len() {
        0 => return None,
        1 => format!("{name} wasn't read, and may be the real hand-in"),
        _ => format!("{name} weren't read, and one of them may be the real hand-in"),
    };
    Some(format!("{cause}. If so, unpack it or export its code. If not, use --ignore-unread-files"))
}
