//! The precompiled files of one sandbox. The first job that could use one starts its build, and no job waits for it.
//!
//! If a file may have caused a compile error, the judger recompiles without it.

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use judge_relay_judging::job::Limits;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::Runner;
use crate::languages::{BuildPlan, Precompiled};
use crate::sandbox::Descriptor::{Discard, Empty, Message};
use crate::sandbox::{Command, End, File, PROGRAM, SandboxError};

/// One header for each of the three standards that are tried, and one for other flags. Additional sets of flags don't
/// get a file, because replacing one would cost more than a compilation saves.
const FILES_PER_KIND_MAX: usize = 4;
const BUILD_LIMITS: Limits = Limits { cpu_ms: 60_000, memory_bytes: 2 << 30, output_bytes: 256 << 20 };
const MESSAGE_BYTES: usize = 300;
/// How long no file of a kind is built after a failed build, or after the sandbox has lacked room.
const PAUSE: Duration = Duration::from_secs(30 * 60);

#[derive(Clone, Copy)]
pub enum Purpose {
    FirstTry,
    /// Its file only makes compile errors quicker, so it never takes the last place.
    Retry,
}

#[derive(Default)]
pub struct PrecompiledFiles {
    built: HashMap<BuildPlan, Rc<File>>,
    /// A build runs beside the slots, so there is only one at a time.
    build: Option<Build>,
    paused_until: HashMap<Precompiled, Instant>,
    is_forbidden: bool,
}

/// Dropping this ends the compiler.
struct Build {
    plan: BuildPlan,
    task: JoinHandle<Result<Option<File>, SandboxError>>,
}

impl Drop for Build {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl PrecompiledFiles {
    pub fn clear(&mut self) {
        self.build = None;
        self.built.clear();
    }

    pub fn pause_all(&mut self) {
        for kind in Precompiled::ALL {
            self.pause(kind);
        }
    }

    fn pause(&mut self, kind: Precompiled) {
        self.paused_until.insert(kind, Instant::now() + PAUSE);
    }

    fn take_finished_build(&mut self) {
        let Some(build) = &mut self.build else { return };
        let kind = build.plan.kind;
        match (&mut build.task).now_or_never() {
            None => return,
            Some(Ok(Ok(file))) => self.built.extend(file.map(|file| (build.plan.clone(), Rc::new(file)))),
            Some(_) => self.pause(kind),
        }
        self.build = None;
    }

    fn may_build(&self, kind: Precompiled, purpose: Purpose) -> bool {
        let places = match purpose {
            Purpose::FirstTry => FILES_PER_KIND_MAX,
            Purpose::Retry => FILES_PER_KIND_MAX - 1,
        };
        let taken = self.built.keys().filter(|plan| plan.kind == kind).count();
        let is_paused = self.paused_until.get(&kind).is_some_and(|end| Instant::now() < *end);
        !is_paused && !self.is_forbidden && self.build.is_none() && taken < places
    }
}

impl Runner {
    /// `None` if the source must be compiled without the file. That is never an error.
    pub(super) fn precompiled_file(&self, plan: BuildPlan, purpose: Purpose) -> Option<Rc<File>> {
        let mut files = self.precompiled_files.borrow_mut();
        files.take_finished_build();
        let file = files.built.get(&plan).cloned();
        if file.is_none() && files.may_build(plan.kind, purpose) {
            files.build = Some(self.start_build(plan));
        }
        file
    }

    /// Forbidding ends the running build. A later job starts it again.
    pub fn forbid_precompiling(&self, is_forbidden: bool) {
        let mut files = self.precompiled_files.borrow_mut();
        files.is_forbidden = is_forbidden;
        files.build.take_if(|build| is_forbidden && !build.task.is_finished());
    }

    pub fn is_precompiling(&self) -> bool {
        self.precompiled_files.borrow().build.as_ref().is_some_and(|build| !build.task.is_finished())
    }

    fn start_build(&self, plan: BuildPlan) -> Build {
        let runner = Runner::new(self.name.clone(), Arc::clone(&self.sandbox), 0);
        let task_plan = plan.clone();
        #[expect(clippy::disallowed_methods, reason = "`Build` owns the task, and a panic counts as a failed build")]
        let task = actix::spawn(async move {
            runner.precompile(&task_plan).await.inspect_err(|error| {
                log::warn!("sandbox {} can't {}: {error}", runner.name, task_plan.kind.loss());
            })
        });
        Build { plan, task }
    }

    /// `None` if g++ doesn't know a submission's flag, which says nothing about the sandbox.
    async fn precompile(&self, plan: &BuildPlan) -> Result<Option<File>, SandboxError> {
        let source = self.sandbox.put(&plan.source.to_owned().into()).await?;
        let descriptors = vec![Empty, Discard, Message(MESSAGE_BYTES)];
        let command = Command {
            environment: &plan.environment,
            files: vec![(&plan.source_name, &source)],
            kept_file: Some(PROGRAM),
            ..Command::new(plan.command.clone(), descriptors, BUILD_LIMITS.into())
        };
        let [outcome] = self.run([command]).await?;
        let message = outcome.messages.concat();
        match (outcome.end, outcome.kept_file) {
            (End::Exited(0), Some(file)) => Ok(Some(file)),
            _ if message.contains("unrecognized command") => Ok(None),
            (end, _) => Err(SandboxError::Failed(format!("the compiler {end}: {message:?}"))),
        }
    }
}
