//! The drill `cutover`: a judge under load shadows, compares, moves here in three steps and rolls back, while replicas and Redis are
//! killed. The steps are the operator's real commands.

mod bull;
mod judge;

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use futures_util::future::try_join_all;
use serde_json::Value;

use self::judge::{CONTEST, Judge, Row, problem, verdict};
use super::catalogue::{Drill, Kind, Size};
use super::environment::{DrillEnvironment, PREFIX};
use super::fault::Plan;
use super::oracle;
use super::oracle::status::Part;
use super::recorder::Recorder;
use super::report::{DrillFigure, DrillReport};
use super::run::{DrillParameters, note_deadlocks};
use super::waiting::{eventually, until, until_true};

pub(super) const DRILL: Drill = Drill {
    name: "cutover",
    boundary: "which of two pipelines judges a submission",
    what: "A site on Bull sends shadows, compares their verdicts, moves here in three steps and rolls back. \
           Meanwhile replicas and Redis are killed. Each submission must count once.",
    size: Size { count: 7_000, replicas: 2, seconds: 70.0 },
    dies_at_points: false,
    kind: Kind::Cutover,
};

/// The load has so many equal parts.
const PHASES: usize = 7;
/// With fewer, a phase could lack a kind of submission.
const COUNT_MIN: usize = 20 * PHASES;

struct Migration<'a> {
    parameters: &'a DrillParameters<'a>,
    environment: &'a DrillEnvironment,
    judge: Judge<'a>,
    record: Recorder<'a>,
}

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    ensure!(parameters.size.count >= COUNT_MIN, "it needs a --count of at least {COUNT_MIN}");
    let variables = parameters.is_short.then(|| ("JUDGE_RELAY_LOST_AFTER_MS".to_owned(), "10000".to_owned()));
    let plan = Plan { variables: variables.into_iter().collect(), breaks: Some(Part::Redis), ..Plan::default() };
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    let migration = Migration {
        parameters,
        environment: &environment,
        judge: Judge::new(parameters, environment.replicas.urls()),
        record: Recorder::start(parameters, &environment.database),
    };
    let began = Instant::now();
    let mut report = tokio::select! {
        report = Box::pin(migration.run()) => report?,
        () = bull::run(&environment.redis_url, &migration.judge) => bail!("the old pipeline has stopped"),
    };
    migration.record.add_to(&mut report);
    report.seconds = began.elapsed().as_secs_f64();
    report.violations.extend([environment.replicas.anomalies(), migration.judge.client.heard().anomalies].concat());
    report.violations.extend(environment.replicas.status.violations().await);
    note_deadlocks(&mut report, environment.keep_logs(parameters.logs).await?);
    Ok(report)
}

impl Migration<'_> {
    async fn run(&self) -> anyhow::Result<DrillReport> {
        self.command(&["cutover", "shadow"]).await?;
        self.under_load(0, async || self.kill_replica(0).await).await?;
        let shadows = self.judge.numbers(|_, row| row.mode.is_some());
        let differences = self.under_load(1, async || self.compare(&shadows).await).await?;
        self.under_load(2, async || self.command(&["cutover", "set", "--contest", CONTEST]).await).await?;
        self.under_load(3, async || {
            tokio::try_join!(self.command(&["cutover", "set", "--percent", "30"]), self.kill_redis())
        })
        .await?;
        self.under_load(4, async || {
            tokio::try_join!(self.command(&["cutover", "set", "--percent", "100"]), self.kill_replica(1))
        })
        .await?;
        // The load of a phase may have ended before its step, so one phase is entirely live.
        self.under_load(5, async || Ok(())).await?;
        self.until_none("select 'no verdict' where not exists (select from problem_stats_now)").await?;
        // The rollback then finds a backlog, beside the contest's jobs at the controller.
        self.command(&["lanes", "pause", "default"]).await?;
        let (handed_over, (), ()) = self
            .under_load(6, async || tokio::try_join!(self.roll_back(), self.kill_redis(), self.kill_replica(0)))
            .await?;
        self.command(&["lanes", "resume", "default"]).await?;
        let mut report = self.examine().await?;
        report.figures.push(DrillFigure::new("differences found, as planted", differences as f64, ""));
        report.figures.push(DrillFigure::new("handed over by the rollback", handed_over as f64, ""));
        Ok(report)
    }

    /// Submits one part of the load, and runs `step` once a third of it is answered.
    async fn under_load<T>(&self, phase: usize, step: impl AsyncFnOnce() -> anyhow::Result<T>) -> anyhow::Result<T> {
        let Size { count, seconds, .. } = self.parameters.size;
        let (first, end) = (count * phase / PHASES, count * (phase + 1) / PHASES);
        let load = try_join_all((first..end).map(async |number| {
            tokio::time::sleep(Duration::from_secs_f64(seconds * (number - first) as f64 / count as f64)).await;
            self.judge.submit(number).await
        }));
        let step = async {
            let has_begun = || self.judge.rows.borrow().len() >= first + (end - first) / 3;
            eventually(self.parameters, async || has_begun().then_some(()).context("the load is not answered")).await?;
            step().await
        };
        Ok(tokio::try_join!(load, Box::pin(step))?.1)
    }

    /// Runs a command of this program, and returns its JSON.
    async fn command(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        (self.parameters.say)(&format!("judge-relay {}", arguments.join(" ")));
        let mut command = Command::new(std::env::current_exe()?);
        command.args(arguments).arg("--json").current_dir(self.parameters.logs);
        command.env_clear().env("DATABASE_URL", self.environment.database.url());
        let output = tokio::task::spawn_blocking(move || command.output()).await??;
        ensure!(output.status.success(), "{arguments:?} failed: {output:?}");
        Ok(serde_json::from_slice(&output.stdout)?)
    }

    async fn kill_replica(&self, number: usize) -> anyhow::Result<()> {
        let replicas = &self.environment.replicas;
        replicas.kill_and_start(number % replicas.count()).await?;
        self.record.fault("SIGKILL of a replica").await
    }

    async fn kill_redis(&self) -> anyhow::Result<()> {
        self.environment.kill_and_start_redis().await?;
        self.record.fault("SIGKILL of Redis").await
    }

    async fn until_none(&self, sql: &str) -> anyhow::Result<()> {
        until_true(self.parameters, &self.environment.database, &format!("not exists ({sql})")).await
    }

    /// Attaches the old verdicts of these shadows, and checks that the report has exactly their differences.
    async fn compare(&self, shadows: &BTreeSet<usize>) -> anyhow::Result<usize> {
        let line = |number: &usize| Some(format!("{number};{}\r\n", self.judge.rows.borrow()[number].old_verdict?));
        let lines = eventually(self.parameters, async || {
            shadows.iter().map(line).collect::<Option<String>>().context("the old pipeline has not judged all shadows")
        });
        std::fs::write(self.parameters.logs.join("old-verdicts.csv"), format!("id;status\r\n{}", lines.await?))?;
        self.command(&["cutover", "attach", "old-verdicts.csv"]).await?;
        self.until_none(
            "select id::text from submissions join submission_keys using (idempotency_key)
             where old_verdict is not null and state in ('pending', 'judging')",
        )
        .await?;
        let report = self.command(&["cutover", "report"]).await?;
        let planted =
            self.judge.numbers(|number, row| shadows.contains(&number) && row.old_verdict != Some(verdict(number)));
        let is_right = numbers(&report["differences"], |_| true) == planted
            && report["agreement"]["same"] == shadows.len() - planted.len();
        ensure!(is_right, "of {} shadows, {planted:?} differ, but the report is {report}", shadows.len());
        Ok(planted.len())
    }

    /// Rolls back, and queues in the old pipeline what the command lists for that.
    async fn roll_back(&self) -> anyhow::Result<usize> {
        let open: Vec<String> = self.judge.open_in_old_pipeline().iter().map(usize::to_string).collect();
        std::fs::write(self.parameters.logs.join("old-open.csv"), format!("id\n{}", open.join("\n")))?;
        let list = self.command(&["cutover", "rollback", "--old-open", "old-open.csv"]).await?;
        let to_queue = numbers(&list["submissions"], |line| line["action"] == "queue");
        ensure!(!to_queue.is_empty(), "the rollback lists nothing, although a lane is paused: {list}");
        to_queue.iter().for_each(|number| self.judge.queue_in_old_pipeline(*number));
        Ok(to_queue.len())
    }

    async fn examine(&self) -> anyhow::Result<DrillReport> {
        let (judge, environment) = (&self.judge, self.environment);
        let mut violations = Vec::new();
        let answered = Vec::from_iter(judge.numbers(|_, row| row.mode.is_some()));
        for numbers in answered.chunks(32) {
            for (number, mode) in
                numbers.iter().zip(try_join_all(numbers.iter().map(|number| judge.ask(*number))).await?)
            {
                if judge.rows.borrow()[number].mode.as_ref() != Some(&mode) {
                    violations.push(format!("submission {number} changed to {mode} when it was sent again"));
                }
            }
        }
        self.until_none("select id::text from submissions where state in ('pending', 'judging')").await?;
        self.until_none("select 'queued' from event_log_queue").await?;
        until("the old pipeline's last verdict", async || judge.open_in_old_pipeline().is_empty().then_some(()))
            .await?;
        eventually(self.parameters, async || {
            let connection = environment.database.connection().await?;
            let found = oracle::settled(&connection.client, Some((&environment.redis_url, PREFIX))).await?;
            ensure!(found.is_empty(), "{}", found.join("; "));
            judge.read_feed().await
        })
        .await?;

        let verdicts = |row: &Row| row.live_verdicts.len() + usize::from(row.old_verdict.is_some());
        let (lost, doubled) = (judge.numbers(|_, row| verdicts(row) == 0), judge.numbers(|_, row| verdicts(row) > 1));
        violations.extend(lost.iter().map(|number| format!("neither pipeline judged submission {number}")));
        violations.extend(doubled.iter().map(|number| format!("submission {number} was counted twice")));
        violations.extend(self.recount().await?);
        let figure =
            |name, matches: fn(usize, &Row) -> bool| DrillFigure::new(name, judge.numbers(matches).len() as f64, "");
        let submissions = judge.rows.borrow().len() as u64;
        Ok(DrillReport {
            submissions,
            judged: submissions - lost.len() as u64,
            lost: lost.len() as u64,
            doubled: doubled.len() as u64,
            figures: vec![
                figure("counted from the old pipeline", |_, row| row.old_verdict.is_some()),
                figure("counted from judge-relay", |_, row| !row.live_verdicts.is_empty()),
                figure("keys cancelled after a timeout", |_, row| row.is_key_cancelled),
                figure("cancels refused because of a verdict", |_, row| row.mode.is_none() && !row.is_key_cancelled),
            ],
            violations,
            ..DrillReport::default()
        })
    }

    /// Compares the service's counters, of all tenants, with the live verdicts that the judge has received.
    async fn recount(&self) -> anyhow::Result<Option<String>> {
        let sql = "select concat_ws(' ', problem_id, submits, accepts) from problem_stats_now order by problem_id";
        let counted = self.environment.database.ask(sql).await?;
        let mut recounted: BTreeMap<String, (usize, usize)> = BTreeMap::new();
        for number in self.judge.numbers(|_, row| !row.live_verdicts.is_empty()) {
            let (submits, accepts) = recounted.entry(problem(number)).or_default();
            *submits += 1;
            *accepts += usize::from(verdict(number) == "accepted");
        }
        let recounted: Vec<String> =
            recounted.iter().map(|(problem, (all, accepts))| format!("{problem} {all} {accepts}")).collect();
        Ok((counted != recounted).then(|| format!("the counters are {counted:?}, but a recount gives {recounted:?}")))
    }
}

/// The numbers of the matching submissions in a command's list.
fn numbers(list: &Value, matches: impl Fn(&Value) -> bool) -> BTreeSet<usize> {
    let lines = list.as_array().into_iter().flatten().filter(|line| matches(line));
    lines.filter_map(|line| line["external_id"].as_str()?.parse().ok()).collect()
}
