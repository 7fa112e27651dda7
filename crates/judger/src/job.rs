//! A judge request, read and with its languages looked up.

use std::collections::HashMap;
use std::time::Duration;

use judge_relay_protocol::callback_url::files_beside;
use judge_relay_protocol::problem::icpc::{self, Comparison};
use serde::Deserialize;
use serde_json::Value;
use url::Url;

use crate::languages::{Languages, Recipe};
use crate::sandbox::Limits;

/// heng's judger gives the program of a normal problem at least this much.
const NORMAL_MEMORY_MIN: u64 = 16 << 20;

pub struct Job {
    pub user: Program,
    /// The checker or interactor.
    pub jury: Option<Program>,
    pub rules: OutputRules,
    pub data: Option<FileRef>,
    /// The dynamic files, by name.
    pub files: HashMap<String, FileRef>,
    pub test: Test,
    /// How the URLs of the service's own files begin. The address rules do not hold for them.
    pub service_files: Option<String>,
}

/// What rules on the user's output.
#[derive(Clone)]
pub enum OutputRules {
    Comparison,
    Checker,
    Interactor,
    IcpcComparison(Comparison),
    /// With its arguments, like the next.
    IcpcValidator(Vec<String>),
    IcpcInteractor(Vec<String>),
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
        let (jury_role, rules) = match kind {
            Some("special") => {
                (Some("spj"), icpc_arguments(request, "spj")?.map_or(OutputRules::Checker, OutputRules::IcpcValidator))
            }
            Some("interactive") => {
                let arguments = icpc_arguments(request, "interactor")?;
                (Some("interactor"), arguments.map_or(OutputRules::Interactor, OutputRules::IcpcInteractor))
            }
            _ => {
                user.limits.runtime.memory = user.limits.runtime.memory.max(NORMAL_MEMORY_MIN);
                let comparison = icpc_arguments(request, "user")?.as_deref().map(Comparison::parse).transpose();
                let comparison =
                    comparison.map_err(|rule| format!("judge.user.environment.options.arguments {rule}"))?;
                (None, comparison.map_or(OutputRules::Comparison, OutputRules::IcpcComparison))
            }
        };
        let jury = jury_role.map(|role| Program::read(request, role, languages)).transpose()?;
        let files: Option<Vec<DynamicFile>> = field(&request["dynamicFiles"], "dynamicFiles")?;
        let files = files.into_iter().flatten().filter_map(|file| match file {
            DynamicFile::Remote { name, file } => Some((name, file)),
            DynamicFile::Builtin {} => None,
        });
        let (data, test) = (field(&request["data"], "data")?, field(&request["test"], "test")?);
        // The service adds the callback URLs itself, so no submitter can choose this address.
        let finish = request["callbackUrls"]["finish"].as_str().and_then(|url| Url::parse(url).ok());
        let service_files = finish.and_then(|url| files_beside(url.as_str()));
        Ok(Job { user, jury, rules, data, files: files.collect(), test, service_files })
    }

    /// The user's program, and the checker or interactor.
    pub fn programs(&self) -> impl Iterator<Item = &Program> {
        std::iter::once(&self.user).chain(&self.jury)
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

/// `None` unless the options of this program select the ICPC rules.
fn icpc_arguments(request: &Value, role: &str) -> Result<Option<Vec<String>>, String> {
    let options = &request["judge"][role]["environment"]["options"];
    if options[icpc::OPTION] != true {
        return Ok(None);
    }
    match Option::<Vec<String>>::deserialize(&options[icpc::ARGUMENTS_OPTION]).map(Option::unwrap_or_default) {
        Ok(arguments) if !arguments.iter().any(|argument| argument.contains('\0')) => Ok(Some(arguments)),
        _ => Err(format!("judge.{role}.environment.options.arguments must be a list of texts without U+0000")),
    }
}

/// The controller's rules let a list pass for an object, and the other way round.
fn field<'a, T: Deserialize<'a>>(value: &'a Value, path: &str) -> Result<T, String> {
    T::deserialize(value).map_err(|error| format!("{path} has the wrong form: {error}"))
}
