//! The drill `standby`: two judgers share a sandbox, and the active one fails in one way after the other. Programs
//! arrive all the time, and a long job is running at each fault.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, ensure};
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
use crate::programs::{ONE_LINE, SLEEPER};
use crate::tcp_proxy::TcpProxy;

pub(super) const DRILL: Drill = Drill {
    name: "standby",
    boundary: "the change of judgers",
    what: "Of two judgers, the active one is killed, frozen and thawed, cut off from one replica, restarted beside a \
           standby without Python, and stopped. Verdicts must pause for under 20 s (restart: 30 s, stop: 5 s), and no \
           submission may lose an attempt.",
    size: Size { count: 240, replicas: 2, seconds: 60.0 },
    dies_at_points: false,
    kind: Kind::Standby,
};

/// Longer than a replica needs to replace a judger that hangs.
const CUT_FOR: Duration = Duration::from_secs(10);
/// Enough cases that a long job never ends by itself.
const LONG_CASES: usize = 500;
const LANGUAGES: &str = "JUDGER_ONLY_LANGUAGES";
const ALL_LANGUAGES: &str = "plaintext,python";
pub(super) const HAS_STANDBY: &str =
    "exists (select from controller_reports, jsonb_array_elements(roster -> 'standbys') standby
                           where (standby ->> 'ready_at')::timestamptz > clock_timestamp() - interval '2 s')";

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    ensure!(parameters.size.replicas >= 2, "--replicas must be at least 2, because one of them is cut off");
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let url = format!("http://{}", listener.local_addr()?);
    let _sandbox = judge_relay_judger::stand_in::serve(listener)?;
    let older = start_judger("older", &url, parameters).await?;
    let newer = start_judger("newer", &url, parameters).await?;
    let variables = vec![
        ("HENG_BASE_URL".to_owned(), "http://judger.invalid/c/v1".to_owned()),
        ("HENG_ADDRESSES".to_owned(), format!("{},{}", older.address(), newer.address())),
    ];
    let plan = Plan { variables, breaks: Some(Part::Judge), ..Plan::default() };
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    // Either one can be chosen. The judgers' probes fail until a replica is ready, and the deciding poll may show only
    // the older one's failure.
    let is_older_active = active_address(&environment, parameters).await? == older.address();
    let (mut first, mut second) = if is_older_active { (older, newer) } else { (newer, older) };
    let to_first = TcpProxy::before(first.address()).await?;
    let through_proxy = format!("{},{}", to_first.address(), second.address());
    environment.replicas.lock(1).await?.set("HENG_ADDRESSES", Some(through_proxy));
    environment.replicas.kill_and_start(1).await?;
    environment.replicas.until_ready(1).await?;
    let client = Client::new(environment.replicas.urls());
    let record = Recorder::start(parameters, &environment.database);
    let stages = Stages { parameters, environment, client, second: second.address(), began: SystemTime::now(), record };

    let has_ended = std::cell::Cell::new(false);
    let faults = async {
        stages.kill(&mut first).await?;
        stages.freeze(&second).await?;
        stages.cut_off(&first, &to_first).await?;
        stages.restart_beside_lacking(&mut first, &mut second).await?;
        stages.stop(&mut first).await?;
        has_ended.set(true);
        anyhow::Ok(())
    };
    let body = json!({ "problem_id": "sum", "user_id": "steady", "request": ONE_LINE.request(1) });
    let templates = [Submission { key: String::new(), body }];
    tokio::try_join!(faults, stages.client.submit_all(&templates, parameters, || !has_ended.get()))?;
    second.check_running()?;
    stages.examine().await
}

async fn start_judger(name: &str, sandbox: &str, parameters: &DrillParameters<'_>) -> anyhow::Result<PrivateJudger> {
    let logs = parameters.logs.join(name);
    std::fs::create_dir_all(&logs)?;
    let options = ["--sandbox", sandbox, "--slots", "3", "--parallel-cases", "1"];
    let variables = vec![(LANGUAGES.to_owned(), ALL_LANGUAGES.to_owned())];
    let mut judger = PrivateJudger::start_with(std::env::current_exe()?, &options, variables, Some(&logs))?;
    judger.until_ready().await?;
    Ok(judger)
}

/// Waits until the service has chosen a judger.
async fn active_address(
    environment: &DrillEnvironment,
    parameters: &DrillParameters<'_>,
) -> anyhow::Result<SocketAddr> {
    let sql = "select judger.value ->> 'address' from controller_reports, jsonb_each(evidence -> 'judgers') judger
               where judger.key = roster -> 'active' ->> 'start_id'";
    let look = async || environment.database.ask(sql).await?.pop().context("no judger is active");
    Ok(eventually(parameters, look).await?.parse()?)
}

async fn restart(judger: &mut PrivateJudger, languages: &str) -> anyhow::Result<()> {
    judger.terminate().await?;
    judger.set_variable(LANGUAGES, languages);
    judger.start_again()?;
    judger.until_ready().await
}

struct Stages<'a> {
    parameters: &'a DrillParameters<'a>,
    environment: DrillEnvironment,
    client: Client,
    /// The address of the second judger. The first one has two, because of its proxy.
    second: SocketAddr,
    began: SystemTime,
    record: Recorder<'a>,
}

/// A fault that has begun.
struct Stage {
    what: &'static str,
    /// The id of the submission whose job was running.
    long: String,
    /// In seconds since the epoch, by PostgreSQL's clock.
    began: f64,
}

impl Stages<'_> {
    async fn kill(&self, active: &mut PrivateJudger) -> anyhow::Result<()> {
        let stage = self.begin("SIGKILL of the active judger", active).await?;
        active.kill()?;
        self.until_runs(&stage.long, 2).await?;
        if !self.parameters.is_short {
            self.until_standby_is_lost(true).await?;
        }
        active.start_again()?;
        active.until_ready().await?;
        self.until(HAS_STANDBY).await?;
        self.until_standby_is_lost(false).await?;
        self.end(stage, 20.0).await
    }

    async fn freeze(&self, active: &PrivateJudger) -> anyhow::Result<()> {
        let stage = self.begin("SIGSTOP of the active judger, and SIGCONT after the change", active).await?;
        active.freeze()?;
        self.until_runs(&stage.long, 2).await?;
        active.thaw()?;
        eventually(self.parameters, async || {
            let metrics = self.client.text(&format!("http://{}/metrics", active.address())).await?;
            ensure!(metrics.contains("held_jobs{state=\"running\"} 0\n"), "the replaced judger keeps its slots");
            Ok(())
        })
        .await?;
        self.end(stage, 20.0).await
    }

    async fn cut_off(&self, active: &PrivateJudger, to_active: &TcpProxy) -> anyhow::Result<()> {
        let stage = self.begin("one replica is cut off from the active judger", active).await?;
        to_active.hang();
        tokio::time::sleep(CUT_FOR).await;
        // The client submits through all replicas.
        self.until_judged_up_to(self.now().await?).await?;
        let attempts = format!("select count(*) - 1 from judge_attempts where submission_id = '{}'", stage.long);
        let attempts = format!("{attempts} and close_reason is distinct from 'door'");
        self.record.at_most("changes of judgers while one replica was cut off", self.number(&attempts).await?, 0.0);
        to_active.restore();
        self.end(stage, 20.0).await
    }

    async fn restart_beside_lacking(
        &self,
        active: &mut PrivateJudger,
        standby: &mut PrivateJudger,
    ) -> anyhow::Result<()> {
        let stage = self.begin("restart of the active judger beside a standby without Python", active).await?;
        restart(standby, "plaintext").await?;
        self.until("(select evidence::text like '%\"offered\": [\"plaintext\"]%' from controller_reports)").await?;
        if !self.parameters.is_short {
            self.until_standby_is_unready("python").await?;
        }
        active.terminate().await?;
        let attempts = format!("select from judge_attempts where submission_id = '{}'", stage.long);
        self.until(&format!("exists ({attempts} and http_status = 400)")).await?;
        active.start_again()?;
        self.until_runs(&stage.long, 2).await?;
        restart(standby, ALL_LANGUAGES).await?;
        self.end(stage, 30.0).await
    }

    async fn stop(&self, active: &mut PrivateJudger) -> anyhow::Result<()> {
        let stage = self.begin("SIGTERM of the active judger", active).await?;
        let began = Instant::now();
        active.terminate().await?;
        // It would finish the long job for as long as it may, if that were not taken from it.
        self.record.speed_at_most("drain of the replaced judger", began.elapsed().as_secs_f64(), 10.0, "s");
        self.until_runs(&stage.long, 2).await?;
        let standbys = self.number("select jsonb_array_length(roster -> 'standbys') from controller_reports").await?;
        self.record.at_most("standbys that are missed after a stop", standbys, 0.0);
        self.end(stage, 5.0).await
    }

    /// Waits for a standby and starts a long job. Fails unless the service agrees that `active` is the active judger.
    async fn begin(&self, what: &'static str, active: &PrivateJudger) -> anyhow::Result<Stage> {
        self.until(HAS_STANDBY).await?;
        let mut request = SLEEPER.request(LONG_CASES);
        request["test"]["policy"] = json!("all");
        let body = json!({ "problem_id": "sum", "user_id": "sleeper", "request": request });
        let long = self.client.submit(&Submission { key: format!("long-{}", self.record.faults()), body }).await?;
        self.until_runs(&long, 1).await?;
        let is_second_active = active_address(&self.environment, self.parameters).await? == self.second;
        let expects_second = active.address() == self.second;
        ensure!(is_second_active == expects_second, "the standby has taken over before this fault: {what}");
        self.record.fault(what).await?;
        Ok(Stage { what, long, began: self.now().await? })
    }

    async fn end(&self, Stage { what, long, began }: Stage, pause_max: f64) -> anyhow::Result<()> {
        let suspects = self.number("select count(*) from crash_suspects").await?;
        self.record.at_most(&format!("crash suspects after {what}"), suspects, 0.0);
        let now = self.now().await?;
        self.until(&format!("exists (select from submissions where judged_at > to_timestamp({now}))")).await?;
        let pause = format!(
            "select max(extract(epoch from judged_at - previous))
             from (select judged_at, lag(judged_at) over (order by judged_at) as previous from submissions) verdict
             where judged_at > to_timestamp({began})"
        );
        let pause = self.number(&format!("select coalesce(({pause}), 0)")).await?;
        self.record.speed_at_most(&format!("longest time without a verdict: {what}"), pause, pause_max, "s");
        self.client.send(&format!("/v1/admin/submissions/{long}:cancel"), None, &json!({}), 200).await.map(drop)
    }

    /// The oracle compares each verdict with the comment in its source.
    async fn examine(self) -> anyhow::Result<DrillReport> {
        self.until_judged_up_to(self.now().await?).await?;
        let spent = self.number("select count(*) from submissions where attempts_used > 1").await?;
        self.record.at_most("submissions that lost an attempt", spent, 0.0);
        let environment = &self.environment;
        let observe = async || environment.replicas.observations(self.client.heard().answered, None).await;
        let findings = environment.examine(observe).await?;
        let cancelled = self.record.faults() as u64;
        if findings.judged + cancelled != findings.submissions {
            self.record
                .violation(format!("only {} of {} submissions have a verdict", findings.judged, findings.submissions));
        }
        let mut report = summary(self.began, None, &findings);
        report.violations =
            [environment.replicas.anomalies(), self.client.heard().anomalies, findings.violations].concat();
        self.record.add_to(&mut report);
        note_deadlocks(&mut report, environment.keep_logs(self.parameters.logs).await?);
        Ok(report)
    }

    /// Waits until this many jobs of the submission have started.
    async fn until_runs(&self, submission: &str, jobs: usize) -> anyhow::Result<()> {
        let started = format!("select count(progress_at) from judge_attempts where submission_id = '{submission}'");
        self.until(&format!("({started}) >= {jobs}")).await
    }

    async fn until_judged_up_to(&self, time: f64) -> anyhow::Result<()> {
        let open = "select from submissions where state in ('pending', 'judging') and user_id = 'steady'";
        self.until(&format!("not exists ({open} and created_at < to_timestamp({time}))")).await
    }

    async fn until_standby_is_lost(&self, is_lost: bool) -> anyhow::Result<()> {
        eventually(self.parameters, async || {
            let status = self.client.get("/v1/status").await?;
            let problems = known_problems(&status).context("the status is unknown")?;
            let is_reported = problems.iter().any(|problem| problem["code"] == "standby_lost");
            let is_right = is_reported == is_lost && status["controller"]["standbys"] == u8::from(!is_lost);
            ensure!(is_right, "the status is wrong about the standby: {status}");
            Ok(())
        })
        .await
    }

    async fn until_standby_is_unready(&self, cause: &str) -> anyhow::Result<()> {
        eventually(self.parameters, async || {
            let status = self.client.get("/v1/status").await?;
            let problems = known_problems(&status).context("the status is unknown")?;
            let mut notices = problems.iter().filter(|problem| problem["code"] == "standby_unready");
            let is_reported = notices.any(|notice| notice["text"].as_str().is_some_and(|text| text.contains(cause)));
            ensure!(is_reported, "the status does not say what the standby lacks: {status}");
            Ok(())
        })
        .await
    }

    async fn now(&self) -> anyhow::Result<f64> {
        self.number("select extract(epoch from clock_timestamp())").await
    }

    async fn number(&self, sql: &str) -> anyhow::Result<f64> {
        self.environment.database.number(sql).await
    }

    async fn until(&self, condition: &str) -> anyhow::Result<()> {
        until_true(self.parameters, &self.environment.database, condition).await
    }
}
