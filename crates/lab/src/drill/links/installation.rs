//! The processes of one cell: the service, a sandbox, a judger with a proxy on each link, and a healthy standby.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::process::Command;
use std::time::SystemTime;

use anyhow::{Context, ensure};
use judge_relay_judger::stand_in::{self, StandIn};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use serde_json::{Value, json};
use uuid::Uuid;

use super::proxy::{Proxy, Rule};
use super::table::{Fault, Link};
use crate::drill::cells;
use crate::drill::client::{Client, Submission};
use crate::drill::environment::{DrillEnvironment, VARIABLES};
use crate::drill::fault::Plan;
use crate::drill::oracle::status::Part;
use crate::drill::recorder::Recorder;
use crate::drill::report::DrillReport;
use crate::drill::run::DrillParameters;
use crate::drill::standby::HAS_STANDBY;
use crate::drill::waiting::until_true;
use crate::judger::PrivateJudger;

pub(super) const SLOTS: usize = 2;
pub(super) const CORRECT: &str = "print(1) # verdict: accepted";
const SMALL_PROBLEM: &str = "small";
const ACTIVE: &str = "select roster -> 'active' ->> 'start_id' from controller_reports";
const LARGE_BYTES: usize = 96 << 10;
/// With SIGXFSZ ignored, a write beyond the limit on file sizes fails. A small file system would need root.
const SURVIVE_FULL_DISK: &str = r#"trap '' XFSZ; exec "$0" judger"#;

pub(super) struct Installation<'a> {
    pub parameters: &'a DrillParameters<'a>,
    pub record: Recorder<'a>,
    pub client: Client,
    judger: PrivateJudger,
    standby: PrivateJudger,
    pub environment: DrillEnvironment,
    to_judger: Proxy,
    to_service: Proxy,
    to_sandbox: Proxy,
    _sandbox: StandIn,
    began: SystemTime,
    submitted: Cell<usize>,
}

fn start_judger(name: &str, sandbox: SocketAddr, parameters: &DrillParameters<'_>) -> anyhow::Result<PrivateJudger> {
    let logs = parameters.logs.join(name);
    std::fs::create_dir_all(&logs)?;
    let variables = vec![
        ("JUDGER_SANDBOX".to_owned(), format!("http://{sandbox}={SLOTS}")),
        ("JUDGER_ONLY_LANGUAGES".to_owned(), "python".to_owned()),
    ];
    let program = std::env::current_exe()?.to_string_lossy().into_owned();
    PrivateJudger::start_command("sh".into(), &["-c", SURVIVE_FULL_DISK, &program], variables, Some(&logs))
}

impl<'a> Installation<'a> {
    /// Returns after the first verdict. The standby does not run yet.
    pub async fn start(parameters: &'a DrillParameters<'a>) -> anyhow::Result<Installation<'a>> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let sandbox_address = listener.local_addr()?;
        let sandbox = tokio::task::spawn_blocking(|| stand_in::serve(listener)).await??;
        let to_sandbox = Proxy::before(Some(sandbox_address)).await?;
        let mut standby = start_judger("standby", sandbox_address, parameters)?;
        standby.kill()?;
        let mut judger = start_judger("first", to_sandbox.address, parameters)?;
        judger.until_ready().await?;
        let to_judger = Proxy::before(Some(judger.address())).await?;
        let to_service = Proxy::before(None).await?;
        // The rule is about the default delays, which other drills shorten.
        let mut variables = VARIABLES.map(|(name, _)| (name.to_owned(), String::new())).to_vec();
        variables.extend([
            ("HENG_BASE_URL".to_owned(), format!("http://{}/c/v1", to_judger.address)),
            ("HENG_ADDRESSES".to_owned(), format!("{},{}", to_judger.address, standby.address())),
            ("BASE_URL".to_owned(), format!("http://{}", to_service.address)),
        ]);
        let plan = Plan { variables, breaks: Some(Part::Judge), reads_status: true, ..Plan::default() };
        // The small replicas of a short drill do for this load, and let more cells run at once.
        let environment = DrillEnvironment::start(&plan, &DrillParameters { is_short: true, ..*parameters }).await?;
        to_service.switches.target.set(Some(environment.replicas.load_balancer.address()));
        let installation = Installation {
            parameters,
            record: Recorder::start(parameters, &environment.database),
            client: Client::new(environment.replicas.urls()),
            judger,
            standby,
            environment,
            to_judger,
            to_service,
            to_sandbox,
            _sandbox: sandbox,
            began: SystemTime::now(),
            submitted: Cell::new(0),
        };
        installation.upload(SMALL_PROBLEM, "1").await?;
        installation.submit_small(CORRECT).await?;
        installation.until("exists (select from submissions where state = 'judged')").await?;
        Ok(installation)
    }

    pub async fn start_standby(&mut self) -> anyhow::Result<()> {
        self.standby.start_again()?;
        self.standby.until_ready().await?;
        self.until(HAS_STANDBY).await
    }

    /// Stops the standby, and waits until the judger with this start id is active.
    pub async fn hand_back_to(&mut self, start_id: &str) -> anyhow::Result<()> {
        self.standby.terminate().await?;
        self.until(&format!("({ACTIVE}) = '{start_id}'")).await
    }

    pub fn inject(&self, fault: Fault) -> anyhow::Result<()> {
        let (proxy, start, sender) = match fault.link {
            Link::Jobs => (&self.to_judger, "POST", None),
            Link::Polls => (&self.to_judger, "GET", None),
            Link::Callbacks => (&self.to_service, "POST", self.judger.process_id()),
            Link::Data => (&self.to_service, "GET", self.judger.process_id()),
            Link::Sandbox => (&self.to_sandbox, "", None),
            Link::Disk => return self.limit_files(Some(fault.bytes_min() as u64)),
        };
        proxy.switches.rule.set(Some(Rule { start, bytes_min: fault.bytes_min(), sender, action: fault.action }));
        Ok(())
    }

    pub fn repair(&self) -> anyhow::Result<()> {
        for Proxy { switches, .. } in [&self.to_judger, &self.to_service, &self.to_sandbox] {
            ensure!(switches.rule.take().is_none() || switches.hits.take() > 0, "no request has met the fault");
        }
        self.limit_files(getrlimit(Resource::Fsize).current)
    }

    fn limit_files(&self, bytes: Option<u64>) -> anyhow::Result<()> {
        let judger = self.judger.process_id().and_then(|id| Pid::from_raw(id as i32)).context("the judger is dead")?;
        prlimit(Some(judger), Resource::Fsize, Rlimit { current: bytes, ..getrlimit(Resource::Fsize) })?;
        Ok(())
    }

    async fn upload(&self, problem: &str, input: &str) -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        std::fs::write(folder.path().join("1.in"), input)?;
        std::fs::write(folder.path().join("1.out"), "1\n")?;
        let mut upload = Command::new(std::env::current_exe()?);
        upload.env_clear().env("DATABASE_URL", self.environment.database.url()).env("TMPDIR", std::env::temp_dir());
        upload.args(["problems", "upload", problem]).arg(folder.path()).args(["--time-limit-ms", "20000"]);
        let output = tokio::task::spawn_blocking(move || upload.output()).await??;
        ensure!(output.status.success(), "the upload has failed: {}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    /// Uploads a new problem, and returns a submission to it that is large on every link: it has a long source,
    /// uncached test data, and a result that quotes its wrong output.
    pub async fn prepare_large(&self) -> anyhow::Result<Value> {
        self.prepare_with_input(LARGE_BYTES).await
    }

    /// The same with an input of this size, which its zip halves.
    pub async fn prepare_with_input(&self, bytes: usize) -> anyhow::Result<Value> {
        let problem = format!("large-{}", self.submitted.get());
        let noise = |bytes: usize| (0..bytes / 32).map(|_| Uuid::new_v4().simple().to_string()).collect::<String>();
        self.upload(&problem, &noise(bytes)).await?;
        let source = format!("print('2' * 4000) # verdict: wrong_answer {}", noise(LARGE_BYTES));
        Ok(json!({ "problem_id": problem, "language": "python", "source": source }))
    }

    pub async fn submit_small(&self, source: &str) -> anyhow::Result<String> {
        self.submit(json!({ "problem_id": SMALL_PROBLEM, "language": "python", "source": source })).await
    }

    /// Submits as a new user, and returns the id.
    pub async fn submit(&self, mut body: Value) -> anyhow::Result<String> {
        let key = format!("user-{}", self.submitted.replace(self.submitted.get() + 1));
        body["user_id"] = json!(key);
        self.client.submit(&Submission { key, body }).await
    }

    /// The start id of the active judger.
    pub async fn active(&self) -> anyhow::Result<String> {
        self.environment.database.ask(ACTIVE).await?.pop().context("no judger is active")
    }

    pub async fn count(&self, condition: &str) -> anyhow::Result<f64> {
        self.environment.database.number(&format!("select count(*) from submissions where {condition}")).await
    }

    pub async fn until(&self, condition: &str) -> anyhow::Result<()> {
        until_true(self.parameters, &self.environment.database, condition).await
    }

    pub async fn check_settled(&self, expected_code: Option<&str>) -> anyhow::Result<()> {
        cells::check_settled(&self.environment.database, &self.client, expected_code).await
    }

    /// The oracle compares each verdict with the comment in its source.
    pub async fn examine(mut self) -> anyhow::Result<DrillReport> {
        let spent = self.count("attempts_used > 1 and state <> 'cancelled'").await?;
        self.record.at_most("submissions that lost an attempt", spent, 0.0);
        // A judger that was replaced for its failures is reported for ten minutes, unless it is stopped.
        self.judger.terminate().await?;
        let report = cells::examine(&self.environment, &self.client, &self.record, self.began, || None).await?;
        // Dropping it would block the thread that the proxies of all cells share.
        self.standby.kill()?;
        Ok(report)
    }
}
