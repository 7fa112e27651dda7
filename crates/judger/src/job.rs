//! A judge request, read and with its languages looked up.

use std::collections::HashMap;
use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;
use url::Url;

use crate::languages::{Languages, Recipe};
use crate::sandbox::Limits;

/// heng's judger gives the program of a normal problem at least this much.
const NORMAL_MEMORY_MIN: u64 = 16 << 20;

pub struct Job {
    pub user: Program,
    pub jury: Jury,
    pub data: Option<FileRef>,
    /// The dynamic files, by name.
    pub files: HashMap<String, FileRef>,
    pub test: Test,
}

/// What rules on the user's output.
pub enum Jury {
    Comparison,
    Checker(Program),
    Interactor(Program),
}

pub struct Program {
    /// Its field in `judge` and in the result's `extra`.
    pub role: &'static str,
    pub source: FileRef,
    pub recipe: Recipe,
    pub limits: ProgramLimits,
}

#[derive(Clone, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum FileRef {
    Direct { content: String },
    Url { url: String, hashsum: Option<String> },
}

#[derive(Deserialize)]
pub struct Test {
    pub cases: Vec<Case>,
    pub policy: Policy,
}

/// The names of a case's files.
#[derive(Deserialize)]
pub struct Case {
    pub input: String,
    pub output: String,
}

#[derive(PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Policy {
    All,
    Fuse,
}

#[derive(Clone, Copy, Deserialize)]
pub struct ProgramLimits {
    pub runtime: StepLimits,
    pub compiler: StepLimits,
}

#[derive(Clone, Copy, Deserialize)]
pub struct StepLimits {
    pub memory: u64,
    #[serde(rename = "cpuTime")]
    pub cpu_ms: u64,
    pub output: u64,
    /// For the compiler only.
    #[serde(default)]
    pub message: usize,
}

impl From<StepLimits> for Limits {
    fn from(StepLimits { memory, cpu_ms, output, .. }: StepLimits) -> Limits {
        let cpu = Duration::from_millis(cpu_ms);
        // The wall limit is wide, so that a busy host does not end correct programs.
        Limits { cpu, wall: cpu * 3 + Duration::from_secs(1), memory, output }
    }
}

/// Where a job's callbacks go.
#[derive(Clone)]
pub struct CallbackUrls {
    pub update: Url,
    pub finish: Url,
}

impl CallbackUrls {
    pub fn read(request: &Value) -> Result<CallbackUrls, String> {
        let url = |name: &str| {
            let url = request["callbackUrls"][name].as_str().and_then(|text| Url::parse(text).ok());
            url.filter(|url| matches!(url.scheme(), "http" | "https"))
                .ok_or_else(|| format!("callbackUrls.{name} must begin with http:// or https://"))
        };
        Ok(CallbackUrls { update: url("update")?, finish: url("finish")? })
    }
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
enum DynamicFile {
    Remote { name: String, file: FileRef },
    Builtin {},
}

impl Job {
    /// Reads a request that has passed the controller's rules. The error begins with the field.
    pub fn read(request: &Value, languages: &Languages) -> Result<Job, String> {
        let kind = request["judge"]["type"].as_str();
        let mut user = Program::read(request, "user", languages)?;
        let jury = match kind {
            Some("special") => Jury::Checker(Program::read(request, "spj", languages)?),
            Some("interactive") => Jury::Interactor(Program::read(request, "interactor", languages)?),
            _ => {
                user.limits.runtime.memory = user.limits.runtime.memory.max(NORMAL_MEMORY_MIN);
                Jury::Comparison
            }
        };
        let files: Option<Vec<DynamicFile>> = field(&request["dynamicFiles"], "dynamicFiles")?;
        let files = files.into_iter().flatten().filter_map(|file| match file {
            DynamicFile::Remote { name, file } => Some((name, file)),
            DynamicFile::Builtin {} => None,
        });
        let (data, test) = (field(&request["data"], "data")?, field(&request["test"], "test")?);
        Ok(Job { user, jury, data, files: files.collect(), test })
    }

    /// The user's program, and the checker or interactor.
    pub fn programs(&self) -> impl Iterator<Item = &Program> {
        let jury = match &self.jury {
            Jury::Comparison => None,
            Jury::Checker(program) | Jury::Interactor(program) => Some(program),
        };
        std::iter::once(&self.user).chain(jury)
    }
}

impl Program {
    fn read(request: &Value, role: &'static str, languages: &Languages) -> Result<Program, String> {
        let program = &request["judge"][role];
        let limits: ProgramLimits = field(&program["limit"], &format!("judge.{role}.limit"))?;
        let environment = &program["environment"];
        let recipe = languages
            .recipe(
                environment["language"].as_str().unwrap_or_default(),
                &environment["options"],
                limits.runtime.memory,
            )
            .map_err(|problem| format!("judge.{role}.environment.{problem}"))?;
        if role != "user" && !recipe.language.can_check {
            let name = &recipe.language.name;
            return Err(format!("judge.{role}.environment.language {name} cannot check answers; use another one"));
        }
        Ok(Program { role, source: field(&program["source"], &format!("judge.{role}.source"))?, recipe, limits })
    }
}

/// The controller's rules let a list pass for an object, and the other way round.
fn field<'a, T: Deserialize<'a>>(value: &'a Value, path: &str) -> Result<T, String> {
    T::deserialize(value).map_err(|error| format!("{path} has the wrong form: {error}"))
}
