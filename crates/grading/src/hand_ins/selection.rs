//! Finds the hand-ins of a download by `--platform` or `--pattern`, and refuses what does not fit together.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::files::{self, Found, plain_files};
use super::pattern::{self, Pattern, PatternError};
use crate::download::Download;
use crate::download::file_types::Extensions;
use crate::download::outer_folders::holds_class;
use crate::download::platforms::{self, Layout, Platform};

/// A group's name may end with such a short number. Canvas's own ids are longer, except on a new server.
const GROUP_DIGITS_MAX: usize = 2;

#[derive(Debug, thiserror::Error)]
pub enum SelectionError {
    #[error(
        "this zip doesn't look like a download from Moodle, Canvas or Blackboard, which has paths such as {:?}, so \
         its students have no rows in a gradebook. Grade it without one",
        Platform::Moodle.example()
    )]
    NoPlatform,
    #[error(
        "--platform {} needs paths such as {:?} directly in {download}, which has none",
        platform.option(),
        platform.example()
    )]
    OtherPlatform { platform: Platform, download: PathBuf },
    #[error("this looks like a download from {}, and --pattern finds no anonymous ids. {}", .0.name, advice(.0))]
    NoAnonymousIds(&'static Layout),
    #[error("{0} has the hand-ins of several students. Grade it alone, or put all hand-ins directly into one folder")]
    ClassInHandIn(String),
    /// With the number of a question.
    #[error("this is the download of a Canvas quiz, for which no gradebook can be filled")]
    CanvasQuiz(String),
    #[error(
        "the student's number is unclear in the files that begin with {0:?}. If they are from a group, give it a name \
         in Canvas that does not end with `_` and a number, and download again"
    )]
    UnclearNumber(String),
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
            Some(pattern) => {
                pattern::find(download.folder(), pattern, is_language_given, extensions, enrolled, download.encoding)
            }
            None => files::find(download, is_language_given, extensions),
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
    format!("To give each student one row, use --platform {}, or --pattern '{pattern}'", platform.option())
}

/// The relative paths of the files that are not hidden.
pub fn paths_of(download: &Download) -> Vec<String> {
    plain_files(download.folder(), &mut Vec::new()).iter().map(|file| download.relative(file)).collect()
}

/// `None` for a teacher's own collection. A name such as `lab_1_2_ann.py` fits Canvas by chance, so most must fit.
pub fn platform_of(download: &Download) -> Option<Platform> {
    let paths = paths_of(download);
    let fitting = || paths.iter().filter(|path| Platform::Canvas.recognise(path).is_some()).count();
    platforms::likeliest(&paths).filter(|platform| *platform != Platform::Canvas || 2 * fitting() >= paths.len())
}

/// The names in a download tell whether it is anonymous.
pub fn layout_of(download: &Download, platform: Platform) -> Result<&'static Layout, SelectionError> {
    let paths = paths_of(download);
    if platform == Platform::Canvas {
        check_no_class_in_hand_in(download, &paths)?;
        check_canvas_numbers(&paths)?;
    }
    platforms::of_paths(&Vec::from_iter(paths.iter().filter_map(|path| platform.recognise(path))))
        .ok_or_else(|| SelectionError::OtherPlatform { platform, download: download.given.clone() })
}

/// A folder or zip such as `CS_101_2030_Homework` looks like the hand-in of a student with the number 101.
fn check_no_class_in_hand_in(download: &Download, paths: &[String]) -> Result<(), SelectionError> {
    let known = || paths.iter().filter_map(|path| Some((path, Platform::Canvas.recognise(path)?)));
    let has_one_student = BTreeSet::from_iter(known().map(|(_, known)| known.student)).len() == 1;
    // It takes long to open the zips of a whole class.
    let tops = known().filter_map(|(path, _)| match path.split_once('/') {
        Some((folder, _)) => Some(folder),
        None => has_one_student.then_some(path.as_str()),
    });
    match BTreeSet::from_iter(tops).into_iter().find(|top| holds_class(&download.folder().join(top))) {
        Some(top) => Err(SelectionError::ClassInHandIn(download.given.join(top).display().to_string())),
        None => Ok(()),
    }
}

/// The first number in a path of Canvas may be that of a question, or the end of a group's name.
fn check_canvas_numbers(paths: &[String]) -> Result<(), SelectionError> {
    let mut owners = BTreeMap::new();
    let mut numbers = BTreeMap::new();
    for text in paths {
        let Some(path) = Platform::Canvas.recognise(text) else { continue };
        let owner = path.owner();
        if owner.ends_with(&format!("_question_{}", path.student)) {
            return Err(SelectionError::CanvasQuiz(path.student.to_owned()));
        }
        // As in `red_1_…` and `blue_1_…`.
        let mut is_unclear = owners.insert(path.student, owner.clone()).is_some_and(|other| other != owner);
        let after_ids = path.file_name.and_then(|name| name.split_once('_'));
        if after_ids.is_some_and(|(part, _)| part.parse::<u64>().is_ok()) {
            // As in `lab_1_2_101_9001_a.py`.
            is_unclear |= text[path.prefix.len()..].find('_').is_some_and(|digits| digits <= GROUP_DIGITS_MAX);
            // As in `red_1_101_9001_a.py` and `red_2_102_9002_a.py`.
            let other = numbers.insert(owner.trim_end_matches(path.student).to_owned(), path.student);
            is_unclear |= path.student.len() <= GROUP_DIGITS_MAX && other.is_some_and(|other| other != path.student);
        }
        if is_unclear {
            return Err(SelectionError::UnclearNumber(owner));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_groups_number_is_no_student() {
        for (paths, is_clear) in [
            (["red_1_101_9001_a.py", "blue_1_102_9002_a.py"], false),
            (["red_98_101_9001_a.py", "red_99_102_9002_a.py"], false),
            (["team_2030_98_101_9001_a.py", "team_2030_99_102_9002_a.py"], false),
            (["leeann_100_100_20301_a.py", "leeann_101_101_20302_a.py"], true),
            (["leeann_7_9001_1_a.py", "leeann_LATE_7_9002_2_a.py"], true),
        ] {
            assert_eq!(check_canvas_numbers(&paths.map(str::to_owned)).is_ok(), is_clear, "{paths:?}");
        }
    }
}
