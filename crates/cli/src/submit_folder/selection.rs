//! Finds the hand-ins of a download by `--platform` or `--pattern`, and refuses what does not fit together.

use std::path::Path;

use judge_relay_operations::delivery::languages::Extensions;

use super::download::Download;
use super::files::{self, Found, plain_files};
use super::gradebook::{ColumnChoice, Gradebook};
use super::pattern::{self, Pattern};
use super::platforms::{self, Layout, Platform};
use crate::submit::Arguments;

/// All that is read before the first submission.
pub(super) struct Selection {
    pub found: Found,
    pub gradebook: Option<Gradebook>,
}

impl Selection {
    /// The error refuses the whole download.
    pub fn of(download: &Download, arguments: &Arguments, extensions: &Extensions) -> Result<Selection, String> {
        let layout = arguments.platform.map(|platform| layout_of(download, platform)).transpose()?;
        let of_platform = layout.map(|layout| Pattern::parse(layout.pattern)).transpose()?;
        let is_language_given = arguments.language.is_some();
        let found = match arguments.pattern.as_ref().or(of_platform.as_ref()) {
            Some(pattern) => pattern::find(download.folder(), pattern, is_language_given, extensions),
            None => files::find(download.folder(), is_language_given, extensions),
        };
        if arguments.pattern.is_some() || layout.is_none() {
            check_users(download, arguments, &found)?;
        }
        let Some((file, layout)) = arguments.gradebook.as_ref().zip(layout) else {
            return Ok(Selection { found, gradebook: None });
        };
        let problem = arguments.problem.as_deref().unwrap_or_default();
        let gradebook = Gradebook::read(file, layout, ColumnChoice { name: arguments.column.as_deref(), problem })?;
        let paths = found.files().filter_map(|file| layout.platform.recognise(download.relative(file)?));
        let paths: Vec<_> = paths.collect();
        if let Some(group) = gradebook.find_group(&paths) {
            return Err(format!(
                "{group:?} is a group in {}, and a group's hand-in has no participant number. Leave out --gradebook \
                 and --grades, and enter the grades in Moodle. Do not upload the files of --feedback: Moodle may give \
                 them to other students",
                file.display()
            ));
        }
        if !paths.iter().filter_map(|path| path.number()).any(|number| gradebook.has_row(number)) {
            return Err(format!(
                "no hand-in of {} has its number in a row of {}. Both must be from one assignment, without groups",
                download.given.display(),
                file.display()
            ));
        }
        Ok(Selection { found, gradebook: Some(gradebook) })
    }
}

/// The names in a download tell whether it is anonymous.
fn layout_of(download: &Download, platform: Platform) -> Result<&'static Layout, String> {
    let files = plain_files(download.folder(), &mut Vec::new());
    let paths = files.iter().filter_map(|file| download.relative(file));
    platforms::of_download(paths.filter(|path| platform.recognise(path).is_some())).ok_or_else(|| {
        format!(
            "--platform {} needs paths such as {:?} directly in {}, which has none",
            platform.option(),
            platform.example(),
            download.given.display()
        )
    })
}

/// For users that `--platform` has not chosen: they may be wrong for a platform's download.
fn check_users(download: &Download, arguments: &Arguments, found: &Found) -> Result<(), String> {
    let paths = found.files().filter_map(|file| download.relative(file));
    let Some(Layout { platform, name, pattern, is_anonymous, .. }) = platforms::of_download(paths) else {
        return Ok(());
    };
    let option = platform.option();
    let advice = format!("To give each student one row, pass --platform {option}, or --pattern '{pattern}'");
    if arguments.pattern.is_none() {
        err!("hint: this looks like a download from {name}, whose names differ in each assignment.\n{advice}");
    } else if *is_anonymous && !are_users_anonymous_ids(download, found) {
        return Err(format!("this looks like a download from {name}, and --pattern finds no anonymous ids. {advice}"));
    }
    Ok(())
}

fn are_users_anonymous_ids(download: &Download, Found { hand_ins, .. }: &Found) -> bool {
    let has_id = |user: &str, file: &Path| {
        download.relative(file).and_then(platforms::recognise).is_none_or(|known| user.contains(known.student))
    };
    !hand_ins.is_empty() && hand_ins.iter().all(|(user, files)| files.iter().all(|file| has_id(user, file)))
}
