//! `problems verify`.

use clap::Args;
use judge_relay_judging::problem::case_title_among;
use judge_relay_judging::problem::scoring::rounded;
use judge_relay_operations::Outcome;
use judge_relay_operations::common::shell;
use judge_relay_operations::problems::verify::{self, StartVerification, Trial, Verification};
use serde::Serialize;

use crate::backend::Backend;
use crate::operation::{CommandOutput, operate_again};
use crate::waiting;

#[derive(Args)]
pub(super) struct Arguments {
    /// The problem's ID.
    id: String,
    /// The lane to queue the solutions in.
    #[arg(long, default_value = verify::DEFAULT_LANE)]
    lane: String,
    /// How long to wait for all the verdicts.
    #[arg(long, value_name = "SECONDS", default_value_t = verify::DEFAULT_TIMEOUT_SECONDS.unsigned_abs().into())]
    timeout: u64,
    /// If the current time limit is only a guess, derive one from the accepted solutions and save it in a new version.
    #[arg(long)]
    store_time_limit: bool,
    /// Run all Python solutions with PyPy, as most authors of ICPC packages do.
    #[arg(long)]
    pypy: bool,
    /// Stop the problem's unfinished verifications instead of starting a new one.
    #[arg(long, conflicts_with_all = ["lane", "timeout", "store_time_limit", "pypy"])]
    stop: bool,
}

/// The JSON of the command.
#[derive(Serialize)]
struct Verified {
    #[serde(flatten)]
    verification: Verification,
    /// The new version with the derived time limit.
    stored_version: Option<i32>,
}

pub(super) async fn verify(backend: Backend<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    if arguments.stop {
        let stopped = backend.stop_verifications(&arguments.id).await?.items;
        return Ok(CommandOutput::of(&stopped, format!("Verifications stopped: {}.", stopped.len()), true));
    }
    let command = StartVerification {
        checker_only: None,
        derive_time_limit: Some(arguments.store_time_limit),
        pypy: Some(arguments.pypy),
        lane: Some(arguments.lane.clone()),
        timeout_seconds: Some(i32::try_from(arguments.timeout).unwrap_or(i32::MAX)),
    };
    let started = backend.start_verification(&arguments.id, command).await?;
    let count = started.solutions.len() + started.waiting.len();
    if count > 0 {
        err!("Solutions to judge: {count}. Waiting for the verdicts, at most {} s.", arguments.timeout);
    }
    let mut verification = follow(backend, started).await?;
    let version = operate_again(async || backend.problem(&arguments.id, Some(verification.version)).await).await?;
    let current_ms = version.shown.time_limit_ms;
    let mut stored_version = None;
    match (verification.derived_time_limit_ms, arguments.store_time_limit) {
        (Some(_), true) => {
            stored_version = Some(backend.store_time_limit(verification.id).await?.current.version);
        }
        (Some(_), false) => verification
            .warnings
            .push(format!("submissions still get the guess of {current_ms} ms; replace it with --store-time-limit")),
        (None, true) if verification.derives_time_limit => verification.passed = false,
        (None, true) => {
            verification.warnings.push(format!("the time limit of {current_ms} ms is no guess, so it stays"))
        }
        (None, false) => {}
    }
    let verified = Verified { verification, stored_version };
    Ok(CommandOutput::of(&verified, text(&verified, &version.cases), verified.verification.passed))
}

/// Returns the verification at its end.
async fn follow(backend: Backend<'_>, started: Verification) -> Outcome<Verification> {
    let poll = async || {
        let verification = backend.verification(started.id).await?;
        Ok(verification.finished.then_some(verification))
    };
    let explain = async || {
        let Verification { warnings, .. } = backend.verification(started.id).await?;
        let stop = shell::command_on("problems verify --stop", &started.problem_id, backend.tenant());
        let advice = format!("Ctrl-C ends only the wait; `{stop}` ends the problem's verifications.");
        let warnings: String = warnings.iter().flat_map(|warning| ["; ", warning.as_str()]).collect();
        Ok(format!("The verification has not ended yet{warnings}. {advice}"))
    };
    waiting::until_explained(poll, explain).await
}

fn text(Verified { verification: verified, stored_version }: &Verified, case_names: &[String]) -> String {
    let Verification { solutions, skipped, slowest_accepted, version, .. } = verified;
    let mut lines: Vec<String> = solutions.iter().map(|trial| describe(trial, case_names)).collect();
    lines.extend(skipped.iter().map(|one| format!("skipped  {}: {}", one.path, one.reason)));
    if let Some(Trial { path, time_ms: Some(time_ms), time_limit_ms, .. }) = slowest_accepted {
        lines.push(format!("Slowest accepted: {time_ms} ms of {time_limit_ms} ms, {path}."));
    }
    lines.extend(verified.derived_time_limit_ms.map(|time| format!("Derived time limit: {time} ms.")));
    lines.extend(stored_version.map(|number| format!("It is stored as version {number}.")));
    lines.extend(verified.warnings.iter().map(|warning| format!("warning: {warning}")));
    lines.extend(verified.compile_failures.iter().map(|failure| format!("error: {failure}")));
    let agreeing = solutions.iter().filter(|trial| trial.agrees).count();
    lines.push(match solutions.len() + verified.waiting.len() {
        0 => {
            format!("Version {version} has no solution to judge; upload it with folders such as submissions/accepted.")
        }
        all if agreeing == all && !verified.passed => {
            format!(
                "Version {version}: all solutions agree with their folders, but it fails because of a message above."
            )
        }
        all => format!("Version {version}: {agreeing} of {all} solutions agree with their folders."),
    });
    lines.join("\n")
}

fn describe(trial: &Trial, case_names: &[String]) -> String {
    let outcome = if trial.agrees { "agrees " } else { "DIFFERS" };
    let mut text = format!("{outcome}  {}: {}", trial.path, trial.verdict.map_or("no verdict", |one| one.as_str()));
    text.extend(trial.failing_case.as_ref().map(|case| format!(" in case {}", case_title_among(case_names, case))));
    text.extend(trial.time_ms.map(|time| format!(", {time} ms")));
    let points = trial.score.map(rounded).zip(trial.max_score.map(rounded));
    text.extend(points.map(|(score, most)| format!(", {score} of {most} points")));
    let details = trial.message.iter().chain(&trial.error_output).filter(|_| !trial.agrees);
    text.extend(details.flat_map(|detail| detail.lines()).map(|line| format!("\n         {line}")));
    text
}
