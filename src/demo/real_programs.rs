//! The demo with `judge-relay judger`: it submits a real program for each verdict, and compares what comes back.

use std::time::{Duration, Instant};

use anyhow::{anyhow, bail, ensure};
use judge_relay_base::table::table;
use judge_relay_judger::Isolation;
use judge_relay_lab::programs::{FURTHER, Program, QUICK};
use judge_relay_protocol::judger_status::SandboxStatus;
use judge_relay_protocol::languages::canonical_language;
use judge_relay_stack::{PrivateStack, Variables, local_sandbox};
use serde::Serialize;
use serde_json::{Value, json};
use uuid::Uuid;

use super::client::Client;
use super::progress::Display;
use super::{LOOK_EVERY, STANDSTILL};

const ALTERNATIVES: &str = "Alternatives: --judge URL uses a go-judge (docs/operating/judges.md). Without --judge the demo needs no sandbox, \
    and only imitates judging.";
/// A go-judge that has a fault for this long is not merely starting.
const FAULT_LIMIT: Duration = Duration::from_secs(8);

/// The result of this demo.
#[derive(Debug, Serialize)]
pub struct ProgramsReport {
    /// Has every program got its verdict?
    pub ok: bool,
    /// What is off, in sentences.
    pub problems: Vec<String>,
    pub programs: Vec<Judged>,
}

/// What became of one program.
#[derive(Debug, Serialize)]
pub struct Judged {
    what: &'static str,
    language: &'static str,
    expected: &'static str,
    /// Or the state of a submission that has none.
    verdict: String,
    /// Of the case that needed most.
    time_ms: u64,
    memory_bytes: u64,
}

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

/// Submits the programs and waits for their verdicts. Errors: no sandbox works, or the service does not answer.
pub async fn run(stack: &PrivateStack) -> anyhow::Result<ProgramsReport> {
    let programs: Vec<&Program> = QUICK.iter().chain(&FURTHER).filter(|program| is_enabled(program.language)).collect();
    let base_url = stack.base_url();
    let client = Client::new(base_url.clone(), stack.token());
    let display = Display::new(programs.len());
    display.say("testing the compilers");
    until_sandbox_works(&client, &programs).await?;
    display.say(&format!("submitting {} programs to {base_url}", programs.len()));
    let mut ids = Vec::new();
    for (number, program) in programs.iter().enumerate() {
        let body = json!({ "problem_id": "a-plus-b", "user_id": "demo", "request": program.request(2) });
        ids.push(client.submit_alone(&format!("demo-{number}"), &body).await?);
    }
    let (mut problems, mut judged) = (Vec::new(), Vec::new());
    for (program, id) in programs.into_iter().zip(ids) {
        let submission = until_ended(&client, id).await?;
        display.advance();
        let one = Judged::of(program, &submission);
        if one.verdict != one.expected {
            let said = submission["compile_message"].as_str().or(submission["where"]["holder"].as_str());
            let Judged { what, language, expected, verdict, .. } = &one;
            problems.push(format!("{language}, {what}: {verdict} instead of {expected}. {}", said.unwrap_or_default()));
        }
        judged.push(one);
    }
    display.close();
    Ok(ProgramsReport { ok: problems.is_empty(), problems, programs: judged })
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

/// The submission once it is judged or parked.
async fn until_ended(client: &Client, id: Uuid) -> anyhow::Result<Value> {
    let began = Instant::now();
    loop {
        let submission = client.get(&format!("/v1/submissions/{id}")).await?;
        if submission["state"] == "judged" || submission["state"] == "parked" {
            return Ok(submission);
        }
        ensure!(
            began.elapsed() < STANDSTILL,
            "submission {id} has no verdict after {STANDSTILL:?}: {}",
            submission["where"]
        );
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

impl Judged {
    fn of(program: &Program, submission: &Value) -> Judged {
        let cases = || submission["cases"].as_array().into_iter().flatten();
        let most = |field: &str| cases().filter_map(|case| case[field].as_u64()).max().unwrap_or(0);
        Judged {
            what: program.what,
            language: program.language,
            expected: program.verdict.as_str(),
            verdict: submission["verdict"].as_str().or(submission["state"].as_str()).unwrap_or_default().to_owned(),
            time_ms: most("time"),
            memory_bytes: most("memory"),
        }
    }
}

impl ProgramsReport {
    /// The table for people.
    pub fn table(&self) -> String {
        if self.programs.is_empty() {
            return "Nothing was judged: JUDGER_ONLY_LANGUAGES leaves out the demo's C, C++ and Python.".to_owned();
        }
        let row = |one: &Judged| {
            let mark = if one.verdict == one.expected { "✓" } else { "✗" };
            let (time, memory) = (one.time_ms.to_string(), one.memory_bytes.div_ceil(1 << 20).to_string());
            [mark, one.language, one.what, &one.verdict, &time, &memory].map(str::to_owned).to_vec()
        };
        let rows: Vec<Vec<String>> = self.programs.iter().map(row).collect();
        let problems: String = self.problems.iter().map(|problem| format!("✗ {problem}\n")).collect();
        let end = if self.ok { "Every program got its verdict." } else { &problems };
        format!("{}\n\n{end}", table(&["", "language", "program", "verdict", "ms", "MiB"], &rows))
    }
}
