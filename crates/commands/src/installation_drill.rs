//! `drill installation`: token, output and exit code. The drill is in `judge_relay_installation_drill`.

use std::process::ExitCode;

use clap::Args;
use judge_relay_base::environment::{clean, from_process};
use judge_relay_base::table::table;
use judge_relay_base::visible;
use judge_relay_cli::out;
use judge_relay_cli::output::fail;
use judge_relay_installation_drill::{self as installation_drill, InstallationReport, Settings};

pub const HELP: &str = "\
Set JUDGE_RELAY_ADMIN_TOKEN to the same value as for the service. The drill creates its own token to submit with and \
revokes it at the end. In replicas that have JUDGE_RELAY_DRILLS=true, it makes the actors panic. In other replicas, \
it restarts them gracefully.

Exit codes: 0 if every actor came back and every submission got one correct verdict and one event, 1 otherwise.";

#[derive(Args)]
pub struct InstallationOptions {
    #[command(flatten)]
    settings: Settings,
    /// Print the result as a single line of JSON.
    #[arg(long)]
    json: bool,
}

pub fn drill(options: &InstallationOptions) -> ExitCode {
    let tokens = from_process("JUDGE_RELAY_ADMIN_TOKEN").and_then(|tokens| clean(&tokens).ok()).unwrap_or_default();
    // During a rotation the variable is `new,old`, and replicas that have not restarted know only the old token.
    let Some(token) = tokens.split(',').map(str::trim).rfind(|token| !token.is_empty()) else {
        return fail("JUDGE_RELAY_ADMIN_TOKEN must be set to the administrator's token of the service");
    };
    let report = match actix::System::new().block_on(installation_drill::run(&options.settings, token)) {
        Ok(report) => report,
        Err(error) => return fail(&format!("{error:#}")),
    };
    if options.json {
        out!("{}", serde_json::json!(report));
    } else {
        print(&report);
    }
    if report.ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn print(report: &InstallationReport) {
    let InstallationReport { submissions, verdicts, events, client_errors, restarts, crashes, .. } = report;
    let mut row = [submissions, verdicts, events, client_errors, restarts, crashes].map(ToString::to_string).to_vec();
    row.push(format!("{:.1} s", report.slowest_verdict_seconds));
    out!(
        "{}",
        table(&["submissions", "verdicts", "events", "client errors", "restarts", "crashes", "slowest"], &[row])
    );
    if *crashes > 0 {
        out!("The drill crashed {crashes} actors.");
    } else if *restarts > 0 {
        out!(
            "The drill crashed no actor; it only restarted them. For crashes, give the replicas \
             JUDGE_RELAY_DRILLS=true; with Helm, set env.JUDGE_RELAY_DRILLS=true."
        );
    } else {
        out!("The drill crashed no actor.");
    }
    for problem in &report.problems {
        out!("problem: {}", visible::line(problem));
    }
    out!("The drill {} after {:.0} s.", if report.ok { "passed" } else { "FAILED" }, report.seconds);
}
