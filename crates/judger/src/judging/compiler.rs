//! Compiles a program, and makes the command that runs it.

use std::rc::Rc;
use std::time::Instant;

use judge_relay_judging::job;
use judge_relay_judging::job::result::CompilerResult;
use judge_relay_judging::languages::language_of_extension;
use judge_relay_judging::problem::NamedFiles;
use judge_relay_judging::problem::further_files::is_compiled;

use super::compile_time::CompileTime;
use super::confirmation::{ExtraTime, Symptom};
use super::precompiled_files::Purpose;
use super::recent_programs::{Key, RecentProgram};
use super::{Runner, compiler_message, killed_pass, script_encoding, source_error};
use crate::content::Content;
use crate::job::{AdmittedProgram, Role};
use crate::languages::{GETS_PATH, Hint, Precompiled, Recipe};
use crate::sandbox::{Command, Descriptor, End, File, Limits, Outcome, PROGRAM, SandboxError};

pub const READ_SOURCE_BYTES_MAX: u64 = 1 << 20;

/// The files from which a program is made.
pub struct Sources {
    pub own: Content,
    /// The files that the problem puts beside it, with their paths.
    pub included: Vec<(String, Content)>,
    /// The files of the cases, whose names no file of the submission may take.
    pub named_files: NamedFiles,
    /// The tenant whose next jobs may take the compiled program, if any.
    pub tenant: Option<String>,
    /// See [`AdmittedJob::rejudged_at`](crate::job::AdmittedJob::rejudged_at).
    pub rejudged_at: Option<Instant>,
}

impl Sources {
    /// A rejudge may be meant for a library that has just been mended, so it takes no program from before it.
    fn may_reuse(&self, compiled_at: Instant) -> bool {
        self.rejudged_at.is_none_or(|rejudged_at| compiled_at >= rejudged_at)
    }
}

impl From<String> for Sources {
    fn from(text: String) -> Sources {
        Sources {
            own: text.into(),
            included: Vec::new(),
            named_files: NamedFiles::default(),
            tenant: None,
            rejudged_at: None,
        }
    }
}

#[derive(Clone)]
pub struct Compilation {
    /// The error is how the compiler ended.
    pub result: Result<Rc<Compiled>, End>,
    /// `None` for a language without a compiler.
    pub report: Option<CompilerResult>,
    pub symptom: Option<Symptom>,
    /// See [`Recipe::hints`].
    pub hints: Vec<Hint>,
    /// See [`Recipe::own_files`].
    pub own_files: Vec<String>,
    /// The compiler's CPU time in all tries. A program that was kept from an earlier job has cost none.
    pub cpu_ms: u64,
}

impl Compilation {
    /// Whether no other flags are tried. They would only use up the time again, or hide a fault of the sandbox.
    fn is_final(&self) -> bool {
        matches!(self.result, Ok(_) | Err(End::CpuLimit)) || self.symptom.is_some_and(Symptom::is_transient)
    }

    fn may_be_precompiled_files_fault(&self) -> bool {
        match self.result {
            Ok(_) | Err(End::CpuLimit | End::WallLimit) => false,
            Err(End::Exited(_)) => {
                self.report.as_ref().is_none_or(|report| Precompiled::may_have_caused(&report.message))
            }
            Err(End::Signalled(_) | End::MemoryLimit | End::OutputLimit) => true,
        }
    }

    fn has_failed_with_warnings(&self) -> bool {
        self.result.is_err()
            && self.report.as_ref().is_some_and(|report| compiler_message::has_warning(&report.message))
    }

    /// Makes the message that the submitter sees.
    fn for_user(mut self, program: &AdmittedProgram) -> Compilation {
        if matches!(self.result, Err(End::CpuLimit | End::WallLimit)) {
            self.hints.push(timeout_hint(program));
        }
        if let Some(CompilerResult { message, .. }) = &mut self.report {
            if self.result.is_ok()
                && let Some(included) = &program.spec.included
                && (compiler_message::has_warning(message) || included.files.keys().any(|path| message.contains(path)))
            {
                *message = compiler_message::only_about(|path| self.own_files.iter().any(|own| own == path), message);
            }
            if self.result.is_err() {
                *message = compiler_message::with_error_in_view(message, &program.spec);
            }
            *message = compiler_message::with_hints(&[], message, &program.spec);
        }
        self
    }
}

fn timeout_hint(program: &AdmittedProgram) -> Hint {
    Hint::CompilerTimeout { limit_ms: program.spec.compiler_limits.cpu_ms }
}

pub struct Compiled {
    /// The compiled program, or the source of a language without a compiler.
    pub(super) file: Rc<File>,
    /// The included files that the program finds when it runs.
    pub(super) beside: Vec<(String, Rc<File>)>,
    /// The same for the submission's further files.
    pub(super) further: Vec<(String, Rc<File>)>,
    /// Those of [`Recipe::run_files`].
    pub(super) run_files: Vec<(String, Rc<File>)>,
    pub(super) recipe: Recipe,
    /// Empty unless the driver is a script.
    pub(super) driver_text: String,
    /// When the compiler started.
    began_at: Instant,
}

/// A program that is ready to run.
#[derive(Clone)]
pub struct Executable<'a> {
    pub program: &'a AdmittedProgram,
    pub(super) compiled: Rc<Compiled>,
}

impl<'p> Executable<'p> {
    pub fn new(program: &'p AdmittedProgram, compiled: Rc<Compiled>) -> Executable<'p> {
        Executable { program, compiled }
    }

    pub fn command<'a>(&'a self, descriptors: Vec<Descriptor<'a>>, extra_time: ExtraTime) -> Command<'a> {
        let recipe = &self.compiled.recipe;
        let limits = extra_time.widen(self.program.spec.limits.into());
        let limits = Limits { memory: limits.memory + recipe.extra_memory, stack: recipe.stack_bytes, ..limits };
        let beside = self.compiled.beside.iter().chain(&self.compiled.further);
        let mut files: Vec<_> = beside.map(|(path, file)| (path.as_str(), &**file)).collect();
        let may_change_files = !files.is_empty();
        files.extend(self.compiled.run_files.iter().map(|(path, file)| (path.as_str(), &**file)));
        files.push((&recipe.run_name, &*self.compiled.file));
        Command {
            environment: &recipe.environment,
            files,
            may_change_files,
            may_use_signals: recipe.may_use_signals,
            ..Command::new(recipe.run.clone(), descriptors, limits)
        }
    }
}

/// A recipe depends on downloaded files, which were unknown when the job arrived.
pub(super) async fn recipe_for(program: &AdmittedProgram, sources: &Sources) -> Result<Recipe, SandboxError> {
    let source = &sources.own;
    let mut included_text = String::new();
    for (path, content) in &sources.included {
        if path.rsplit('.').next().and_then(language_of_extension).is_some() {
            included_text += &String::from_utf8_lossy(&content.read().await?);
            included_text.push('\n');
        }
    }
    let is_known = matches!(program.spec.source, job::File::Text(_)) && included_text.is_empty();
    if is_known && program.spec.further_files.is_none() {
        return Ok(program.recipe.clone());
    }
    let bytes = if source.size <= READ_SOURCE_BYTES_MAX { source.read().await? } else { Default::default() };
    let text = std::str::from_utf8(&bytes).unwrap_or_default();
    let recipe = program.recipe.for_source(&program.spec, text, &included_text, &sources.named_files);
    Ok(recipe.unwrap_or_else(|_| program.recipe.clone()))
}

impl Runner {
    /// The sandbox keeps a user's program only for a short time, and the others for all jobs.
    pub(super) async fn compile(
        &self,
        program: &AdmittedProgram,
        sources: &Sources,
        extra_time: ExtraTime,
    ) -> Result<Compilation, SandboxError> {
        if program.role == Role::User {
            return self.try_recipes(program, sources, extra_time).await;
        }
        let spec = &program.spec;
        let key = format!(
            "{:?}",
            (&sources.own.hash, &spec.language, &spec.options, spec.defaults, spec.limits.memory_bytes)
        );
        let is_usable =
            |cached: &Compilation| cached.result.as_ref().is_ok_and(|made| sources.may_reuse(made.began_at));
        let renew = async |cached: Option<Compilation>| match cached.filter(is_usable) {
            Some(compilation) => Ok((compilation, 0)),
            None => Ok((self.try_recipes(program, sources, extra_time).await?, 0)),
        };
        self.programs.get(&key, renew).await
    }

    /// If every recipe gives a compile error, the user gets the message of the first. An adapted source comes before
    /// the original there, whose message would blame what the judger has mended.
    pub(super) async fn try_recipes(
        &self,
        program: &AdmittedProgram,
        sources: &Sources,
        extra_time: ExtraTime,
    ) -> Result<Compilation, SandboxError> {
        let mut recipe = recipe_for(program, sources).await?;
        if program.role != Role::User {
            recipe.warnings.clear();
        }
        let time = &CompileTime::new(extra_time);
        let first = self.try_recipe(program, &recipe, sources, Purpose::FirstTry, time).await?;
        let mut reports = Vec::from_iter(first.report.clone());
        let first = first.for_user(program);
        if first.is_final() {
            return Ok(first);
        }
        let mut first_adapted = None;
        for retry in std::mem::take(&mut recipe.retries) {
            if retry.only_after.is_some_and(|has_sign| !reports.iter().any(|report| has_sign(&report.message))) {
                continue;
            }
            let is_adapted = retry.text.is_some() || !retry.files.is_empty();
            let mut recipe = recipe.clone();
            recipe.precompiled = recipe.precompiled.filter(|_| retry.files.is_empty());
            recipe.compile = retry.compile;
            recipe.text = retry.text.or(recipe.text);
            recipe.further_files.extend(retry.files);
            recipe.hints.extend(retry.hints);
            let next = self.try_recipe(program, &recipe, sources, Purpose::Retry, time).await?;
            reports.extend(next.report.clone());
            // The declaration that a retry adds can conflict with a function of the user.
            let blames_judger = next.report.as_ref().is_some_and(|report| report.message.contains(GETS_PATH));
            match next.result {
                Ok(_) => return Ok(next.for_user(program)),
                Err(End::CpuLimit) => {
                    // This try might have succeeded, so the user learns of both its timeout and the earlier error.
                    let mut failed = first_adapted.unwrap_or(first);
                    failed.hints.push(timeout_hint(program));
                    return Ok(Compilation { cpu_ms: time.used_ms(), ..failed });
                }
                Err(_) if next.is_final() => return Ok(next.for_user(program)),
                Err(_) if is_adapted && !blames_judger => {
                    first_adapted = first_adapted.or(Some(next.for_user(program)))
                }
                Err(_) => {}
            }
        }
        Ok(Compilation { cpu_ms: time.used_ms(), ..first_adapted.unwrap_or(first) })
    }

    /// A failure with [`Recipe::warnings`] in its message does not count. A pragma may have made errors of them, a flood
    /// of them may have used up the time, and they may quote a driver.
    async fn try_recipe(
        &self,
        program: &AdmittedProgram,
        recipe: &Recipe,
        sources: &Sources,
        purpose: Purpose,
        time: &CompileTime,
    ) -> Result<Compilation, SandboxError> {
        let compilation = self.try_with_precompiled_file(program, recipe, sources, purpose, time).await?;
        if recipe.warnings.is_empty() || !compilation.has_failed_with_warnings() {
            return Ok(compilation);
        }
        let mut without_warnings = recipe.clone();
        without_warnings.warnings.clear();
        self.try_with_precompiled_file(program, &without_warnings, sources, purpose, time).await
    }

    /// Uses the precompiled file if it's ready.
    async fn try_with_precompiled_file(
        &self,
        program: &AdmittedProgram,
        recipe: &Recipe,
        sources: &Sources,
        purpose: Purpose,
        time: &CompileTime,
    ) -> Result<Compilation, SandboxError> {
        if program.role == Role::User
            && let Some(kind) = recipe.precompiled
            && let Some(file) = self.precompiled_file(kind.plan(recipe), purpose)
        {
            match self.compile_once(program, recipe, sources, Some((kind, &file)), time).await {
                Ok(compilation) if compilation.may_be_precompiled_files_fault() => {}
                other => return other,
            }
        }
        self.compile_once(program, recipe, sources, None, time).await
    }

    pub(super) async fn compile_once(
        &self,
        program: &AdmittedProgram,
        recipe: &Recipe,
        sources: &Sources,
        precompiled: Option<(Precompiled, &File)>,
        time: &CompileTime,
    ) -> Result<Compilation, SandboxError> {
        let mut included = Vec::new();
        for (path, content) in sources.included.iter().filter(|(path, _)| *path != recipe.source) {
            let content = script_encoding::corrected(path, content.clone()).await?;
            included.push((path.clone(), self.upload(&content).await?));
        }
        let mut beside = included.clone();
        beside.retain(|(path, _)| program.spec.included.as_ref().is_none_or(|spec| !spec.compiled.contains(path)));
        let driver = program.spec.included.as_ref().and_then(|spec| spec.driver.as_ref());
        let mut driver_text = String::new();
        if recipe.compile.is_empty()
            && let Some((_, content)) = sources.included.iter().find(|(path, _)| driver == Some(path))
        {
            driver_text += &String::from_utf8_lossy(&content.read().await?);
        }
        let mut further = Vec::new();
        for (path, text) in &recipe.further_files {
            let content = script_encoding::corrected(path, text.clone().into()).await?;
            // The cache of uploads is for files that many jobs share.
            further.push((path.clone(), Rc::new(self.sandbox.put(&content).await?)));
        }
        included.extend(further.iter().cloned());
        further.retain(|(path, _)| !is_compiled(&recipe.language.name, path));
        let mut run_files = Vec::new();
        for (name, content) in recipe.run_files.iter().filter(|(name, _)| beside.iter().all(|(path, _)| path != name)) {
            run_files.push((name.clone(), self.upload(content).await?));
        }
        let compiled = |file, began_at| {
            Rc::new(Compiled { file, beside, further, run_files, recipe: recipe.clone(), driver_text, began_at })
        };
        let began_at = Instant::now();
        let hints = recipe.hints.clone();
        let own_files = recipe.own_files();
        let source = recipe.text.clone().map_or_else(|| sources.own.clone(), Content::from);
        let source = script_encoding::corrected(&recipe.source, source).await?;
        if recipe.compile.is_empty() {
            let file = Rc::new(self.sandbox.put(&source).await?);
            return Ok(Compilation {
                result: Ok(compiled(file, began_at)),
                report: None,
                symptom: None,
                hints,
                own_files,
                cpu_ms: 0,
            });
        }
        let key = Key::new(recipe, &source, sources, program.spec.compiler_limits).await?;
        let recent = key.as_ref().and_then(|key| self.recent_programs.borrow().find(key));
        if let Some(RecentProgram { file, report, began_at }) = recent.filter(|made| sources.may_reuse(made.began_at)) {
            return Ok(Compilation {
                result: Ok(compiled(file, began_at)),
                report: Some(report),
                symptom: None,
                hints,
                own_files,
                cpu_ms: time.used_ms(),
            });
        }
        let limits = time.limits(program.spec.compiler_limits);
        let mut outcome = self.run_compiler(recipe, &source, &included, precompiled, limits).await?;
        let cpu_ms = time.add(outcome.milliseconds());
        let report = CompilerResult { time: outcome.milliseconds(), message: outcome.messages.concat() };
        let Some(file) = outcome.kept_file.take().filter(|_| outcome.end == End::Exited(0)).map(Rc::new) else {
            // An operator's own self-test may check more, such as a library without which javac can't find a symbol.
            let is_source_error = !recipe.language.is_customized() && source_error::is_reported(&report.message);
            let symptom = Some(match symptom_of_failure(&outcome, &report.message) {
                Symptom::Error if is_source_error => Symptom::SourceError,
                other => other,
            });
            return Ok(Compilation {
                result: Err(outcome.end),
                report: Some(report),
                symptom,
                hints,
                own_files,
                cpu_ms,
            });
        };
        if let Some(key) = key {
            let size = self.sandbox.get(&file, 0).await?.size;
            let recent = RecentProgram { file: Rc::clone(&file), report: report.clone(), began_at };
            self.recent_programs.borrow_mut().add(key, recent, size);
        }
        Ok(Compilation {
            result: Ok(compiled(file, began_at)),
            report: Some(report),
            symptom: None,
            hints,
            own_files,
            cpu_ms,
        })
    }

    /// Whatever this gives the compiler must be a part of [`Key`].
    pub(super) async fn run_compiler(
        &self,
        recipe: &Recipe,
        source: &Content,
        included: &[(String, Rc<File>)],
        precompiled: Option<(Precompiled, &File)>,
        limits: Limits,
    ) -> Result<Outcome, SandboxError> {
        let source = self.sandbox.put(source).await?;
        let testlib = match &recipe.testlib {
            Some(content) => Some(self.upload(content).await?),
            None => None,
        };
        let mut files = vec![(recipe.source.as_str(), &source)];
        files.extend(testlib.as_deref().map(|file| (Recipe::TESTLIB, file)));
        files.extend(included.iter().map(|(path, file)| (path.as_str(), &**file)));
        let message = Descriptor::Message(compiler_message::BYTES_MAX);
        let mut arguments = [&recipe.compile[..], &recipe.warnings].concat();
        let mut environment = recipe.compiler_environment();
        if let Some((kind, _)) = precompiled {
            kind.add_to(&mut arguments, &mut environment);
        }
        let command = Command {
            environment: &environment,
            files,
            large_file: precompiled.map(|(kind, file)| (kind.path(), file)),
            may_change_files: true,
            kept_file: Some(PROGRAM),
            ..Command::new(arguments, vec![Descriptor::Empty, message, Descriptor::Log], limits)
        };
        let [outcome] = self.run([command]).await?;
        Ok(outcome)
    }
}

pub(super) fn symptom_of_failure(compiler: &Outcome, message: &str) -> Symptom {
    match compiler.end {
        // A source cannot choose its compiler's exit code, so 137 is a shell's report of a kill.
        end @ End::Exited(_) if end.is_kill() || killed_pass::is_reported(message) => {
            Symptom::Killed { memory: compiler.memory }
        }
        _ => Symptom::of_end(compiler).unwrap_or(Symptom::Error),
    }
}
