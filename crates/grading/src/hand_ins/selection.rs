//! Finds the hand-ins of a download by `--platform` or `--pattern`, and refuses what does not fit together.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::files::{self, Found, plain_files};
use super::pattern::{self, Pattern, PatternError};
use crate::download::Download;
use crate::download::file_types::Extensions;
use crate::download::platforms::{self, Layout, Platform};

#[derive(Debug, thiserror::Error)]
pub enum SelectionError {
    #[error(
        "--platform {} needs paths such as {:?} directly in {download}, which has none",
        platform.option(),
        platform.example()
    )]
    OtherPlatform { platform: Platform, download: PathBuf },
    #[error("this looks like a download from {}, and --pattern finds no anonymous ids. {}", .0.name, advice(.0))]
    NoAnonymousIds(&'static Layout),
    #[error(
        "this is the download of a Canvas quiz, for which no gradebook can be filled. To grade its question {0}, \
         replace --platform by --pattern '(?<name>[^/]*?)(?<user>\\d+)_question_{0}_\\d+_.+'"
    )]
    CanvasQuiz(String),
    #[error(
        "the files that begin with {0:?} and {1:?} would count for one student. If these are groups, give them names \
         in Canvas that do not end with `_` and a number, and download again"
    )]
    SharedNumber(String, String),
    #[error(transparent)]
    Pattern(#[from] PatternError),
}

/// The options that select the hand-ins.
#[derive(Clone, Copy)]
pub struct Selector<'a> {
    /// Only with `--platform`.
    pub layout: Option<&'static Layout>,
    pub pattern: Option<&'a Pattern>,
    pub is_language_given: bool,
    pub extensions: &'a Extensions,
    /// The names in the gradebook by their numbers.
    pub enrolled: &'a BTreeMap<u64, &'a str>,
}

pub struct Selection {
    pub found: Found,
    /// For a platform's download that is read like a plain folder.
    pub hint: Option<String>,
}

impl Selector<'_> {
    pub fn select(self, download: &Download) -> Result<Selection, SelectionError> {
        let Selector { layout, pattern, is_language_given, extensions, enrolled } = self;
        let of_platform = layout.map(|layout| Pattern::parse(layout.pattern)).transpose()?;
        let found = match pattern.or(of_platform.as_ref()) {
            Some(pattern) => pattern::find(download.folder(), pattern, is_language_given, extensions, enrolled),
            None => files::find(download.folder(), is_language_given, extensions),
        };
        let hint = if pattern.is_some() || layout.is_none() { self.check_users(download, &found)? } else { None };
        Ok(Selection { found, hint })
    }

    /// Users that `--platform` has not chosen may be wrong for a platform's download. Returns the hint.
    fn check_users(self, download: &Download, found: &Found) -> Result<Option<String>, SelectionError> {
        let paths: Vec<String> = found.files().map(|file| download.relative(file)).collect();
        match platforms::of_download(paths.iter().map(String::as_str)) {
            Some(layout) if self.pattern.is_none() => Ok(Some(format!(
                "this looks like a download from {}, whose names differ in each assignment.\n{}",
                layout.name,
                advice(layout)
            ))),
            Some(layout) if layout.is_anonymous && !are_users_anonymous_ids(download, found) => {
                Err(SelectionError::NoAnonymousIds(layout))
            }
            _ => Ok(None),
        }
    }
}

fn advice(Layout { platform, pattern, .. }: &Layout) -> String {
    format!("To give each student one row, pass --platform {}, or --pattern '{pattern}'", platform.option())
}

/// The names in a download tell whether it is anonymous.
pub fn layout_of(download: &Download, platform: Platform) -> Result<&'static Layout, SelectionError> {
    let files = plain_files(download.folder(), &mut Vec::new());
    let paths: Vec<String> = files.iter().map(|file| download.relative(file)).collect();
    if platform == Platform::Canvas {
        check_canvas_numbers(&paths)?;
    }
    platforms::of_download(paths.iter().map(String::as_str).filter(|path| platform.recognise(path).is_some()))
        .ok_or_else(|| SelectionError::OtherPlatform { platform, download: download.given.clone() })
}

/// The first number in a path of Canvas may be that of a question, or the end of a group's name.
fn check_canvas_numbers(paths: &[String]) -> Result<(), SelectionError> {
    let mut owners = BTreeMap::new();
    for path in paths.iter().filter_map(|path| Platform::Canvas.recognise(path)) {
        let owner = path.owner();
        if owner.ends_with(&format!("_question_{}", path.student)) {
            return Err(SelectionError::CanvasQuiz(path.student.to_owned()));
        }
        if let Some(other) = owners.insert(path.student, owner.clone()).filter(|other| *other != owner) {
            return Err(SelectionError::SharedNumber(other, owner));
        }
    }
    Ok(())
}

fn are_users_anonymous_ids(download: &Download, Found { hand_ins, .. }: &Found) -> bool {
    let has_id = |user: &str, file: &Path| {
        platforms::recognise(&download.relative(file)).is_none_or(|known| user.contains(known.student))
    };
    !hand_ins.is_empty() && hand_ins.iter().all(|(user, files)| files.iter().all(|file| has_id(user, file)))
}
