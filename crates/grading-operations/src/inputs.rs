//! Reads the hand-ins and the gradebook that the options name. Any error comes before the first submission.

use std::fmt::Display;
use std::path::Path;

use judge_relay_grading::download::plain_zip::Folder;
use judge_relay_grading::download::platforms::{Layout, MOODLE, Platform};
use judge_relay_grading::download::{Download, DownloadError};
use judge_relay_grading::gradebook::Gradebook;
use judge_relay_grading::hand_ins::files::{Found, plain_files};
use judge_relay_grading::hand_ins::namesakes::have_real_names;
use judge_relay_grading::hand_ins::selection::{Selection, SelectionError, Selector, layout_of, paths_of, platform_of};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_judging::problem::scoring::{self, Points};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session};
use judge_relay_package::Input;
use judge_relay_store::problems::Version;

use super::gradebook;
use super::large_zips::LargeZips;
use super::limits::Excess;
use super::options::{Options, Origin, Progress};
use super::run::Run;
use super::store::submissions::counted_submissions;

pub(super) struct Inputs {
    pub download: Download,
    /// Only for a platform's download.
    pub layout: Option<&'static Layout>,
    pub found: Found,
    pub gradebook: Option<Gradebook>,
}

impl Inputs {
    pub async fn read(run: &Run<'_>, hand_ins: Input) -> Outcome<Inputs> {
        let Options { template, pattern, limits, .. } = run.options;
        let is_uploaded = matches!(hand_ins, Input::Uploaded(_));
        let open = || Download::open(hand_ins, limits.unpacked_bytes, run.options.encoding);
        let mut download = run.time.spend(open).await?.map_err(|error| bad_download(&error, is_uploaded))?;
        if run.options.origin != Origin::Teacher {
            download.enter_outer_folders();
        }
        let layout = read_layout(run, &download, is_uploaded).await?;
        if run.options.origin == Origin::AnyPlatform && layout.is_none() && pattern.is_none() {
            enter_class(run, &mut download)?;
        }
        let gradebook = gradebook::read(run, layout).await?;
        let mut large_zips = LargeZips::default();
        if is_uploaded {
            check_earlier_submissions(run).await?;
            large_zips = LargeZips::empty(&download, limits, &run.time).await?;
        }
        let selector = Selector {
            layout,
            pattern: pattern.as_ref(),
            is_language_given: template.language.is_some(),
            extensions: &run.extensions,
            enrolled: &gradebook.as_ref().map(Gradebook::names).unwrap_or_default(),
        };
        let Selection { mut found, hint } = run.time.spend(|| selector.select(&download)).await?.map_err(refusal)?;
        large_zips.explain(&mut found, limits);
        if found.hand_ins.len() > limits.hand_ins {
            return Err(Excess::HandIns(limits.hand_ins).into());
        }
        if let Some(hint) = hint {
            run.report(Progress::Hint(hint));
        }
        Ok(Inputs { download, layout, found, gradebook })
    }
}

/// Continues within the folder of a plain zip that has the students.
fn enter_class(run: &Run<'_>, download: &mut Download) -> Outcome<()> {
    download.return_to_top();
    let mut skipped = Vec::new();
    let files = plain_files(download.folder(), &mut skipped);
    let is_source = |file: &Path| run.extensions.language_of(file).is_some();
    let takes_all = run.options.template.language.is_some() && !files.iter().any(|file| is_source(file));
    let mut top = Folder::default();
    for file in &files {
        top.add_file(file.strip_prefix(download.folder()).unwrap_or(file), takes_all || is_source(file));
    }
    for (path, why) in &skipped {
        let folder = if matches!(why, Skip::EmptyFolder) { path } else { path.parent().unwrap_or(path) };
        top.add_folder(folder.strip_prefix(download.folder()).unwrap_or(folder));
    }
    let class = top
        .class(run.options.answers.outer_folder)
        .map_err(|question| vec![InvalidField::new("$.outer_folder", question.to_string())])?;
    if let Some(note) = top.note_about_rest(&class) {
        run.report(Progress::Note(note));
    }
    download.enter(&class);
    Ok(())
}

async fn read_layout(run: &Run<'_>, download: &Download, is_uploaded: bool) -> Outcome<Option<&'static Layout>> {
    let platform = match run.options.origin {
        Origin::Teacher => return Ok(None),
        Origin::Platform(platform) => platform,
        Origin::AnyPlatform => match platform_of(download) {
            Some(platform) => platform,
            None if run.options.gradebook.is_some() => return Err(refusal(SelectionError::NoPlatform)),
            None => return Ok(None),
        },
    };
    let layout = layout_of(download, platform).map_err(|error| bad_layout(&error, is_uploaded))?;
    if platform == Platform::Moodle
        && layout.is_anonymous
        && let Some(worksheet) = gradebook::read(run, Some(&MOODLE)).await?
        && have_real_names(&paths_of(download), &worksheet.names())
    {
        return Ok(Some(&MOODLE));
    }
    Ok(Some(layout))
}

async fn check_earlier_submissions(run: &Run<'_>) -> Outcome<()> {
    let Session { pool, tenant, .. } = run.session;
    let submissions = run.options.limits.earlier_submissions;
    let users = run.options.limits.earlier_users;
    let read = async || counted_submissions(pool, tenant, &run.filter, submissions.saturating_add(1)).await;
    let earlier = again(read).await?;
    if earlier.len() > submissions || earlier.chunk_by(|one, other| one.user_id == other.user_id).count() > users {
        return Err(Excess::Earlier { submissions, users }.into());
    }
    Ok(())
}

/// `None` for a pass-fail problem.
pub(super) fn points_of(version: &Version) -> Option<Points> {
    let groups = &version.definition.groups;
    (!groups.is_empty()).then(|| scoring::max_score(groups))
}

/// Whoever has uploaded the files may have no shell, and gets no advice for the command line.
fn bad_download(error: &DownloadError, is_uploaded: bool) -> OperationError {
    match error {
        DownloadError::BadZip { .. } if !is_uploaded => refusal(format!("{error}, or unpack it and grade the folder")),
        _ => refusal(error),
    }
}

fn bad_layout(error: &SelectionError, is_uploaded: bool) -> OperationError {
    match error {
        SelectionError::CanvasQuiz(_) if is_uploaded => {
            refusal(format!("{error}. Collect the programs in an assignment instead"))
        }
        SelectionError::CanvasQuiz(question) => refusal(format!(
            "{error}. To grade its question {question}, replace --platform by \
             --pattern '(?<name>[^/]*?)(?<user>\\d+)_question_{question}_\\d+_.+'"
        )),
        _ => refusal(error),
    }
}

pub(super) fn refusal(error: impl Display) -> OperationError {
    OperationError::NotNow(error.to_string())
}
