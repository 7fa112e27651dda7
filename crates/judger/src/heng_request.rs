//! Converts a request in heng-controller's format into a job.

use judge_relay_judging::job::{
    Callbacks, Case, Check, Defaults, Explain, File, Job, JuryProgram, Limits, Origin, Program,
};
use judge_relay_judging::problem::{Convention, NamedFiles, Policy, icpc};
use serde::Deserialize;
use serde_json::Value;
use uuid::Uuid;

/// heng's judger gives the program of a normal problem at least this much.
const NORMAL_MEMORY_MIN: u64 = 16 << 20;

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
enum HengFile {
    Direct { content: String },
    Url { url: String, hashsum: Option<String> },
}

impl From<HengFile> for File {
    fn from(file: HengFile) -> File {
        match file {
            HengFile::Direct { content } => File::Text(content),
            HengFile::Url { url, hashsum } => File::Remote { url, sha256: hashsum.filter(|hash| !hash.is_empty()) },
        }
    }
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
enum DynamicFile {
    Remote { name: String, file: HengFile },
    Builtin {},
}

#[derive(Deserialize)]
struct Test {
    cases: Vec<CaseFiles>,
    policy: Policy,
}

#[derive(Deserialize)]
struct CaseFiles {
    input: String,
    output: String,
}

#[derive(Deserialize)]
struct ProgramLimits {
    runtime: StepLimits,
    compiler: StepLimits,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StepLimits {
    memory: u64,
    cpu_time: u64,
    output: u64,
    /// For the compiler only.
    #[serde(default)]
    message: usize,
}

impl From<StepLimits> for Limits {
    fn from(limits: StepLimits) -> Limits {
        Limits { cpu_ms: limits.cpu_time, memory_bytes: limits.memory, output_bytes: limits.output }
    }
}

/// The request must have passed the controller's rules. The error begins with the field.
pub fn into_job(request: &Value, origin: Origin) -> Result<Job, String> {
    let mut user = program(request, "user")?;
    let mut interactor = None;
    let check = match request["judge"]["type"].as_str() {
        Some("special") => Check::Checker(jury_program(request, "spj")?),
        Some("interactive") => {
            interactor = Some(jury_program(request, "interactor")?);
            Check::None
        }
        _ => {
            user.limits.memory_bytes = user.limits.memory_bytes.max(NORMAL_MEMORY_MIN);
            icpc_arguments(request, "user")?
                .map_or(Check::HengComparison, |arguments| Check::IcpcComparison { arguments })
        }
    };
    let files: Option<Vec<DynamicFile>> = field(&request["dynamicFiles"], "dynamicFiles")?;
    let files = files.into_iter().flatten().filter_map(|file| match file {
        DynamicFile::Remote { name, file } => Some((name, file.into())),
        DynamicFile::Builtin {} => None,
    });
    let data: Option<HengFile> = field(&request["data"], "data")?;
    let test: Test = field(&request["test"], "test")?;
    let case = |CaseFiles { input, output }| Case {
        name: input.strip_suffix(".in").unwrap_or(&input).to_owned(),
        input,
        answer: Some(output),
        is_sample: false,
        is_public: false,
        arguments: Vec::new(),
    };
    let url = |name: &str| request["callbackUrls"][name].as_str().unwrap_or_default().to_owned();
    let callbacks = Callbacks { update: url("update"), finish: url("finish") };
    Ok(Job {
        id: attempt_id(&callbacks.finish).unwrap_or_else(Uuid::new_v4),
        // A sender that names no origin does not know that it must hide explanations from its clients.
        explain: if origin == Origin::default() { Explain::Nothing } else { Explain::Failures },
        origin,
        callbacks,
        program: user,
        named_files: NamedFiles::default(),
        interactor,
        manager: None,
        passes: None,
        folders: None,
        check,
        data: data.map(File::from),
        files: files.collect(),
        cases: test.cases.into_iter().map(case).collect(),
        policy: test.policy,
        groups: Vec::new(),
        checker_points: None,
    })
}

/// The service's finish URLs have the form `…/heng/finish/SUBMISSION/ATTEMPT?…`.
fn attempt_id(finish_url: &str) -> Option<Uuid> {
    let (_, ids) = finish_url.rsplit_once("/heng/finish/")?;
    ids.split(['/', '?']).nth(1)?.parse().ok()
}

fn program(request: &Value, role: &str) -> Result<Program, String> {
    let program = &request["judge"][role];
    let limits: ProgramLimits = field(&program["limit"], &format!("judge.{role}.limit"))?;
    let source: HengFile = field(&program["source"], &format!("judge.{role}.source"))?;
    let environment = &program["environment"];
    Ok(Program {
        language: environment["language"].as_str().unwrap_or_default().to_owned(),
        options: environment["options"].as_object().cloned().into_iter().flatten().collect(),
        defaults: Defaults::Heng,
        source: source.into(),
        further_files: None,
        included: None,
        defines_eval: false,
        limits: limits.runtime.into(),
        compiler_limits: limits.compiler.into(),
        message_bytes: limits.compiler.message,
    })
}

fn jury_program(request: &Value, role: &str) -> Result<JuryProgram, String> {
    let arguments = icpc_arguments(request, role)?;
    let convention = if arguments.is_some() { Convention::Icpc } else { Convention::Heng };
    Ok(JuryProgram {
        convention,
        program: program(request, role)?,
        arguments: arguments.unwrap_or_default(),
        whole_words: false,
    })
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
