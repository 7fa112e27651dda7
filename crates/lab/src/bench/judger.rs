//! Cases per second of real programs, and the time of one run: through the service and `judge-relay judger`, and in the
//! same sandbox called directly. The [`workloads`] add the time to a verdict.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use clap::Parser;
use judge_relay_judger::{Options, judge_directly};
use serde_json::json;

use super::end_to_end::just_before;
use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, Job, NUMBER_MARK};
use super::report::Figure;
use super::rounds::{Effort, Rounds};
use super::workloads::small_jobs;
use super::{BenchSettings, ProgressSink, TENANT, median, processor_time, workloads};
use crate::judger::PrivateJudger;
use crate::programs::{ONE_LINE, TRIVIAL};
use crate::sql::{baseline, totals};

const CASES: usize = 20;
/// The service is asked rarely, because the questions take processor time from the programs. Its own timestamps count.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// The service is idle for this long before each run.
const PAUSE_BEFORE_RUN: Duration = Duration::from_millis(200);
const RUNS_MAX: usize = 51;

/// Both sides compile the program once for each submission, and use as many slots as this machine has cores.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let count = options.programs;
    let slots = std::thread::available_parallelism()?.to_string();
    let languages = [TRIVIAL.language, ONE_LINE.language].into_iter().chain(workloads::languages());
    let languages = languages.collect::<Vec<_>>().join(",");
    let arguments = ["--sandbox", &options.sandbox, "--slots", &slots, "--only-languages", &languages];
    let direct = Options::try_parse_from([&["judger"], &arguments[..]].concat())?;
    let mut judger = PrivateJudger::start(std::env::current_exe()?, &arguments, None)?;
    judger.until_ready().await?;
    let mut here = BenchEnvironment::without_service(Plan::of(options)).await?;
    here.serve(1, &[("HENG_BASE_URL", judger.base_url())]).await?;
    let job = job_with_new_sources();
    let requests: Vec<String> = (0..count).map(|number| job.request_of(number)).collect();
    let clients = Clients::new(&here.urls, 1, job);

    let through_service = async |round: usize| {
        let first = just_before();
        clients.submit_batch(round * count..(round + 1) * count).await?;
        let judged = async || {
            tokio::time::sleep(LOOK_EVERY).await;
            Ok(baseline::judged(&here.pool, TENANT, first).await?.judged)
        };
        here.until("verdicts", i64::try_from(count)?, judged).await?;
        Ok(Effort::of(baseline::judged(&here.pool, TENANT, first).await?.seconds))
    };
    let directly = async |_| Ok(Effort::of(judge_directly(&direct, &requests).await?.as_secs_f64()));
    let part = ("judger", "real programs, cases", count * CASES);
    let judger_id = judger.process_id().context("the judger has ended")?;
    let used_before_ms = processor_time::of_process(judger_id)?;
    let rounds = Rounds::run(part, options, progress, through_service, directly).await?;
    let used_ms = processor_time::of_process(judger_id)? - used_before_ms;

    let totals = totals::read(&here.pool).await?;
    let found = [totals.verdicts.get("accepted").copied(), Some(totals.attempts)];
    let wanted = count * options.rounds;
    ensure!(found == [i64::try_from(wanted).ok(); 2], "{found:?} accepted submissions and attempts, not {wanted}");
    let sandbox = if options.sandbox == "local" { "the local sandbox" } else { "go-judge" };
    let note = format!("{count} submissions in C with {CASES} cases each, {slots} slots of {sandbox}");
    let mut figures = vec![rounds.speed().note(note).scale(count), capacity(wanted * CASES, used_ms)];
    figures.extend(time_of_run(&clients, &direct, count.min(RUNS_MAX)).await?);
    figures.extend(workloads::measure(&here, &clients, options, progress).await?);
    // The programs of a go-judge are no children of the judger.
    if options.sandbox == "local" {
        progress(small_jobs::TITLE);
        figures.push(small_jobs::measure(&here, options, judger_id).await?);
    }
    Ok(figures)
}

/// The judger would not compile the same source again.
fn job_with_new_sources() -> Job {
    let mut request = TRIVIAL.request(CASES);
    request["judge"]["user"]["source"]["content"] = format!("{}\n// {NUMBER_MARK}\n", TRIVIAL.source).into();
    Job { request: request.to_string(), lanes: Vec::new() }
}

/// One thread of the judger drives all sandboxes, so the judger is at its limit when it uses a whole core.
fn capacity(cases: usize, processor_ms: f64) -> Figure {
    let per_second = cases as f64 * 1e3 / processor_ms.max(1.0);
    Figure::alone("judger/fed_per_second", "  cases/s that one judger can feed", per_second)
        .note("from the judger's own processor time for each case, without the sandbox and the programs")
}

/// Runs and direct calls take turns, so that other load on the machine affects both.
async fn time_of_run(clients: &Clients, direct: &Options, count: usize) -> anyhow::Result<[Figure; 2]> {
    let cases = json!([{"input": "1 2\n", "expected_output": "3\n"}]);
    let body = json!({"language": ONE_LINE.language, "source": ONE_LINE.source, "cases": cases});
    let requests = [ONE_LINE.request(1).to_string()];
    let mut runs = Vec::new();
    let mut alone = Vec::new();
    for _ in 0..count {
        alone.push(judge_directly(direct, &requests).await?.as_secs_f64() * 1e3);
        tokio::time::sleep(PAUSE_BEFORE_RUN).await;
        let began = Instant::now();
        clients.run(&body).await?;
        runs.push(began.elapsed().as_secs_f64() * 1e3);
    }
    Ok([
        Figure::beside("judger/run_ms", "a run of one line of Python, median ms", median(&runs), median(&alone)),
        Figure::alone(
            "judger/run_added_ms",
            "  ms more than the sandbox alone",
            (median(&runs) - median(&alone)).max(0.0),
        )
        .scale(count),
    ])
}
