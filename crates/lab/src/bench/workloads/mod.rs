//! The time from submitting a program to its verdict on an idle installation, for typical problems.

mod bare;
mod catalogue;
mod class;
pub(super) mod small_jobs;

use std::fs;
use std::path::{Path, PathBuf};

use bare::Bare;
use catalogue::{Check, WORKLOADS, Workload};
use serde_json::{Value, json};
use uuid::Uuid;

use super::environment::BenchEnvironment;
use super::load::Clients;
use super::report::Figure;
use super::rounds::timed;
use super::{BenchSettings, ProgressSink, median};

const JURY_SOURCE: &str = "jury.c";
/// A precompiled file is ready after about this many compilations without it.
const WARM_UPS: usize = 3;

/// The languages of the workloads that this machine can run.
pub(super) fn languages() -> impl Iterator<Item = &'static str> {
    let all = WORKLOADS.iter().map(|workload| &workload.language);
    all.filter(|language| bare::is_installed(language)).map(|language| language.name)
}

pub(super) async fn measure(
    here: &BenchEnvironment,
    clients: &Clients,
    options: &BenchSettings,
    progress: ProgressSink<'_>,
) -> anyhow::Result<Vec<Figure>> {
    let mut figures = Vec::new();
    for workload in WORKLOADS {
        if bare::is_installed(&workload.language) {
            progress(workload.title);
            figures.extend(measure_one(here, clients, options, workload).await?);
        } else {
            progress(&format!("{}: left out, because {} is not installed", workload.title, workload.language.name));
        }
    }
    progress(class::TITLE);
    figures.push(class::measure(here, options).await?);
    Ok(figures)
}

async fn measure_one(
    here: &BenchEnvironment,
    clients: &Clients,
    options: &BenchSettings,
    workload: &Workload,
) -> anyhow::Result<Vec<Figure>> {
    // A small --count shortens the workloads by the same share.
    let cases = (workload.cases * options.programs).div_ceil(BenchSettings::default().programs);
    let problem = tempfile::tempdir()?;
    let inputs = write_cases(workload, cases, problem.path())?;
    upload(here, workload, problem.path())?;
    let bare = Bare::new(workload)?;

    let verdict = if workload.compiles { "accepted" } else { "compile_error" };
    let judge = async || clients.judge(&submission(workload, "bench"), verdict).await;
    let first = timed(judge()).await?;
    if workload.precompiles {
        for _ in 0..WARM_UPS {
            judge().await?;
        }
    }
    let mut judged_ms = Vec::new();
    let mut bare_ms = Vec::new();
    for _ in 0..options.rounds {
        bare_ms.push(timed(async { bare.judge(&inputs) }).await? * 1e3);
        judged_ms.push(timed(judge()).await? * 1e3);
    }
    let id = format!("judger/{}_ms", workload.id);
    let mut note = format!("the first submission, which fills the caches, took {first:.1} s");
    if cases < workload.cases {
        note.push_str(&format!("; only {cases} of the cases"));
    }
    let first_id = format!("judger/{}_first_ms", workload.id);
    let cold = Figure::beside(&first_id, "  its first submission, ms", first * 1e3, median(&bare_ms));
    let warm = Figure::in_rounds(&id, &format!("{}, ms", workload.title), judged_ms, bare_ms).note(note);
    Ok(if workload.precompiles { vec![warm, cold] } else { vec![warm] })
}

fn submission(workload: &Workload, user: &str) -> Value {
    let mark = if workload.repeats_source { Uuid::nil() } else { Uuid::new_v4() };
    let source = format!("{}{} {mark}\n", workload.source, workload.language.comment);
    json!({"problem_id": workload.id, "user_id": user, "language": workload.language.name, "source": source})
}

/// Returns the paths of the inputs.
fn write_cases(workload: &Workload, cases: usize, folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut inputs = Vec::new();
    for index in 0..cases {
        let case = (workload.case)(index);
        let input = folder.join(format!("{}.in", index + 1));
        fs::write(&input, case.input)?;
        fs::write(input.with_extension("out"), case.answer)?;
        inputs.push(input);
    }
    Ok(inputs)
}

fn upload(here: &BenchEnvironment, workload: &Workload, folder: &Path) -> anyhow::Result<()> {
    let mut options = vec!["--time-limit-ms", "10000"];
    let jury = match workload.check {
        Check::Comparison => None,
        Check::Checker(source) => Some(("--checker", source)),
        Check::Interactor(source) => Some(("--interactor", source)),
    };
    if let Some((option, source)) = jury {
        fs::write(folder.join(JURY_SOURCE), source)?;
        // A trial would compile the program before the measurement begins.
        options.extend([option, JURY_SOURCE, "--skip-trial"]);
    }
    here.upload(workload.id, folder, &options)
}
