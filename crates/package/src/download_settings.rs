//! Keeps settings from getting lost when uploads of a download alternate with uploads of the author's own files.
//!
//! A download states every setting itself, so it doesn't use the kept options. It passes them on to the next upload
//! instead, along with a record of the settings that it has changed. The author's files can't know about those.

use std::collections::BTreeSet;

use judge_relay_judging::problem::difference::{self, Change, Kind, Side, Subject};
use judge_relay_judging::problem::graders::{Child, Folder};
use judge_relay_judging::problem::{AfterInteractor, Definition, Judging, JuryProgram, UploadOptions};

use crate::judging::clear_whole_words;
use crate::kept_options::{self, option_text};
use crate::{Destination, Error, Package, refuse, some_of};

/// The entry of [`Details::stated`](judge_relay_judging::problem::Details::stated) that lists those settings.
const RECORD: &str = "download";
/// The record of a download that had no options to pass on, so that only it knows the settings.
const ALL: &str = "all";

/// For a download: records the options and what the author's files state, as the current version has them.
pub fn pass_on(package: &mut Package, given: &UploadOptions, destination: &Destination) {
    let Some(((_, current), kept)) = destination.current.as_ref().zip(destination.kept.as_ref()) else {
        package.details.stated = [(RECORD.to_owned(), ALL.to_owned())].into();
        return;
    };
    let changes = unchosen_changes(package, given, &UploadOptions::default(), destination);
    let mut replaced = kept.given();
    let affected = Vec::from_iter(changes.iter().filter_map(|(change, _)| options_of(change.subject)));
    replaced.retain(|name, _| affected.iter().any(|options| options.contains(&name.as_str())));
    if !replaced.is_empty() {
        let options = Vec::from_iter(replaced.iter().map(|(name, value)| option_text(name, value))).join(", ");
        package.warnings.push(format!("the download's settings replace what these options had set: {options}"));
    }
    let mut subjects = BTreeSet::from_iter(current.stated.get(RECORD).into_iter().flat_map(|list| list.split(' ')));
    subjects.extend(changes.iter().map(|(change, _)| change.subject.as_str()));
    package.details.options = Some(kept_options::merged(given, kept).given());
    package.details.stated.clone_from(&current.stated);
    if !subjects.is_empty() {
        package.details.stated.insert(RECORD.to_owned(), Vec::from_iter(subjects).join(" "));
    }
}

/// For any other upload: rejects it if it would undo a setting of a download without being told to.
pub fn check(package: &Package, given: &UploadOptions, destination: &Destination) -> Result<(), Error> {
    let record = destination.current.as_ref().and_then(|(_, current)| current.stated.get(RECORD));
    let Some((record, kept)) = record.zip(destination.kept.as_ref()) else { return Ok(()) };
    let mut changes = unchosen_changes(package, given, kept, destination);
    changes.retain(|(change, _)| record.split(' ').any(|name| name == ALL || name == change.subject.as_str()));
    let texts = Vec::from_iter(changes.iter().map(|(change, options)| match options.as_slice() {
        [] => change.to_string(),
        _ => format!("{change} ({})", options.join(", ")),
    }));
    if !texts.is_empty() {
        refuse!(
            "this upload would undo settings that came from a downloaded version: {}. Give the options in parentheses, \
             or make your files agree, or give keep_options=false with all the options that you need",
            some_of(texts.iter().map(String::as_str))
        );
    }
    Ok(())
}

/// The settings that the upload changes, unless only given options decide them. Each comes with the options to give.
fn unchosen_changes(
    package: &Package,
    given: &UploadOptions,
    kept: &UploadOptions,
    destination: &Destination,
) -> Vec<(Change, Vec<&'static str>)> {
    let Some((definition, details)) = &destination.current else { return Vec::new() };
    let before = comparable(definition, &package.definition);
    let after = comparable(&package.definition, definition);
    let old = Side { definition: &before, details, files: None };
    let new = Side { definition: &after, details: &package.details, files: None };
    let given = given.given();
    let kept = kept.given();
    let unchosen = |change: Change| {
        let options = match change.subject {
            Subject::Comparison | Subject::Checker | Subject::Interactor => judging_options(&change, &before, &after),
            other => options_of(other)?.to_vec(),
        };
        let is_chosen = options.iter().any(|name| given.contains_key(*name))
            && options.iter().all(|name| !kept.contains_key(*name));
        (!is_chosen).then_some((change, options))
    };
    difference::between(old, new).into_iter().filter_map(unchosen).collect()
}

/// Leaves out what differs although nobody has changed a setting: `whole_words`, and cases that only one version has.
fn comparable(definition: &Definition, other: &Definition) -> Definition {
    let others: BTreeSet<&String> = other.cases.iter().collect();
    let is_shared = |index: usize| definition.cases.get(index).is_some_and(|case| others.contains(case));
    let mut shared = definition.clone();
    clear_whole_words(&mut shared);
    shared.case_arguments.retain(|index, _| is_shared(*index));
    for group in &mut shared.groups {
        group.cases.retain(|index| is_shared(*index));
    }
    if let Some(folders) = &mut shared.folders {
        retain_cases(&mut folders.data, &is_shared);
    }
    shared
}

fn retain_cases(folder: &mut Folder, is_kept: &impl Fn(usize) -> bool) {
    folder.children.retain_mut(|child| match child {
        Child::Case(index) => is_kept(*index),
        Child::Folder(inner) => {
            retain_cases(inner, is_kept);
            !inner.children.is_empty()
        }
    });
}

/// Only the options that choose this change of the comparison, checker or interactor. Not all can be given together.
fn judging_options(change: &Change, old: &Definition, new: &Definition) -> Vec<&'static str> {
    let subject = change.subject;
    if let Some((before, after)) = jury_of(old, subject).zip(jury_of(new, subject)) {
        let parts = [
            (before.program != after.program).then_some(subject.as_str()),
            (before.convention != after.convention).then_some("convention"),
            (before.arguments != after.arguments).then_some("arguments"),
        ];
        return parts.into_iter().flatten().collect();
    }
    match (change.kind, &old.judging, &new.judging) {
        (_, Judging::IcpcComparison { .. }, Judging::IcpcComparison { .. }) => vec!["arguments"],
        (Kind::Added | Kind::Changed, ..) => vec![subject.as_str()],
        // Whatever takes its place has to be chosen.
        (Kind::Removed, _, Judging::Checker(_)) => vec!["checker"],
        (Kind::Removed, _, Judging::Interactor(_)) => vec!["interactor"],
        (Kind::Removed, _, Judging::Manager { .. }) => Vec::new(),
        (Kind::Removed, ..) => vec!["comparison"],
    }
}

fn jury_of(definition: &Definition, subject: Subject) -> Option<&JuryProgram> {
    match (subject, &definition.judging, &definition.after_interactor) {
        (Subject::Checker, Judging::Checker(jury), _)
        | (Subject::Checker, _, Some(AfterInteractor::Checker(jury)))
        | (Subject::Interactor, Judging::Interactor(jury), _) => Some(jury),
        _ => None,
    }
}

/// The options that affect a setting. `None` for the content of files, which any upload replaces.
fn options_of(subject: Subject) -> Option<&'static [&'static str]> {
    use Subject as S;
    Some(match subject {
        S::Name => &["name"],
        S::TimeLimit => &["time_limit_ms"],
        S::TimeFactor => &["time_factors"],
        S::MemoryLimit => &["memory_limit_mib"],
        S::OutputLimit => &["output_limit_mib"],
        S::Policy => &["policy"],
        S::Comparison | S::Checker | S::Interactor => {
            &["comparison", "checker", "interactor", "convention", "arguments"]
        }
        S::CaseArguments => &["arguments"],
        S::InteractorFile => &["ignore_interactor_file"],
        S::Languages => &["languages"],
        S::SubmissionName => &["submission_name"],
        S::IncludeInRuns => &["include_in_runs"],
        S::CheckerPoints => &["checker_points"],
        S::ScoreMode => &["score_mode"],
        S::Open => &["open"],
        S::Sample => &["samples"],
        S::GroupPoints | S::GroupRule | S::GroupCases | S::GroupRequires | S::Grader => &["points"],
        S::Manager | S::Passes | S::InputFile | S::OutputFile | S::OnlineJudge | S::Eval | S::FullFeedback => &[],
        S::TestData | S::Case | S::CaseOrder | S::Input | S::Answer | S::IncludedFile | S::Driver => return None,
        S::Solution | S::SkippedSolution | S::TimeLimitGuessed | S::TimeRule | S::IcpcFormat | S::GroupOrder => {
            return None;
        }
    })
}
