//! The CPU time of a small job, for the judger, the local sandbox and the programs together.

use anyhow::ensure;

use super::bare::{self, Bare};
use super::catalogue::SMALL_JOBS;
use super::{submission, upload, write_cases};
use crate::bench::environment::BenchEnvironment;
use crate::bench::load::{self, Clients, Job};
use crate::bench::report::Figure;
use crate::bench::{BenchSettings, processor_time};

pub const TITLE: &str = "a small job in Python, CPU ms";

pub async fn measure(here: &BenchEnvironment, options: &BenchSettings, judger_id: u32) -> anyhow::Result<Figure> {
    let count = SMALL_JOBS.len() * options.programs;
    let job_of = |number: usize| &SMALL_JOBS[number % SMALL_JOBS.len()];
    let problem = tempfile::tempdir()?;
    let (first, _) = &SMALL_JOBS[0];
    write_cases(first, first.cases, problem.path())?;
    upload(here, first, problem.path())?;
    let clients = Clients::new(&here.urls, count, Job::default());
    let judge = async |number| {
        let (workload, verdict) = job_of(number);
        clients.judge(&submission(workload, "model"), verdict).await
    };
    let run_bare = |number| {
        let (workload, verdict) = job_of(number);
        ensure!(Bare::new(workload)?.succeeds()? == (*verdict == "accepted"), "a bare program does not get {verdict}");
        Ok(())
    };
    let of_judger =
        || anyhow::Ok(processor_time::of_process(judger_id)? + processor_time::of_ended_children(judger_id)?);
    let of_bare = || processor_time::of_ended_children(std::process::id());
    let mut judged_ms = Vec::new();
    let mut bare_ms = Vec::new();
    for _ in 0..options.rounds {
        let before = of_bare()?;
        bare::on_all_cores(count, run_bare)?;
        bare_ms.push((of_bare()? - before) / count as f64);
        let before = of_judger()?;
        load::all(0, count, count, &judge).await?;
        judged_ms.push((of_judger()? - before) / count as f64);
    }
    let note = format!("{count} submissions at once with one case each, half of which fail; without the service");
    Ok(Figure::in_rounds("judger/small_job_cpu_ms", TITLE, judged_ms, bare_ms).note(note))
}
