//! Measures the cost of an idle replica: CPU time and queries.

use std::time::Duration;

use anyhow::Context;

use super::end_to_end::{journey, verify};
use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, Job};
use super::report::Figure;
use super::{BenchSettings, ProgressSink};

/// PostgreSQL records every statement and who sent it: its own statistics are late and count transactions only.
const LOG: [(&str, &str); 2] = [("log_statement", "all"), ("log_line_prefix", "%a|")];
/// The `application_name` of the service's connections.
const SERVICE: &str = "judge-relay";
/// A replica keeps polling quickly for some seconds after its last work. That does not count as idle.
const SETTLES: Duration = Duration::from_secs(10);
/// The number of warm-up submissions.
const BEFORE: usize = 20;

/// Measures a replica that has worked and has nothing left to do.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let here = BenchEnvironment::start(Plan { postgres: LOG.to_vec(), ..Plan::of(options) }).await?;
    journey(&here, &Clients::new(&here.urls, 4, Job::default()), 0, BEFORE, 4).await?;
    tokio::time::sleep(SETTLES).await;
    let seconds = options.idle_seconds;
    progress(&format!("idle: doing nothing for {seconds} s"));
    let (processor, statements, commands) = (here.processor_time()?, statements(&here)?, commands(&here)?);
    tokio::time::sleep(Duration::from_secs(seconds)).await;
    let used = here.processor_time()? - processor;
    let per_second = |now: f64, before: f64| (now - before) / seconds as f64;
    let statements = per_second(self::statements(&here)?, statements);
    // One of the commands is this query itself.
    let commands = per_second(self::commands(&here)? - 1.0, commands);
    verify(&here, BEFORE).await?;
    let percent = |milliseconds: f64| milliseconds / 10.0 / seconds as f64;
    let stores = format!("for it PostgreSQL {:.2} %, Redis {:.2} %", percent(used.postgres), percent(used.redis));
    let parts =
        format!("{statements:.1} statements of PostgreSQL, {commands:.1} commands of Redis, those in scripts included");
    Ok(vec![
        Figure::alone("idle/processor_percent", "idle replica, % of a core", percent(used.service)).note(stores),
        Figure::alone("idle/questions", "  questions to the stores per second", statements + commands).note(parts),
    ])
}

/// Statements that the service has sent up to now, the begins and ends of transactions among them.
fn statements(here: &BenchEnvironment) -> anyhow::Result<f64> {
    let log = std::fs::read(here.postgres.directory().join("server.log")).context("PostgreSQL's log cannot be read")?;
    let is_statement = |line: &&str| {
        line.starts_with(SERVICE) && (line.contains("LOG:  execute ") || line.contains("LOG:  statement: "))
    };
    Ok(String::from_utf8_lossy(&log).lines().filter(is_statement).count() as f64)
}

/// Commands that Redis has executed up to now, for anyone.
fn commands(here: &BenchEnvironment) -> anyhow::Result<f64> {
    let statistics = here.redis.tell("INFO stats")?;
    let count = statistics.lines().find_map(|line| line.strip_prefix("total_commands_processed:")?.trim().parse().ok());
    count.context("Redis does not say how many commands it has carried out")
}
