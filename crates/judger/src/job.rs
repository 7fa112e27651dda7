//! A job that the judger has checked, with the commands of its languages.

use std::time::{Duration, Instant};

use judge_relay_judging::job::{Check, File, Job, JuryProgram, Program};
use judge_relay_judging::problem::icpc::Comparison;
use judge_relay_judging::problem::{Convention, PASSES, PROCESSES, scoring};
use judge_relay_protocol::JudgeId;
use judge_relay_protocol::callback_url::{files_beside, submission_in};
use judge_relay_protocol::controller::refusal::RefusalCode;
use url::Url;

use crate::languages::{Languages, Recipe};
use crate::test_data::Reader;

pub struct AdmittedJob {
    /// The job as it arrived.
    pub spec: Job,
    pub user: AdmittedProgram,
    pub mode: CaseMode,
    pub output_check: OutputCheck,
    pub grader: Option<Box<AdmittedProgram>>,
    pub update_url: Url,
    pub finish_url: Url,
    pub reader: Reader,
    pub log_ids: LogIds,
    /// When the job's rejudge was requested, or slightly later. `None` if it is no rejudge.
    pub rejudged_at: Option<Instant>,
}

/// How the cases of a job run. Each mode has its module in `judging/modes`.
pub enum CaseMode {
    /// The program reads the input, and writes an output.
    Alone,
    /// The program talks to this interactor, whose file takes the place of the output.
    Dialogue(Box<AdmittedProgram>),
    /// So many processes of the program talk to this manager at once.
    Managed { manager: Box<AdmittedProgram>, processes: u32 },
    /// The program runs again, alone or in a dialogue, while the validator asks for that, and at most so often.
    Passes { interactor: Option<Box<AdmittedProgram>>, most: u32 },
}

/// Who decides whether an output is right.
pub enum OutputCheck {
    /// The ruling of the case's mode is final.
    Nobody,
    Comparison(ComparisonRules),
    Checker(Box<AdmittedProgram>),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ComparisonRules {
    Heng,
    /// Those of ICPC or CMS.
    Tokens(Comparison),
}

/// Why the judger does not take a job.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct InvalidJob {
    pub code: RefusalCode,
    pub message: String,
}

impl<Text: Into<String>> From<Text> for InvalidJob {
    fn from(message: Text) -> InvalidJob {
        InvalidJob { code: RefusalCode::Invalid, message: message.into() }
    }
}

/// The fields of the log lines about a job, in the form that the service logs.
#[derive(Clone)]
pub struct LogIds {
    /// `None` if another program has sent the job.
    pub submission: Option<String>,
    pub attempt: JudgeId,
}

pub struct AdmittedProgram {
    pub role: Role,
    pub spec: Program,
    pub recipe: Recipe,
    /// How a checker or interactor is called.
    pub convention: Convention,
    /// See [`JuryProgram::whole_words`].
    pub whole_words: bool,
    pub arguments: Vec<String>,
    /// Whether it is an ICPC validator that may ask for a further pass.
    pub has_passes: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    User,
    Checker,
    Interactor,
    Manager,
    Grader,
}

impl Role {
    /// The program's field in heng's request, and in the `extra` of a result.
    pub fn field(self) -> &'static str {
        match self {
            Role::User => "user",
            Role::Checker => "spj",
            Role::Interactor => "interactor",
            Role::Manager => "manager",
            Role::Grader => "grader",
        }
    }
}

impl AdmittedJob {
    /// An error names its field as heng's request does, because users write only that form themselves.
    pub fn new(spec: Job, languages: &Languages) -> Result<AdmittedJob, InvalidJob> {
        scoring::validate(&spec.groups, spec.cases.len())?;
        spec.named_files.validate()?;
        let user = AdmittedProgram::new(Role::User, &spec.program, languages)?;
        let mode = CaseMode::of(&spec, languages)?;
        let output_check = OutputCheck::of(&spec, languages)?;
        mode.allows(&output_check)?;
        let mut grader = None;
        if let Some(folders) = &spec.folders {
            folders.validate(&spec.groups, spec.cases.len())?;
            let admit = |jury| AdmittedProgram::jury(Role::Grader, jury, false, languages);
            grader = folders.grader.as_ref().map(admit).transpose()?;
        }
        let update_url = callback_url("update", &spec.callbacks.update)?;
        let finish_url = callback_url("finish", &spec.callbacks.finish)?;
        // The service adds the callback URLs itself, so no submitter can choose this address.
        let reader = Reader { tenant: spec.origin.tenant.clone(), service_files: files_beside(finish_url.as_str()) };
        let submission = submission_in(finish_url.as_str()).map(|id| id.to_string());
        let log_ids = LogIds { submission, attempt: JudgeId(spec.id) };
        let rejudge_age = spec.origin.rejudge_age_ms.map(Duration::from_millis);
        let rejudged_at = rejudge_age.and_then(|age| Instant::now().checked_sub(age));
        Ok(AdmittedJob { spec, user, mode, output_check, grader, update_url, finish_url, reader, log_ids, rejudged_at })
    }

    /// The hash of its test data, if that belongs to an uploaded problem.
    pub fn uploaded_data(&self) -> Option<&str> {
        self.spec.data.as_ref().and_then(uploaded_hash)
    }

    /// The hashes of all its files that belong to an uploaded problem.
    pub fn uploaded_files(&self) -> impl Iterator<Item = &str> {
        let sources = self.programs().map(|program| &program.spec.source);
        let included = self.programs().flat_map(|program| &program.spec.included).flat_map(|all| all.files.values());
        self.spec.data.iter().chain(sources).chain(included).chain(self.spec.files.values()).filter_map(uploaded_hash)
    }

    /// The user's program first.
    pub fn programs(&self) -> impl Iterator<Item = &AdmittedProgram> {
        let of_problem = [self.mode.program(), self.output_check.checker(), self.grader.as_deref()];
        std::iter::once(&self.user).chain(of_problem.into_iter().flatten())
    }

    /// Whether a program in the sandbox reads the answers.
    pub fn needs_answers_in_sandbox(&self) -> bool {
        match self.mode {
            CaseMode::Alone => self.output_check.checker().is_some(),
            CaseMode::Dialogue(_) | CaseMode::Passes { .. } => true,
            CaseMode::Managed { .. } => false,
        }
    }

    pub fn languages(&self) -> impl Iterator<Item = &String> {
        self.programs().map(|program| &program.recipe.language.name)
    }
}

impl CaseMode {
    fn of(spec: &Job, languages: &Languages) -> Result<CaseMode, InvalidJob> {
        let admit = |jury| AdmittedProgram::jury(Role::Interactor, jury, spec.passes.is_some(), languages);
        let interactor = spec.interactor.as_ref().map(admit).transpose()?;
        Ok(match (&spec.manager, spec.passes, interactor) {
            (None, None, None) => CaseMode::Alone,
            (None, None, Some(interactor)) => CaseMode::Dialogue(interactor),
            (None, Some(most), interactor) if PASSES.contains(&most) => CaseMode::Passes { interactor, most },
            (None, Some(_), _) => {
                return Err(format!("passes must be from {} to {}", PASSES.start(), PASSES.end()).into());
            }
            (Some(manager), None, None) if PROCESSES.contains(&manager.processes) => CaseMode::Managed {
                manager: AdmittedProgram::jury(Role::Manager, &manager.program, false, languages)?,
                processes: manager.processes,
            },
            (Some(_), ..) => {
                let most = PROCESSES.end();
                return Err(
                    format!("a manager needs 1 to {most} processes, and neither passes nor an interactor").into()
                );
            }
        })
    }

    fn allows(&self, check: &OutputCheck) -> Result<(), InvalidJob> {
        let is_checked = !matches!(check, OutputCheck::Nobody);
        let is_icpc = |program: &AdmittedProgram| program.convention == Convention::Icpc;
        let (is_allowed, rule) = match self {
            CaseMode::Alone => (is_checked, "check must not be none without an interactor"),
            CaseMode::Dialogue(interactor) => (
                !is_checked || !is_icpc(interactor),
                "check must be none, because an interactor of the convention icpc writes no file",
            ),
            CaseMode::Managed { manager, .. } => (
                !is_checked && manager.convention == Convention::Cms,
                "a manager needs the convention cms, and no check",
            ),
            CaseMode::Passes { interactor, .. } => (
                interactor.as_deref().map_or(check.checker().is_some_and(is_icpc), |one| is_icpc(one) && !is_checked),
                "passes need one checker or interactor, with the convention icpc",
            ),
        };
        if is_allowed { Ok(()) } else { Err(rule.into()) }
    }

    /// The problem's program that runs beside the user's.
    fn program(&self) -> Option<&AdmittedProgram> {
        match self {
            CaseMode::Alone => None,
            CaseMode::Dialogue(program) | CaseMode::Managed { manager: program, .. } => Some(program),
            CaseMode::Passes { interactor, .. } => interactor.as_deref(),
        }
    }
}

impl ComparisonRules {
    /// The rules of a case that has these arguments. The error is a rule, to follow the name of the field.
    pub fn with(self, arguments: &[String]) -> Result<ComparisonRules, String> {
        match self {
            ComparisonRules::Heng if arguments.is_empty() => Ok(self),
            ComparisonRules::Heng => Err("must be empty with heng's comparison".to_owned()),
            ComparisonRules::Tokens(comparison) => comparison.with(arguments).map(ComparisonRules::Tokens),
        }
    }
}

impl OutputCheck {
    fn of(spec: &Job, languages: &Languages) -> Result<OutputCheck, InvalidJob> {
        let check = match &spec.check {
            Check::None => OutputCheck::Nobody,
            Check::HengComparison => OutputCheck::Comparison(ComparisonRules::Heng),
            Check::IcpcComparison { arguments } => {
                let invalid = |rule| format!("judge.user.environment.options.arguments {rule}");
                OutputCheck::Comparison(ComparisonRules::Tokens(Comparison::parse(arguments).map_err(invalid)?))
            }
            Check::CmsComparison => OutputCheck::Comparison(ComparisonRules::Tokens(Comparison::of_cms())),
            Check::Checker(jury) => {
                OutputCheck::Checker(AdmittedProgram::jury(Role::Checker, jury, spec.passes.is_some(), languages)?)
            }
        };
        if let OutputCheck::Comparison(rules) = check {
            for case in &spec.cases {
                rules
                    .with(&case.arguments)
                    .map_err(|rule| format!("the arguments of the case {:.64} {rule}", case.name))?;
            }
        }
        Ok(check)
    }

    pub fn checker(&self) -> Option<&AdmittedProgram> {
        match self {
            OutputCheck::Nobody | OutputCheck::Comparison(_) => None,
            OutputCheck::Checker(checker) => Some(checker),
        }
    }
}

impl AdmittedProgram {
    fn new(role: Role, spec: &Program, languages: &Languages) -> Result<AdmittedProgram, InvalidJob> {
        if let Some(included) = &spec.included {
            included.validate().map_err(|error| error.to_string())?;
        }
        if let Some(files) = &spec.further_files {
            let File::Text(source) = &spec.source else {
                return Err("a source with further files must be text".into());
            };
            if let Some(problem) = files.problems(&spec.language, source).first() {
                return Err(format!("{} {problem}", problem.field()).into());
            }
        }
        let recipe = languages.recipe(spec).map_err(|error| {
            let is_known = languages.find(&spec.language).is_some();
            let code = if is_known { RefusalCode::Invalid } else { RefusalCode::LanguageNotOffered };
            InvalidJob { code, message: format!("judge.{}.environment.{error}", role.field()) }
        })?;
        Ok(AdmittedProgram {
            role,
            spec: spec.clone(),
            recipe,
            convention: Convention::Heng,
            whole_words: false,
            arguments: Vec::new(),
            has_passes: false,
        })
    }

    fn jury(
        role: Role,
        jury: &JuryProgram,
        has_passes: bool,
        languages: &Languages,
    ) -> Result<Box<AdmittedProgram>, InvalidJob> {
        let program = AdmittedProgram::new(role, &jury.program, languages)?;
        if !program.recipe.language.can_check {
            let field = role.field();
            let name = &program.recipe.language.name;
            return Err(
                format!("judge.{field}.environment.language {name} cannot check answers; use another one").into()
            );
        }
        Ok(Box::new(AdmittedProgram {
            convention: jury.convention,
            whole_words: jury.whole_words,
            arguments: jury.arguments.clone(),
            has_passes,
            ..program
        }))
    }
}

fn uploaded_hash(file: &File) -> Option<&str> {
    match file {
        File::Uploaded { sha256, .. } => Some(sha256),
        File::Text(_) | File::Remote { .. } => None,
    }
}

fn callback_url(name: &str, text: &str) -> Result<Url, InvalidJob> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    url.ok_or_else(|| InvalidJob {
        code: RefusalCode::CallbackUrls,
        message: format!("callbackUrls.{name} must begin with http:// or https://"),
    })
}
