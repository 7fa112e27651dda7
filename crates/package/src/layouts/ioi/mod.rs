//! Tasks of the IOI and the APIO. They come in two layouts, both with a `problem.json` and a `tests/` folder: the one
//! in which the [`authors`] work, and the [`published`] one that `tps export` makes from it.

mod authors;
mod published;

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::problem::scoring::{GroupRule, Points, ScoreMode};
use judge_relay_judging::problem::{Convention, Label};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::cms;
use crate::draft::{Case, Draft, Stated};
use crate::groups::{self, StatedGroup, Worth};
use crate::judging::{Jury, Way};
use crate::programs;
use crate::tree::{Tree, split_folder, stem_of};
use crate::{Context, Error, refuse, some_of, unsupported};

pub const SETTINGS: &str = "problem.json";
const JSON_BYTES_MAX: usize = 1 << 20;
const WITHOUT_SUBTASKS: Points = Points { millionths: 100_000_000 };
/// A first word of this length that all cases share is no number, but the secret by which a driver proves itself.
const SECRET_BYTES_MIN: usize = 16;

/// The settings that both layouts share.
#[derive(Deserialize)]
struct Settings {
    /// Only a published task has this.
    task_type: Option<String>,
    /// In seconds.
    time_limit: Option<f64>,
    score_mode: Option<String>,
}

/// What the reader of either layout finds. The draft has no cases yet.
struct Task {
    draft: Draft,
    subtasks: Vec<Subtask>,
    /// Whether contestants could submit output files in place of a program.
    takes_outputs: bool,
}

struct Subtask {
    name: String,
    score: Points,
    cases: Vec<String>,
}

/// Whether a file has the settings of a task in either layout.
pub fn is_marker(tree: &Tree, name: &str, path: &str) -> bool {
    name == SETTINGS && (tree.head(path).contains("\"task_type\"") || authors::is_in(tree, split_folder(path).0))
}

pub fn read(tree: &Tree, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    let options = context.options;
    tree.check_links(|path| {
        ["checker", "grader", "graders", "subtasks", "tests"].contains(&path.split('/').next().unwrap_or(path))
    })?;
    let settings: Settings = json(tree, SETTINGS)?;
    let Task { mut draft, subtasks, takes_outputs } = match &settings.task_type {
        Some(task_type) => published::read(tree, task_type, options, warnings)?,
        None => authors::read(tree, options, warnings)?,
    };
    add_cases(tree, &subtasks, &mut draft, warnings)?;
    if takes_outputs {
        warnings.push("the task also takes output files, but only programs can be submitted for it".to_owned());
        if matches!(draft.way, Way::Checker(_)) {
            draft.case_arguments = (0..draft.cases.len()).map(|case| (case, vec!["batch".to_owned()])).collect();
        }
    }
    if options.samples.is_none() && !draft.included.is_empty() && has_secret_word(tree, &draft.cases) {
        draft.cases.iter_mut().for_each(|case| case.is_sample = false);
        warnings.push(
            "no case is a sample, because all inputs or answers begin with the same word, which looks like a secret of \
             the driver; the option samples shows cases anyway"
                .to_owned(),
        );
    }
    // This has been the IOI's rule since 2017, so tasks rarely state it.
    let score_mode =
        cms::score_mode(SETTINGS, settings.score_mode.as_deref(), context.given)?.or(Some(ScoreMode::MaxSubtask));
    let time = settings.time_limit.map(|seconds| stated("time_limit", seconds));
    Ok(Draft { time, score_mode, defines_eval: true, ..draft })
}

fn stated(key: &str, number: f64) -> Stated {
    Stated::number(format!("{SETTINGS}: {key}"), Some(number))
}

fn json<T: DeserializeOwned>(tree: &Tree, path: &str) -> Result<T, Error> {
    serde_json::from_str(&tree.text(path, JSON_BYTES_MAX)?)
        .or_else(|error| refuse!("{path} cannot be read: {:.300}", error.to_string()))
}

/// The source of a program that has this stem, or else its compiled copy, which is then refused by its name.
fn program(tree: &Tree, folder: &str, stem: &str) -> Option<Jury> {
    let paths = || tree.below(folder).filter(|path| split_folder(path).0 == folder && stem_of(path) == stem);
    let path = paths().find(|path| programs::language_of(path).is_some()).or_else(|| paths().next())?;
    Some(Jury::at(path.to_owned(), Convention::Cms))
}

fn checker(tree: &Tree) -> Option<Jury> {
    program(tree, "checker/", "checker")
}

fn required_checker(tree: &Tree) -> Result<Way, Error> {
    match checker(tree) {
        Some(checker) => Ok(Way::Checker(checker)),
        None => refuse!("{SETTINGS} asks for a checker; add its source as checker/checker.cpp"),
    }
}

/// The manager in `folder`. `user_io` is what the settings say about the processes' streams.
fn manager(tree: &Tree, folder: &str, processes: u32, user_io: Option<&str>) -> Result<Way, Error> {
    if user_io.is_some_and(|streams| streams != "std_io") {
        return Err(unsupported(SETTINGS, "processes that use named pipes (fifo_io)"));
    }
    match program(tree, folder, "manager") {
        Some(manager) => Ok(Way::Manager(manager, processes)),
        None => refuse!("{SETTINGS} asks for a manager; add its source as {folder}manager.cpp"),
    }
}

fn unsupported_type(task_type: &str) -> Error {
    match task_type {
        "OutputOnly" => unsupported(SETTINGS, "an output-only task"),
        other => unsupported(SETTINGS, &format!("the task type {other:.40}")),
    }
}

/// Adds the cases that the subtasks list, or else all, with their groups.
fn add_cases(tree: &Tree, subtasks: &[Subtask], draft: &mut Draft, warnings: &mut Vec<String>) -> Result<(), Error> {
    let present: BTreeSet<&str> =
        tree.below("tests/").filter_map(|path| path["tests/".len()..].strip_suffix(".in")).collect();
    let listed: BTreeSet<&str> = subtasks.iter().flat_map(|one| &one.cases).map(String::as_str).collect();
    let names = if subtasks.is_empty() { &present } else { &listed };
    let samples = subtasks.first().filter(|first| first.score == Points::default());
    for name in names {
        let input = format!("tests/{name}.in");
        // A manager gets no answer.
        let answer = (!matches!(draft.way, Way::Manager(..))).then(|| format!("tests/{name}.out"));
        if let Some(path) = std::iter::once(&input).chain(&answer).find(|path| !tree.has(path)) {
            refuse!("{path:.200} is missing, and generators are not run; add it");
        }
        let is_sample = samples.is_some_and(|first| first.cases.iter().any(|sample| sample == name));
        draft.cases.push(Case { name: (*name).to_owned(), input, answer, is_sample });
    }
    let unlisted = some_of(present.difference(names).copied());
    if !unlisted.is_empty() {
        warnings.push(format!("these cases are in no subtask, and are not used: {unlisted}"));
    }
    let indexes: BTreeMap<&str, usize> = names.iter().copied().zip(0..).collect();
    let group = |name: &str, worth, cases| StatedGroup { name: name.to_owned(), worth, cases, requires: Vec::new() };
    let mut stated = Vec::new();
    for subtask in subtasks {
        let cases: BTreeSet<usize> = subtask.cases.iter().map(|case| indexes[case.as_str()]).collect();
        stated.push(group(&subtask.name, Worth::Together(GroupRule::All, subtask.score), cases.into_iter().collect()));
    }
    if stated.is_empty() {
        let all = Worth::Together(GroupRule::Each, WITHOUT_SUBTASKS);
        stated.push(group("tests", all, (0..names.len()).collect()));
    }
    draft.groups = groups::flatten(stated, &draft.cases)?;
    Ok(())
}

/// With that word, a program could write the output in the driver's place.
fn has_secret_word(tree: &Tree, cases: &[Case]) -> bool {
    let is_shared = |paths: Vec<&String>| {
        let words: BTreeSet<String> = paths.iter().map(|path| first_word(tree, path)).collect();
        let is_secret = |word: &String| word.len() >= SECRET_BYTES_MIN && word.contains(char::is_alphabetic);
        words.len() == 1 && words.iter().all(is_secret)
    };
    is_shared(cases.iter().map(|case| &case.input).collect())
        || is_shared(cases.iter().flat_map(|case| &case.answer).collect())
}

fn first_word(tree: &Tree, path: &str) -> String {
    tree.head(path).split_whitespace().next().unwrap_or_default().to_owned()
}

/// A solution with a verdict such as `time_limit` may fail in another way first, so it only has to be rejected.
fn label_of(verdict: &str) -> Label {
    match verdict {
        "model_solution" | "correct" => Label::Accepted,
        "partially_correct" => Label::PartiallyAccepted,
        _ => Label::Rejected,
    }
}
