//! One sandbox with the test data and the checkers that it keeps. It compiles programs and tests languages.

use std::rc::Rc;
use std::sync::Arc;

use serde_json::Value;

use crate::cache::{Cache, ENTRY_BYTES_MIN};
use crate::content::Content;
use crate::job::{FileRef, Program, ProgramLimits, StepLimits};
use crate::languages::Language;
use crate::report::{CompilerReport, cut};
use crate::sandbox::{Command, Descriptor, End, File, Outcome, PROGRAM, Sandbox, SandboxError};

const CHECKERS_MAX: u64 = 32;
const COMPILE_MESSAGE_BYTES_MAX: usize = 10 << 10;
const TEST_LIMITS: ProgramLimits = ProgramLimits {
    runtime: StepLimits { memory: 256 << 20, cpu_ms: 10_000, output: 4 << 20, message: 0 },
    compiler: StepLimits { memory: 1 << 30, cpu_ms: 30_000, output: 64 << 20, message: TEST_MESSAGE_BYTES },
};
const TEST_MESSAGE_BYTES: usize = 300;

pub struct Runner {
    pub sandbox: Arc<dyn Sandbox>,
    uploads: Cache<Rc<File>>,
    checkers: Cache<Compilation>,
}

#[derive(Clone)]
pub struct Compilation {
    /// The compiled program, or the source of a language without a compiler. Otherwise, how the compiler ended.
    pub file: Result<Rc<File>, End>,
    pub report: Option<CompilerReport>,
}

/// A program that is ready to run.
pub struct Executable<'a> {
    pub program: &'a Program,
    pub file: Rc<File>,
}

impl Executable<'_> {
    pub fn command<'a>(&'a self, descriptors: Vec<Descriptor<'a>>) -> Command<'a> {
        let recipe = &self.program.recipe;
        let name = if recipe.compile.is_empty() { &recipe.source } else { PROGRAM };
        Command {
            arguments: recipe.run.clone(),
            environment: &recipe.language.environment,
            files: vec![(name, &self.file)],
            descriptors,
            limits: self.program.limits.runtime.into(),
            is_compiler: false,
            has_tmp: false,
        }
    }
}

impl Runner {
    pub fn new(sandbox: Arc<dyn Sandbox>, cache_bytes: u64) -> Runner {
        Runner { sandbox, uploads: Cache::new(cache_bytes), checkers: Cache::new(CHECKERS_MAX * ENTRY_BYTES_MIN) }
    }

    pub fn forget_files(&self) {
        self.uploads.clear();
        self.checkers.clear();
    }

    /// The content as a file of the sandbox, which keeps it for later jobs.
    pub async fn upload(&self, content: &Content) -> Result<Rc<File>, SandboxError> {
        let renew = async |cached| match cached {
            Some(file) => Ok((file, content.size)),
            None => Ok((Rc::new(self.sandbox.put(content).await?), content.size)),
        };
        self.uploads.get(&content.hash, renew).await
    }

    pub async fn run<const N: usize>(&self, commands: [Command<'_>; N]) -> Result<[Outcome; N], SandboxError> {
        let outcomes = self.sandbox.run(&commands).await?;
        outcomes.try_into().map_err(|_| SandboxError::Failed("the answer lacks the result of a command".to_owned()))
    }

    /// A checker or interactor is compiled only once.
    pub async fn compile(&self, program: &Program, source: &Content) -> Result<Compilation, SandboxError> {
        if program.role == "user" {
            return self.compile_fairly(program, source).await;
        }
        let recipe = &program.recipe;
        let key = format!("{:?}", (&source.hash, &recipe.language.name, &recipe.compile, recipe.testlib.is_some()));
        let renew = async |cached: Option<Compilation>| match cached.filter(|cached| cached.file.is_ok()) {
            Some(compilation) => Ok((compilation, 0)),
            None => Ok((self.compile_fairly(program, source).await?, 0)),
        };
        self.checkers.get(&key, renew).await
    }

    /// A compile error counts only if the known good program still compiles: the toolchain may have broken since its test.
    async fn compile_fairly(&self, program: &Program, source: &Content) -> Result<Compilation, SandboxError> {
        let compilation = self.compile_once(program, source).await?;
        let language = &program.recipe.language;
        if compilation.file.is_err()
            && self.compile_once(&known_good(language)?, &language.test.clone().into()).await?.file.is_err()
        {
            return Err(SandboxError::Failed(format!("the compiler of {} has stopped working", language.name)));
        }
        Ok(compilation)
    }

    async fn compile_once(&self, program: &Program, source: &Content) -> Result<Compilation, SandboxError> {
        let (recipe, limits) = (&program.recipe, program.limits.compiler);
        let source = self.sandbox.put(source).await?;
        if recipe.compile.is_empty() {
            return Ok(Compilation { file: Ok(Rc::new(source)), report: None });
        }
        let testlib = match &recipe.testlib {
            Some(content) => Some(self.upload(content).await?),
            None => None,
        };
        let mut files = vec![(recipe.source.as_str(), &source)];
        files.extend(testlib.as_deref().map(|file| ("testlib.h", file)));
        let message_bytes = limits.message.min(COMPILE_MESSAGE_BYTES_MAX);
        let command = Command {
            arguments: recipe.compile.clone(),
            environment: &recipe.language.environment,
            files,
            descriptors: vec![
                Descriptor::Empty,
                Descriptor::Message(message_bytes),
                Descriptor::Message(message_bytes),
            ],
            limits: limits.into(),
            is_compiler: true,
            has_tmp: true,
        };
        let [outcome] = self.run([command]).await?;
        let message = cut(&outcome.messages.concat(), message_bytes).to_owned();
        let report = Some(CompilerReport { time: outcome.milliseconds(), message });
        let file = outcome.file.filter(|_| outcome.end == End::Exited(0)).map(Rc::new).ok_or(outcome.end);
        Ok(Compilation { file, report })
    }

    /// Compiles and runs the language's known good program. The inner error is the language's, the outer the sandbox's.
    pub async fn test(&self, language: &Arc<Language>) -> Result<Result<(), String>, SandboxError> {
        let result = match self.run_known_good(language).await {
            Err(error @ SandboxError::NotStarted(_)) => Err(error.to_string()),
            other => other?,
        };
        if result.is_err() {
            // A sandbox that runs nothing must not make the judger refuse all languages.
            let command = Command {
                arguments: vec!["true".to_owned()],
                environment: &[],
                files: Vec::new(),
                descriptors: vec![Descriptor::Empty, Descriptor::Discard, Descriptor::Discard],
                limits: TEST_LIMITS.runtime.into(),
                is_compiler: false,
                has_tmp: false,
            };
            let [Outcome { end, .. }] = self.run([command]).await?;
            if end != End::Exited(0) {
                return Err(SandboxError::Failed(format!("even the command `true` {end}")));
            }
        }
        Ok(result)
    }

    async fn run_known_good(&self, language: &Arc<Language>) -> Result<Result<(), String>, SandboxError> {
        let program = &known_good(language)?;
        let compilation = self.compile_once(program, &language.test.clone().into()).await?;
        let executable = match compilation.file {
            Ok(file) => Executable { program, file },
            Err(end) => {
                let message = compilation.report.map(|report| report.message).unwrap_or_default();
                return Ok(Err(format!("the compiler {end}, and made no program: {}", message.trim())));
            }
        };
        let message = Descriptor::Message(TEST_MESSAGE_BYTES);
        let [Outcome { end, messages, .. }] =
            self.run([executable.command(vec![Descriptor::Empty, message, message])]).await?;
        let is_good = end == End::Exited(0) && messages.first().is_some_and(|output| output.trim() == "ok");
        let printed = messages.concat();
        Ok(if is_good { Ok(()) } else { Err(format!("the program must print ok, but {end} after {printed:?}")) })
    }
}

fn known_good(language: &Arc<Language>) -> Result<Program, SandboxError> {
    let recipe = language.recipe(&Value::Null, TEST_LIMITS.runtime.memory).map_err(SandboxError::NotStarted)?;
    Ok(Program {
        role: "user",
        source: FileRef::Direct { content: language.test.clone() },
        recipe,
        limits: TEST_LIMITS,
    })
}
