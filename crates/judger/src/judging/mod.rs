//! Judges one job in one sandbox: get the data, compile, and run the cases in order.

mod cases;
mod icpc;
mod rulings;
mod runner;

use anyhow::Context;
use runner::Executable;
pub use runner::Runner;

use crate::job::{Job, Policy};
use crate::report::{JobReport, Kind};
use crate::sandbox::SandboxError;
use crate::test_data::{TestData, normalised};

/// Why a job has no verdict.
enum Stop {
    /// Another sandbox may succeed.
    Sandbox(SandboxError),
    /// The request or its files are at fault.
    Job(anyhow::Error),
}

impl From<SandboxError> for Stop {
    fn from(error: SandboxError) -> Stop {
        Stop::Sandbox(error)
    }
}

impl From<anyhow::Error> for Stop {
    fn from(error: anyhow::Error) -> Stop {
        Stop::Job(error)
    }
}

/// Awaits `compiled` before the first case. After an error, the job may be repeated anywhere.
pub async fn judge(
    job: &Job,
    runner: &Runner,
    data: &TestData,
    compiled: impl AsyncFn(),
) -> Result<JobReport, SandboxError> {
    let mut result = judge_once(job, runner, data, &compiled).await;
    if matches!(result, Err(Stop::Sandbox(SandboxError::FileGone))) {
        runner.forget_files();
        result = judge_once(job, runner, data, &compiled).await;
    }
    match result {
        Ok(report) => Ok(report),
        Err(Stop::Job(error)) => Ok(JobReport::system_error(job, &format!("{error:#}"))),
        Err(Stop::Sandbox(error)) => Err(error),
    }
}

async fn judge_once(job: &Job, runner: &Runner, data: &TestData, compiled: &impl AsyncFn()) -> Result<JobReport, Stop> {
    let service = job.service_files.as_deref();
    let archive = match &job.data {
        Some(file) => Some(data.archive(file, service).await.context("data")?),
        None => None,
    };
    let file = async |name: &String| match job.files.get(name) {
        Some(file) => data.file(file, service).await.with_context(|| format!("dynamic file {name}")),
        None => (archive.as_ref().and_then(|archive| archive.get(&normalised(name)).cloned()))
            .with_context(|| format!("a case names the file {name}, which is neither in data nor in dynamicFiles")),
    };

    let (mut report, mut executables) = (JobReport::default(), Vec::new());
    for program in job.programs() {
        let source = data.file(&program.source, service).await;
        let source = source.with_context(|| format!("judge.{}.source", program.role))?;
        let compilation = runner.compile(program, &source).await?;
        report.extra.extend(compilation.report.map(|compiler| (program.role, compiler)));
        match compilation.file {
            Ok(file) => executables.push(Executable { program, file }),
            Err(end) if program.role == "user" => return Ok(report.filled(job, rulings::of_compiler(end))),
            Err(_) => return Ok(report.filled(job, Kind::SystemCompileError)),
        }
    }

    compiled().await;
    for case in &job.test.cases {
        let (input, expected) = (file(&case.input).await?, file(&case.output).await?);
        report.add(job, cases::run(runner, &job.rules, &executables[0], executables.get(1), &input, &expected).await?);
        if job.test.policy == Policy::Fuse && report.kind() != Kind::Accepted {
            break;
        }
    }
    Ok(report.filled(job, Kind::Unjudged))
}
