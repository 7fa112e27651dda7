//! Finds each user's files in a folder: `ann.py`, or those in `ann/` or `ann.zip`.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use judge_relay_judging::encoding::Encoding;

use super::skip::Skip;
use crate::download::file_types::Extensions;
use crate::download::paths::{is_hidden, is_windows_litter};
use crate::download::{Download, zips};

/// A file that may be the start of a submission.
#[derive(Clone, Default)]
pub struct Program {
    pub user: String,
    /// The display name of the user.
    pub name: Option<String>,
    pub file: PathBuf,
    /// The subfolder that has only this user's files, relative to the folder of all users.
    pub own_folder: Option<PathBuf>,
    /// Whether the teacher's pattern or a platform's has selected it.
    pub is_by_pattern: bool,
    /// Whether the teacher's pattern asks for this very name, and not for any program.
    pub is_named_by_pattern: bool,
}

#[derive(Default)]
pub struct Found {
    pub programs: Vec<Program>,
    pub skipped: Vec<(PathBuf, Skip)>,
    /// Each user's files, also the skipped ones. A user who may be two students is left out.
    pub hand_ins: BTreeMap<String, Vec<PathBuf>>,
    /// The user of each file in the folder that has one. A zip stands for its members.
    pub owners: BTreeMap<PathBuf, String>,
}

impl Found {
    /// Every file that was seen.
    pub fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.programs.iter().map(|program| &program.file).chain(self.skipped.iter().map(|(file, _)| file))
    }
}

/// If the language is given and no file has a known extension, every file of a user without a zip is a program.
pub fn find(download: &Download, is_language_given: bool, extensions: &Extensions) -> Found {
    let folder = download.folder();
    let is_program = |file: &PathBuf| extensions.language_of(file).is_some();
    let mut found = Found::default();
    let files = plain_files(folder, &mut found.skipped);
    let takes_all = is_language_given && !files.iter().any(is_program);
    let mut by_user: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
    for file in files {
        match user_of(folder, &file) {
            Some(user) => by_user.entry(user).or_default().push(file),
            None => found.skipped.push((file, Skip::NameIsNotUnicode)),
        }
    }
    if !download.may_have_own_files() {
        add_empty_hand_ins(&mut found, folder, &by_user);
    }
    for (user, mut files) in by_user {
        found.owners.extend(files.iter().map(|file| (file.clone(), user.clone())));
        let takes_all = takes_all && !files.iter().any(|file| zips::is_zip(file));
        let is_program = |file: &PathBuf| takes_all || is_program(file);
        // A loose file may be the teacher's own.
        let may_be_own = |file: &Path| is_windows_litter(file) || (!is_language_given && download.may_have_own_files());
        let is_loose = |file: &Path| may_be_own(file) && zips::on_disk(file).parent() == Some(folder);
        if !files.iter().any(is_program) {
            for zip in files.extract_if(.., |file| zips::is_zip(file)).collect::<Vec<_>>() {
                match members_with_program(&zip, extensions, download.encoding) {
                    Ok(members) => files.extend(members),
                    Err(why) if is_loose(&zip) => found.skipped.push((zip, Skip::LooseZip(Box::new(why)))),
                    Err(why) => found.skipped.push((zip, why)),
                }
            }
        }
        found.hand_ins.insert(user.clone(), files.clone());
        let (programs, others): (Vec<_>, Vec<_>) = files.into_iter().partition(is_program);
        for file in others {
            let why = if programs.is_empty() && !is_loose(&file) {
                Skip::without_program(&file)
            } else if is_windows_litter(&file) {
                Skip::Hidden
            } else if zips::is_zip(&file) || zips::split(&file).is_some() {
                Skip::BesideProgram
            } else {
                Skip::NoProgram
            };
            found.skipped.push((file, why));
        }
        for file in programs {
            let own_folder = (zips::on_disk(&file).parent() != Some(folder)).then(|| PathBuf::from(&user));
            found.programs.push(Program { user: user.clone(), file, own_folder, ..Program::default() });
        }
    }
    found
}

/// A student's folder without any visible file is a hand-in too, so that the teacher learns of it.
fn add_empty_hand_ins(found: &mut Found, folder: &Path, by_user: &BTreeMap<String, Vec<PathBuf>>) {
    let mut empty = BTreeMap::new();
    found.skipped.retain(|(path, why)| {
        let top = path.strip_prefix(folder).ok().and_then(|path| path.iter().next()).filter(|top| !is_hidden(top));
        let user = top.and_then(OsStr::to_str).filter(|user| !by_user.contains_key(*user));
        let Some(user) = user.filter(|_| matches!(why, Skip::EmptyFolder | Skip::Hidden)) else { return true };
        empty.insert(folder.join(user), user.to_owned());
        matches!(why, Skip::Hidden)
    });
    found.skipped.extend(empty.keys().map(|path| (path.clone(), Skip::WholeHandIn(Box::new(Skip::EmptyFolder)))));
    found.hand_ins.extend(empty.values().map(|user| (user.clone(), Vec::new())));
    found.owners.extend(empty);
}

/// The files of a zip, if one of them is a program.
pub fn members_with_program(
    zip: &Path,
    extensions: &Extensions,
    encoding: Option<Encoding>,
) -> Result<Vec<PathBuf>, Skip> {
    let members = zips::members(zip, encoding).map_err(|error| Skip::BadZip(error.to_string()))?;
    let has_program = members.iter().any(|member| extensions.language_of(member).is_some());
    if has_program { Ok(members) } else { Err(Skip::ZipWithoutProgram) }
}

fn user_of(folder: &Path, file: &Path) -> Option<String> {
    let mut parts = file.strip_prefix(folder).ok()?.iter();
    let first = parts.next()?;
    let name = first.to_str()?;
    Some(if parts.next().is_some() { name } else { zips::without_extension(name) }.to_owned())
}

/// Links are not followed, because one could lead to another user's program.
pub fn plain_files(folder: &Path, skipped: &mut Vec<(PathBuf, Skip)>) -> Vec<PathBuf> {
    let entries = match fs::read_dir(folder).and_then(Iterator::collect::<io::Result<Vec<_>>>) {
        Ok(entries) if !entries.is_empty() => entries,
        other => {
            skipped.push((folder.to_owned(), other.map_or_else(Skip::Unreadable, |_| Skip::EmptyFolder)));
            return Vec::new();
        }
    };
    let mut files = Vec::new();
    for entry in entries {
        match entry.file_type() {
            _ if is_hidden(&entry.file_name()) => skipped.push((entry.path(), Skip::Hidden)),
            Ok(kind) if kind.is_dir() => files.extend(plain_files(&entry.path(), skipped)),
            Ok(kind) if kind.is_file() => files.push(entry.path()),
            Ok(_) => skipped.push((entry.path(), Skip::NoPlainFile)),
            Err(error) => skipped.push((entry.path(), Skip::Unreadable(error))),
        }
    }
    files.sort();
    files
}
