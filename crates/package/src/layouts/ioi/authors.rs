//! The layout in which authors work with TPS, after `tps gen`: `subtasks.json`, `tests/mapping`, `grader/` and
//! `solution/`. The defaults are those of TPS.

use std::collections::BTreeMap;

use judge_relay_judging::problem::scoring::Points;
use judge_relay_judging::problem::{Label, UploadOptions};
use serde::Deserialize;
use serde_json::Value;

use super::{SETTINGS, Subtask, Task, json};
use crate::draft::Draft;
use crate::judging::Way;
use crate::layouts::cms;
use crate::programs::Source;
use crate::solutions::Candidate;
use crate::tree::Tree;
use crate::{Error, refuse};

const SUBTASKS: &str = "subtasks.json";
const SOLUTIONS: &str = "solutions.json";
/// Each line has a subtask and one of its cases.
const MAPPING: &str = "tests/mapping";
const MAPPING_BYTES_MAX: usize = 4 << 20;

#[derive(Deserialize)]
struct Settings {
    /// The name of the submission's file.
    name: Option<String>,
    title: Option<String>,
    #[serde(rename = "type")]
    task_type: String,
    /// In MiB.
    memory_limit: Option<f64>,
    has_checker: Option<bool>,
    has_grader: Option<bool>,
    grader_name: Option<String>,
    cpp_enabled: Option<bool>,
    java_enabled: Option<bool>,
    python_enabled: Option<bool>,
    pascal_enabled: Option<bool>,
    num_processes: Option<u32>,
    user_io: Option<String>,
    /// The export passes these two to CMS as they are.
    #[serde(default)]
    type_params: BTreeMap<String, Value>,
    #[serde(default)]
    task_type_parameters: Vec<Value>,
}

#[derive(Deserialize)]
struct SubtasksFile {
    subtasks: BTreeMap<String, ListedSubtask>,
}

#[derive(Deserialize)]
struct ListedSubtask {
    index: u32,
    score: Points,
}

#[derive(Deserialize)]
struct ListedSolution {
    verdict: Option<String>,
    /// The subtasks that get a different verdict.
    #[serde(default)]
    except: BTreeMap<String, String>,
}

/// Whether the folder has this layout, with or without its generated tests.
pub fn is_in(tree: &Tree, folder: &str) -> bool {
    tree.has(&format!("{folder}{SUBTASKS}"))
        && (tree.has_below(&format!("{folder}gen/")) || tree.has(&format!("{folder}{MAPPING}")))
}

pub fn read(tree: &Tree, options: &UploadOptions, warnings: &mut Vec<String>) -> Result<Task, Error> {
    let settings: Settings = json(tree, SETTINGS)?;
    if !settings.type_params.is_empty() || !settings.task_type_parameters.is_empty() {
        refuse!(
            "{SETTINGS} has parameters for CMS, which we only read from an export; upload what `tps export` writes"
        );
    }
    let mut draft =
        Draft { way: way(tree, &settings)?, is_user_io_unstated: settings.user_io.is_none(), ..Draft::default() };
    let subtasks = subtasks(tree)?;
    if settings.has_grader != Some(false) {
        let stem = settings.grader_name.as_deref().unwrap_or("grader");
        let submission_name = options.submission_name.as_deref().or(settings.name.as_deref());
        draft.included = cms::graders(tree, &driver_folders(&settings), &[stem], submission_name, warnings)?;
        if draft.included.is_empty() {
            refuse!(
                "the task's driver, such as grader/cpp/{stem:.40}.cpp, is missing; add it, or set has_grader to false \
                 in {SETTINGS} if submissions are whole programs"
            );
        }
    }
    draft.name = settings.title.or(settings.name);
    draft.memory = settings.memory_limit.map(|mib| super::stated("memory_limit", mib));
    draft.solutions = solutions(tree)?;
    Ok(Task { draft, subtasks, takes_outputs: false })
}

fn way(tree: &Tree, settings: &Settings) -> Result<Way, Error> {
    let may_have_checker = settings.has_checker != Some(false);
    match settings.task_type.as_str() {
        "Batch" if may_have_checker => super::required_checker(tree),
        "Batch" => Ok(Way::CmsComparison),
        // Early versions of TPS run the checker after the manager, without being asked to.
        "Communication" => match super::checker(tree).filter(|_| may_have_checker) {
            Some(checker) => Err(cms::checker_beside_manager(&checker.source.path)),
            None => super::manager(tree, "grader/", settings.num_processes.unwrap_or(1), settings.user_io.as_deref()),
        },
        other => Err(super::unsupported_type(other)),
    }
}

fn driver_folders(settings: &Settings) -> Vec<&'static str> {
    let folders = [
        ("grader/cpp/", settings.cpp_enabled.unwrap_or(true)),
        ("grader/java/", settings.java_enabled.unwrap_or(true)),
        ("grader/py/", settings.python_enabled.unwrap_or(false)),
        ("grader/pas/", settings.pascal_enabled.unwrap_or(false)),
    ];
    folders.into_iter().filter_map(|(folder, is_enabled)| is_enabled.then_some(folder)).collect()
}

/// The subtasks in their order, with the names that the export would give them.
fn subtasks(tree: &Tree) -> Result<Vec<Subtask>, Error> {
    if !tree.has(MAPPING) {
        refuse!("{MAPPING} is missing, and generators are not run; run `tps gen` first");
    }
    let SubtasksFile { subtasks: listed } = json(tree, SUBTASKS)?;
    let mapping = tree.text(MAPPING, MAPPING_BYTES_MAX)?;
    let mut cases: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (number, line) in (1..).zip(mapping.lines()) {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [] => {}
            [subtask, case] if listed.contains_key(subtask) => cases.entry(subtask).or_default().push(case.to_owned()),
            _ => refuse!("{MAPPING}: line {number} must name a subtask from {SUBTASKS} and a case; rerun `tps gen`"),
        }
    }
    let mut listed = Vec::from_iter(listed);
    listed.sort_by_key(|(_, subtask)| subtask.index);
    let mut subtasks = Vec::new();
    for (name, ListedSubtask { index, score }) in listed {
        match cases.remove(name.as_str()) {
            Some(cases) => subtasks.push(Subtask { name: format!("{index:02}-{name}"), score, cases }),
            None if score == Points::default() => {}
            None => refuse!("{MAPPING} has no case for the subtask {name:.40}; rerun `tps gen`"),
        }
    }
    Ok(subtasks)
}

fn solutions(tree: &Tree) -> Result<Vec<Candidate>, Error> {
    if !tree.has(SOLUTIONS) {
        return Ok(Vec::new());
    }
    let listed: BTreeMap<String, ListedSolution> = json(tree, SOLUTIONS)?;
    let candidate = |(file, solution): (String, ListedSolution)| {
        let name = format!("solution/{file:.400}");
        let Some(path) = tree.find(&name) else { return Candidate::skipped(name, "its file is missing") };
        let Some(verdict) = &solution.verdict else { return Candidate::skipped(name, "its verdict is not stated") };
        let fails_somewhere = solution.except.values().any(|verdict| super::label_of(verdict) != Label::Accepted);
        let label = match super::label_of(verdict) {
            Label::Accepted if fails_somewhere => Label::Rejected,
            label => label,
        };
        Candidate::labelled(name, label, Source::at(path))
    };
    Ok(listed.into_iter().map(candidate).collect())
}
