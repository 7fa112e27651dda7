//! The layout that `tps export` writes: `subtasks/`, `graders/` and `solutions/`.

use judge_relay_judging::problem::scoring::Points;
use judge_relay_judging::problem::{MIB, NamedFiles, UploadOptions};
use serde::Deserialize;
use serde_json::Value;

use super::{SETTINGS, Subtask, Task, json};
use crate::draft::Draft;
use crate::judging::Way;
use crate::layouts::cms;
use crate::programs::{self, Source};
use crate::solutions::Candidate;
use crate::tree::{Tree, stem_of};
use crate::{Error, refuse, unsupported};

#[derive(Deserialize)]
struct Settings {
    /// The name of the submission's file.
    code: Option<String>,
    name: Option<String>,
    /// In bytes.
    memory_limit: Option<f64>,
    #[serde(default)]
    task_type_params: Value,
    /// As in the authors' layout. It applies if the parameters leave this out.
    user_io: Option<String>,
}

#[derive(Deserialize)]
struct SubtaskFile {
    score: Points,
    testcases: Vec<String>,
    #[serde(default)]
    output_only: bool,
}

/// The parameters of the task's type. The first protocol names them, and the second lists them.
struct Parameters<'a> {
    task_type: &'a str,
    values: Value,
}

impl Parameters<'_> {
    fn get(&self, name: &str, place: &str) -> Option<&Value> {
        self.values.get(format!("task_type_parameters_{}_{name}", self.task_type)).or(self.values.pointer(place))
    }

    fn text(&self, name: &str, place: &str) -> Option<&str> {
        self.get(name, place)?.as_str().filter(|text| !text.is_empty())
    }
}

pub fn read(tree: &Tree, task_type: &str, options: &UploadOptions, warnings: &mut Vec<String>) -> Result<Task, Error> {
    let settings: Settings = json(tree, SETTINGS)?;
    let values = match &settings.task_type_params {
        Value::String(text) => {
            serde_json::from_str(text).or_else(|_| refuse!("{SETTINGS}: task_type_params must hold JSON"))?
        }
        listed => listed.clone(),
    };
    let parameters = Parameters { task_type, values };
    let mut draft = match task_type {
        "Batch" | "BatchAndOutput" => batch(tree, &parameters)?,
        "Communication" => communication(tree, &parameters, settings.user_io.as_deref())?,
        other => return Err(super::unsupported_type(other)),
    };
    let submission_name = options.submission_name.as_deref().or(settings.code.as_deref());
    let compilation = if task_type == "Communication" { "/1" } else { "/0" };
    if parameters.text("compilation", compilation) != Some("alone") {
        draft.included = cms::graders(tree, &["graders/"], &["grader", "stub"], submission_name, warnings)?;
    }
    draft.name = settings.name;
    draft.memory =
        settings.memory_limit.map(|bytes| super::stated("memory_limit, once converted,", bytes / MIB as f64));
    draft.solutions = solutions(tree);
    Ok(Task { draft, subtasks: subtasks(tree)?, takes_outputs: task_type == "BatchAndOutput" })
}

fn batch(tree: &Tree, parameters: &Parameters<'_>) -> Result<Draft, Error> {
    let way = match parameters.text("output_eval", "/2") {
        Some("comparator") => super::required_checker(tree)?,
        Some("diff") => Way::CmsComparison,
        _ => super::checker(tree).map_or(Way::CmsComparison, Way::Checker),
    };
    let file = |name, place| parameters.text(name, place).map(str::to_owned);
    let named_files = NamedFiles {
        input: file("io_0_inputfile", "/1/0"),
        output: file("io_1_outputfile", "/1/1"),
        are_required: false,
    };
    Ok(Draft { way, named_files, ..Draft::default() })
}

fn communication(tree: &Tree, parameters: &Parameters<'_>, user_io: Option<&str>) -> Result<Draft, Error> {
    if let Some(checker) = super::checker(tree) {
        return Err(cms::checker_beside_manager(&checker.source.path));
    }
    let stated = parameters.get("num_processes", "/0");
    let Some(processes) = stated.map_or(Some(1), |number| number.as_u64()?.try_into().ok()) else {
        refuse!("{SETTINGS}: the number of processes in task_type_params must be a whole number")
    };
    let user_io = parameters.text("user_io", "/2").or(user_io);
    let way = super::manager(tree, "graders/", processes, user_io)?;
    Ok(Draft { way, is_user_io_unstated: user_io.is_none(), ..Draft::default() })
}

fn subtasks(tree: &Tree) -> Result<Vec<Subtask>, Error> {
    let mut subtasks = Vec::new();
    for path in tree.below("subtasks/").filter(|path| path.ends_with(".json")) {
        let file: SubtaskFile = json(tree, path)?;
        if file.output_only {
            return Err(unsupported(path, "an output-only subtask"));
        }
        subtasks.push(Subtask { name: stem_of(path).to_owned(), score: file.score, cases: file.testcases });
    }
    Ok(subtasks)
}

fn solutions(tree: &Tree) -> Vec<Candidate> {
    let candidate = |path: &str| {
        let (verdict, _) = path["solutions/".len()..].split_once('/')?;
        let label = super::label_of(verdict);
        Some(Candidate::labelled(path.to_owned(), label, Source::at(path)))
    };
    tree.below("solutions/").filter(|path| programs::is_source(path)).filter_map(candidate).collect()
}
