//! Finds the hand-ins of a download by `--platform` or `--pattern`, and refuses what does not fit together.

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
    #[error(transparent)]
    Pattern(#[from] PatternError),
}

/// The options that select the hand-ins.
#[derive(Clone, Copy)]
pub struct Selector<'a> {
    pub platform: Option<Platform>,
    pub pattern: Option<&'a Pattern>,
    pub is_language_given: bool,
    pub extensions: &'a Extensions,
}

pub struct Selection {
    pub found: Found,
    /// Only with `--platform`.
    pub layout: Option<&'static Layout>,
    /// For a platform's download that is read like a plain folder.
    pub hint: Option<String>,
}

impl Selector<'_> {
    pub fn select(self, download: &Download) -> Result<Selection, SelectionError> {
        let Selector { platform, pattern, is_language_given, extensions } = self;
        let layout = platform.map(|platform| layout_of(download, platform)).transpose()?;
        let of_platform = layout.map(|layout| Pattern::parse(layout.pattern)).transpose()?;
        let found = match pattern.or(of_platform.as_ref()) {
            Some(pattern) => pattern::find(download.folder(), pattern, is_language_given, extensions),
            None => files::find(download.folder(), is_language_given, extensions),
        };
        let hint = if pattern.is_some() || layout.is_none() { self.check_users(download, &found)? } else { None };
        Ok(Selection { found, layout, hint })
    }

    /// Users that `--platform` has not chosen may be wrong for a platform's download. Returns the hint.
    fn check_users(self, download: &Download, found: &Found) -> Result<Option<String>, SelectionError> {
        match platforms::of_download(found.files().filter_map(|file| download.relative(file))) {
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
fn layout_of(download: &Download, platform: Platform) -> Result<&'static Layout, SelectionError> {
    let files = plain_files(download.folder(), &mut Vec::new());
    let paths = files.iter().filter_map(|file| download.relative(file));
    platforms::of_download(paths.filter(|path| platform.recognise(path).is_some()))
        .ok_or_else(|| SelectionError::OtherPlatform { platform, download: download.given.clone() })
}

fn are_users_anonymous_ids(download: &Download, Found { hand_ins, .. }: &Found) -> bool {
    let has_id = |user: &str, file: &Path| {
        download.relative(file).and_then(platforms::recognise).is_none_or(|known| user.contains(known.student))
    };
    !hand_ins.is_empty() && hand_ins.iter().all(|(user, files)| files.iter().all(|file| has_id(user, file)))
}
