//! `problems verify`.

use std::time::Duration;

use clap::Args;
use judge_relay_operations::problems::verify::{Trial, Verification, Verified, VerifyOptions};
use judge_relay_operations::{Outcome, Session};

use crate::operation::CommandOutput;

#[derive(Args)]
pub(super) struct Arguments {
    /// The problem's id.
    id: String,
    /// The lane in which the solutions wait.
    #[arg(long, default_value = "rejudge")]
    lane: String,
    /// The longest wait for all verdicts.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout: u64,
    /// If the time limit is a guess, store the one that follows from the accepted solutions as a new version.
    #[arg(long)]
    store_time_limit: bool,
    /// Run all solutions in Python with PyPy, as most authors of ICPC packages do.
    #[arg(long)]
    pypy: bool,
}

pub(super) async fn verify(session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    let options = VerifyOptions {
        lane: &arguments.lane,
        timeout: Duration::from_secs(arguments.timeout),
        uses_pypy: arguments.pypy,
        stores_time_limit: arguments.store_time_limit,
    };
    let verification = Verification::begin(session, &arguments.id, options).await?;
    if verification.count() > 0 {
        err!(
            "Solutions to judge: {}. Waiting for the verdicts, at most {} s.",
            verification.count(),
            arguments.timeout
        );
    }
    let verified = verification.finish(session).await?;
    Ok(CommandOutput::of(&verified, text(&verified), verified.passed))
}

fn text(verified: &Verified) -> String {
    let Verified { solutions, skipped, slowest_accepted, version, .. } = verified;
    let mut lines: Vec<String> = solutions.iter().map(describe).collect();
    lines.extend(skipped.iter().map(|one| format!("skipped  {}: {}", one.path, one.reason)));
    if let Some(Trial { path, time_ms: Some(time_ms), time_limit_ms, .. }) = slowest_accepted {
        lines.push(format!("Slowest accepted: {time_ms} ms of {time_limit_ms} ms, {path}."));
    }
    lines.extend(verified.derived_time_limit_ms.map(|time| format!("Derived time limit: {time} ms.")));
    lines.extend(verified.stored_version.map(|number| format!("It is stored as version {number}.")));
    lines.extend(verified.warnings.iter().map(|warning| format!("warning: {warning}")));
    let agreeing = solutions.iter().filter(|trial| trial.agrees).count();
    lines.push(match solutions.len() {
        0 => {
            format!("Version {version} has no solution to judge; upload it with folders such as submissions/accepted.")
        }
        all => format!("Version {version}: {agreeing} of {all} solutions agree with their folders."),
    });
    lines.join("\n")
}

fn describe(trial: &Trial) -> String {
    let outcome = if trial.agrees { "agrees " } else { "DIFFERS" };
    let mut text = format!("{outcome}  {}: {}", trial.path, trial.verdict.map_or("no verdict", |one| one.as_str()));
    text.extend(trial.failing_case.as_ref().map(|case| format!(" in {case}")));
    text.extend(trial.time_ms.map(|time| format!(", {time} ms")));
    text.extend(trial.score.zip(trial.max_score).map(|(score, most)| format!(", {score} of {most} points")));
    let message = trial.message.as_deref().filter(|_| !trial.agrees).unwrap_or_default();
    text.extend(message.lines().map(|line| format!("\n         {line}")));
    text
}
