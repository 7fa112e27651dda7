//! The demo with `judge-relay judger`: it submits a real program for each verdict, crashes the service meanwhile, and
//! compares what comes back.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use anyhow::{anyhow, bail, ensure};
use judge_relay_judger::Isolation;
use judge_relay_judging::languages::canonical_language;
use judge_relay_lab::drill::oracle::{self, Database};
use judge_relay_lab::programs::{FURTHER, Program, QUICK};
use judge_relay_lab::sql::totals;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::judger_status::SandboxStatus;
use judge_relay_stack::{PrivateStack, Variables, local_sandbox};
use judge_relay_store::Pool;
use serde_json::json;
use uuid::Uuid;

use super::client::Client;
use super::programs_report::{Judged, ProgramsReport};
use super::progress::Display;
use super::{LOOK_EVERY, STANDSTILL, crashes};

const ALTERNATIVES: &str = "You can also use a go-judge server with --judge URL (see docs/operating/judges.md). \
    Without --judge, the demo only simulates judging and doesn't need a sandbox.";
/// A go-judge that has a fault for this long is not merely starting.
const FAULT_LIMIT: Duration = Duration::from_secs(8);
/// During the crashes, programs are submitted again to keep at least this many submissions open.
const OPEN: i64 = 10;
/// A slow judge gets no more than this many, so that the demo ends soon after the crashes.
const OPEN_MAX: i64 = 3 * OPEN;

/// The variables of a stack with a judger, and the warning about its sandbox, which is `local` or the URL of a go-judge.
pub fn prepare(sandbox: &str) -> anyhow::Result<(Variables, Option<String>)> {
    let mut variables = super::common_variables();
    // The demo may run programs without isolation, so it stays on loopback.
    variables
        .add_defaults(Variables::from_process().only(|name| name.starts_with("JUDGER_") && name != "JUDGER_LISTEN"));
    variables.set_default("JUDGER_DOWNLOAD_ALLOW", "loopback");
    variables.set("JUDGER_SANDBOX", sandbox);
    let warning =
        local_sandbox::choose(&mut variables, Isolation::ANY, None).map_err(|why| anyhow!("{why}\n{ALTERNATIVES}"))?;
    Ok((variables, warning))
}

/// Submits the programs, waits for their verdicts, and counts. Errors: no sandbox works, or the service stays away.
pub async fn run(stack: &mut PrivateStack, with_crashes: bool) -> anyhow::Result<ProgramsReport> {
    let programs: Vec<&Program> = QUICK.iter().chain(&FURTHER).filter(|program| is_enabled(program.language)).collect();
    let load = Load {
        client: Client::new(stack.base_url(), stack.token()),
        pool: super::connect(stack)?,
        display: Display::new(programs.len()),
        submitted: RefCell::default(),
    };
    load.display.say("testing the compilers");
    until_sandbox_works(&load.client, &programs).await?;
    load.display.say(&format!("submitting {} programs to {}", programs.len(), stack.base_url()));
    for program in &programs {
        load.submit(program).await?;
    }
    let mut crashes = Vec::new();
    if with_crashes && !programs.is_empty() {
        let is_over = Cell::new(false);
        let crash = async {
            let crashes = crashes::cause_all(stack, &load.pool, &load.display).await;
            is_over.set(true);
            crashes
        };
        (crashes, ()) = tokio::try_join!(crash, load.repeat(&programs, &is_over))?;
        load.display.say("waiting for the last verdicts");
    }
    load.until_ended().await?;
    load.display.close();

    let submitted = load.submitted.take();
    let mut judged = Vec::new();
    for (id, program) in &submitted {
        judged.push(Judged::of(program, &load.client.get(&format!("/v1/submissions/{id}")).await?));
    }
    let repeats = judged.split_off(programs.len());
    let answered = submitted.iter().enumerate().map(|(number, (id, _))| (id.to_string(), key(number))).collect();
    let found = oracle::count(&Database::new(stack.database_url()), &answered).await?;
    Ok(ProgramsReport::of(judged, &repeats, crashes, &found))
}

fn key(number: usize) -> String {
    format!("demo-{number}")
}

/// Submits programs, and watches their progress in PostgreSQL.
struct Load {
    client: Client,
    pool: Pool,
    display: Display,
    /// What the service has confirmed, in order.
    submitted: RefCell<Vec<(Uuid, Program)>>,
}

impl Load {
    async fn submit(&self, program: &Program) -> anyhow::Result<()> {
        let key = key(self.submitted.borrow().len());
        let body = json!({ "problem_id": "a-plus-b", "user_id": "demo", "request": program.request(2) });
        let id = self.client.submit_alone(&key, &body).await?;
        self.submitted.borrow_mut().push((id, *program));
        Ok(())
    }

    /// The number of submissions that are neither judged nor parked.
    async fn open(&self) -> anyhow::Result<i64> {
        let progress = totals::progress(&self.pool).await?;
        self.display.advance(&progress);
        Ok(progress.submitted - progress.judged - progress.parked)
    }

    /// Submits the quick programs again and again, so that each crash meets work.
    async fn repeat(&self, programs: &[&Program], is_over: &Cell<bool>) -> anyhow::Result<()> {
        let is_quick = |program: &&&Program| matches!(program.verdict, Verdict::Accepted | Verdict::WrongAnswer);
        let mut quick = programs.iter().filter(is_quick).cycle();
        while !is_over.get() {
            let open = self.open().await?;
            // Even while the judge is the bottleneck, the actors before it must have work.
            let further = (OPEN - open).max(1).min(OPEN_MAX - open);
            for program in quick.by_ref().take(usize::try_from(further).unwrap_or(0)) {
                self.submit(program).await?;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// Waits until no submission is open, or none has ended for a long time. The count then shows the rest as lost.
    async fn until_ended(&self) -> anyhow::Result<()> {
        let mut open = self.open().await?;
        let mut moved_at = Instant::now();
        while open > 0 && moved_at.elapsed() < STANDSTILL {
            tokio::time::sleep(LOOK_EVERY).await;
            let still_open = self.open().await?;
            if still_open < open {
                (open, moved_at) = (still_open, Instant::now());
            }
        }
        while self.may_repeat_work().await? && moved_at.elapsed() < STANDSTILL {
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// Whether an outbox row or a result is still to be sent again. The count must see what they cause.
    async fn may_repeat_work(&self) -> anyhow::Result<bool> {
        let undelivered = self.client.get("/v1/status").await?["controller"]["undelivered"].as_u64();
        Ok(undelivered > Some(0) || totals::progress(&self.pool).await?.unpublished > 0)
    }
}

/// Whether `JUDGER_ONLY_LANGUAGES` leaves the judger this language.
fn is_enabled(language: &str) -> bool {
    let variables = Variables::from_process();
    let list = variables.get("JUDGER_ONLY_LANGUAGES").unwrap_or_default();
    let names: Vec<&str> = list.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
    names.is_empty() || names.iter().any(|name| canonical_language(name) == language)
}

/// Waits until a sandbox has passed the tests of the programs' languages.
async fn until_sandbox_works(client: &Client, programs: &[&Program]) -> anyhow::Result<()> {
    let began = Instant::now();
    loop {
        let status = client.get("/v1/status").await?;
        let sandboxes = serde_json::from_value(status["controller"]["sandboxes"].clone());
        let sandboxes: Vec<SandboxStatus> = sandboxes.unwrap_or_default();
        let is_needed = |language: &str| programs.iter().any(|program| program.language == language);
        let mut faults = Vec::new();
        for sandbox in &sandboxes {
            if let Some(fault) = &sandbox.fault {
                faults.push(format!("sandbox {} gets no jobs: {fault}", sandbox.name));
            } else if let Some(failed) = sandbox.failed_languages.iter().find(|failed| is_needed(&failed.language)) {
                bail!("sandbox {} cannot judge {}: {}", sandbox.name, failed.language, failed.reason);
            } else if programs.iter().all(|program| sandbox.languages.iter().any(|known| known == program.language)) {
                return Ok(());
            }
        }
        let is_hopeless = !sandboxes.is_empty() && faults.len() == sandboxes.len() && began.elapsed() > FAULT_LIMIT;
        ensure!(!is_hopeless, "{}", faults.join("; "));
        ensure!(began.elapsed() < STANDSTILL, "no sandbox works after {STANDSTILL:?}: {}", status["problems"]);
        tokio::time::sleep(LOOK_EVERY).await;
    }
}
