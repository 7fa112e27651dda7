//! The drill `real-programs`: `judge-relay judger` compiles and runs programs in two sandboxes, while it, a sandbox and a replica are
//! killed, and a sandbox is impaired. Each sandbox offers go-judge's API on top of the local sandbox.

mod class;
mod impairments;
mod sleepers;

use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use anyhow::{anyhow, ensure};
use serde_json::json;

use super::catalogue::{Drill, Kind, Size};
use super::client::{Client, Submission};
use super::environment::DrillEnvironment;
use super::fault::Plan;
use super::oracle::status::{Part, known_problems};
use super::recorder::Recorder;
use super::report::DrillReport;
use super::run::{DrillParameters, note_deadlocks, summary};
use super::waiting::{eventually, until_true};
use crate::judger::PrivateJudger;
use crate::ports::free_port;
use crate::programs::QUICK;
use crate::replica::Replica;
use crate::spawning::SpawningThread;

pub(super) const DRILL: Drill = Drill {
    name: "real-programs",
    boundary: "the judger and its sandboxes",
    what: "Real programs are judged while the judger, a sandbox and a replica are killed, and while a sandbox \
           is faulty. A contest submission must overtake a backlog and programs that sleep, and a class must not \
           wait for the mistakes of three users.",
    size: Size { count: 400, replicas: 2, seconds: 60.0 },
    dies_at_points: false,
    kind: Kind::RealPrograms,
};

/// The backlog and each kill have their share of the submissions. Those of the other stages come on top.
const STAGES: usize = 4;
/// A smaller share could be judged before its stage's fault.
const SHARE_MIN: usize = 20;
/// Items of one request.
const BATCH: usize = 100;
const BOTH_SLOTS_BUSY: &str =
    "(select count(*) from judge_attempts where finished_at is null and progress_at is not null) >= 2";
const ALL_ENDED: &str = "not exists (select from submissions where state in ('pending', 'judging'))";

/// Serves as one of the drill's sandboxes until the process is killed. Must be called inside an actix system.
pub async fn serve_sandbox(port: u16) -> anyhow::Result<()> {
    let _stand_in = judge_relay_judger::stand_in::serve(TcpListener::bind((Ipv4Addr::LOCALHOST, port))?)?;
    std::future::pending().await
}

/// Starts a sandbox as a process, whose files go into `directory`. Returns it with its URL.
fn sandbox(number: usize, directory: &Path, logs: &Path) -> anyhow::Result<(Replica, String)> {
    let (name, port) = (format!("sandbox-{number}"), free_port()?.to_string());
    let (spawner, log) = (Arc::new(SpawningThread::start(&name)?), logs.join(format!("{name}.log")));
    let variables = vec![("TMPDIR".to_owned(), directory.to_string_lossy().into_owned())];
    let mut process = Replica::of_command(name, None, &["drill", "sandbox", &port], variables, spawner, log);
    process.start()?;
    Ok((process, format!("http://127.0.0.1:{port}")))
}

/// Fails if no local sandbox works on this machine.
pub(super) fn check_sandbox() -> anyhow::Result<()> {
    judge_relay_judger::check_local_sandbox(judge_relay_judger::Isolation::ANY).map_err(|why| anyhow!(why))?;
    Ok(())
}

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let directory = tempfile::tempdir()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let first_url = format!("http://{}", listener.local_addr()?);
    let first = judge_relay_judger::stand_in::serve(listener)?;
    let (mut second, second_url) = sandbox(2, directory.path(), parameters.logs)?;
    let options = ["--sandbox", &first_url, "--sandbox", &second_url, "--slots", "1", "--only-languages", "c,python"];
    let mut judger = PrivateJudger::start(std::env::current_exe()?, &options, Some(parameters.logs))?;
    judger.until_ready().await?;
    let plan = Plan {
        variables: vec![("HENG_BASE_URL".to_owned(), judger.base_url())],
        breaks: Some(Part::Judge),
        ..Plan::default()
    };
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    let client = Client::new(environment.replicas.urls());
    let record = Recorder::start(parameters, &environment.database);
    let stages = Stages { parameters, environment, client, began: SystemTime::now(), record };

    stages.until_working_sandboxes(2).await?;
    stages.overtake().await?;
    stages.pass_sleepers().await?;
    stages.judge_class().await?;
    stages.kill_sandbox(&mut second).await?;
    stages.kill_judger(&mut judger).await?;
    stages.kill_replica().await?;
    stages.impair(&first).await?;
    judger.check_running()?;
    stages.count_wrong_verdicts().await?;
    stages.examine().await
}

struct Stages<'a> {
    parameters: &'a DrillParameters<'a>,
    environment: DrillEnvironment,
    client: Client,
    began: SystemTime,
    record: Recorder<'a>,
}

impl Stages<'_> {
    async fn overtake(&self) -> anyhow::Result<()> {
        let backlog = self.fill("rejudge").await?;
        let id = self.client.submit(&self.submission("contest", 0)).await?;
        self.until(ALL_ENDED).await?;
        let of_backlog = |condition| {
            format!("select count(*) from submissions s, submissions contest where contest.id = '{id}' and {condition}")
        };
        let waiting = self.number(&of_backlog("s.lane = 'rejudge' and s.judged_at > contest.created_at")).await?;
        let overtaken = self.number(&of_backlog("s.lane = 'rejudge' and s.judged_at > contest.judged_at")).await?;
        self.record.figure("backlog when a contest submission arrived", waiting, "");
        self.record.figure("verdicts before the contest submission's", waiting - overtaken, "");
        // Those that run, those in the judger's queue, and those that the other slot judges meanwhile.
        if waiting - overtaken > (backlog as f64 / 2.0).min(15.0) || overtaken == 0.0 {
            self.record.violation(format!("a contest submission overtook only {overtaken} of {waiting}"));
        }
        Ok(())
    }

    async fn kill_sandbox(&self, sandbox: &mut Replica) -> anyhow::Result<()> {
        self.fill("default").await?;
        sandbox.kill()?;
        self.record.fault("SIGKILL of a sandbox").await?;
        self.until_working_sandboxes(1).await?;
        self.until(ALL_ENDED).await?;
        let repeated = self.repeated().await?;
        if repeated > 0.0 {
            self.record.violation(format!("the service had to repeat {repeated} jobs after a sandbox died"));
        }
        sandbox.start()?;
        self.until_working_sandboxes(2).await
    }

    async fn kill_judger(&self, judger: &mut PrivateJudger) -> anyhow::Result<()> {
        self.fill("default").await?;
        judger.kill()?;
        self.record.fault("SIGKILL of the judger").await?;
        self.until("(select state from controller_state) = 'unreachable'").await?;
        let started = Instant::now();
        let now = self.number("select extract(epoch from clock_timestamp())").await?;
        judger.start_again()?;
        self.until(&format!(
            "not exists (select from submissions s join judge_attempts a on a.submission_id = s.id
                         where s.state in ('pending', 'judging')
                         group by s.id having max(a.started_at) < to_timestamp({now}))"
        ))
        .await?;
        let seconds = started.elapsed().as_secs_f64();
        self.record.speed_at_most("from the judger's start until its lost jobs were sent again", seconds, 10.0, "s");
        self.until(ALL_ENDED).await?;
        let counted = self.number("select count(*) from submissions where attempts_used > 1").await?;
        if counted > 0.0 {
            self.record.violation(format!("the judger's restart cost {counted} submissions an attempt"));
        }
        Ok(())
    }

    async fn kill_replica(&self) -> anyhow::Result<()> {
        self.fill("default").await?;
        self.environment.replicas.kill_and_start(self.environment.replicas.count() - 1).await?;
        self.record.fault("SIGKILL of a replica").await?;
        self.until(ALL_ENDED).await
    }

    /// The oracle compares each verdict with the comment in its source.
    async fn examine(self) -> anyhow::Result<DrillReport> {
        let environment = &self.environment;
        let observe = async || environment.replicas.observations(self.client.heard().answered, None).await;
        let findings = environment.examine(observe).await?;
        let duplicates_of_judging = self.repeated().await? as u64;
        let cancelled = "select count(*) from submissions where state = 'cancelled' and user_id ~ 'sleeper|careless'";
        let cancelled = self.number(cancelled).await? as u64;
        if findings.judged + cancelled != findings.submissions {
            self.record
                .violation(format!("only {} of {} submissions have a verdict", findings.judged, findings.submissions));
        }
        let mut report = DrillReport { duplicates_of_judging, ..summary(self.began, None, &findings) };
        report.violations =
            [environment.replicas.anomalies(), self.client.heard().anomalies, findings.violations].concat();
        self.record.add_to(&mut report);
        note_deadlocks(&mut report, environment.keep_logs(self.parameters.logs).await?);
        Ok(report)
    }

    fn submission(&self, lane: &str, number: usize) -> Submission {
        let key = format!("{lane}-{}-{number}", self.record.faults());
        let request = QUICK[number % QUICK.len()].request(3);
        Submission { key, body: json!({ "problem_id": "sum", "user_id": lane, "lane": lane, "request": request }) }
    }

    /// Submits one stage's share, and waits until both sandboxes work on it. Returns its size.
    async fn fill(&self, lane: &str) -> anyhow::Result<usize> {
        let share = self.parameters.size.count.div_ceil(STAGES).max(SHARE_MIN);
        let all: Vec<Submission> = (0..share).map(|number| self.submission(lane, number)).collect();
        for batch in all.chunks(BATCH) {
            self.client.submit_batch(batch).await?;
        }
        self.until(BOTH_SLOTS_BUSY).await?;
        Ok(share)
    }

    /// Waits until the status shows that this many of the two sandboxes judge both languages, and reports the others.
    async fn until_working_sandboxes(&self, wanted: usize) -> anyhow::Result<()> {
        eventually(self.parameters, async || {
            let status = self.client.get("/v1/status").await?;
            let (sandboxes, problems) = (&status["controller"]["sandboxes"], &status["problems"]);
            ensure!(known_problems(&status).is_some(), "the status is unknown");
            let working = sandboxes.as_array().into_iter().flatten();
            let working = working.filter(|sandbox| sandbox["fault"].is_null() && sandbox["languages"][1].is_string());
            let failing = problems.as_array().into_iter().flatten().filter(|one| one["code"] == "sandbox_failing");
            let is_shown = (working.count(), failing.count()) == (wanted, 2 - wanted);
            ensure!(is_shown, "the status does not show {wanted} working sandboxes: {sandboxes}, {problems}");
            Ok(())
        })
        .await
    }

    /// Jobs that the judger may have got beyond one for each submission.
    async fn repeated(&self) -> anyhow::Result<f64> {
        let sql = "select count(*) - count(distinct submission_id) from judge_attempts
                   where close_reason is distinct from 'door'";
        self.number(sql).await
    }

    async fn number(&self, sql: &str) -> anyhow::Result<f64> {
        self.environment.database.number(sql).await
    }

    async fn until(&self, condition: &str) -> anyhow::Result<()> {
        until_true(self.parameters, &self.environment.database, condition).await
    }
}
