//! `demo`: options and output. The demo itself is `judge_relay_demo`.

use std::pin::pin;
use std::process::ExitCode;

use clap::Args;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::fail;
use judge_relay_cli::{asked_to_stop, err, out};
use judge_relay_demo::{self as demo, DemoSettings, real_programs};
use judge_relay_stack::{PrivateStack, Storage, Variables, export_path};
use serde::Serialize;

/// The conventional exit code after Ctrl-C.
const INTERRUPTED: u8 = 130;

/// The options of the demo.
#[derive(Args)]
pub struct DemoOptions {
    /// Compile and run real programs: `local` in a sandbox on this machine, or in the go-judge at this URL. Without it, judging is imitated.
    #[arg(long, value_name = "local|URL", value_parser = super::up::sandboxes, conflicts_with_all = ["count", "concurrency", "seed", "hopeless"])]
    judge: Option<String>,
    /// With --judge: only judge the programs. Do not kill the service, nor make actors panic.
    #[arg(long, requires = "judge")]
    no_crashes: bool,
    /// How many submissions.
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    count: u32,
    /// How many requests are sent at the same time.
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    concurrency: u32,
    /// Seed for the generated sources and the injected faults.
    #[arg(long, value_name = "SEED", default_value_t = 1)]
    seed: u64,
    /// Make judging always fail for one in fifty of the first half of the submissions. They end parked, each with a dead letter.
    #[arg(long)]
    hopeless: bool,
    /// Keep running until Ctrl-C, and print the dashboard's address and the variables for the manual's examples.
    /// You may crash actors yourself; a process that ends is started again.
    #[arg(long)]
    serve: bool,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

/// The end of `--help`.
pub const HELP: &str = "\
Starts a private PostgreSQL and Redis, a fake judge and the service. Submits over HTTP, waits for the verdicts, and \
checks that verdicts, events, counters and jobs add up. All data is deleted at the end; `judge-relay up` keeps it.

The fake judge injects faults during this run: lost answers, early, duplicate and conflicting callbacks, system errors \
and rate limiting. With --serve the faults stop after the run.

The fake judge runs no program. A comment in the source chooses the verdict, for example \
`// verdict: wrong_answer, case 2, slow 3s`. Without one the verdict is random.

With --judge, `judge-relay judger` takes the fake judge's place. The demo submits a real program for each verdict and \
checks what it gets. Meanwhile it kills the service once, and makes each of the five core actors panic. At the end it \
counts in PostgreSQL that no verdict is lost or doubled.

The judger reads its JUDGER_… variables, such as JUDGER_SANDBOX_TOKEN and JUDGER_TESTLIB, and may download \
from loopback. The local sandbox is enough for users whom you know, if the status shows no warning; for the open \
internet, use go-judge on hosts of its own. Where neither bubblewrap nor Landlock works, \
programs run with resource limits only, and the demo says so. It listens only on loopback, with a random token.

PostgreSQL and Redis must be installed, not running: apt-get install postgresql redis-server. `--judge local` also needs \
gcc, g++ and python3.

Exit codes: 0 every count and verdict agrees, 1 one does not (a sentence says which), 130 Ctrl-C.";

/// Runs the demo.
pub fn demo(arguments: &DemoOptions) -> ExitCode {
    logging::start("error");
    let ended = match &arguments.judge {
        Some(sandbox) => with_judger(sandbox, arguments),
        None => with_fake_controller(arguments),
    };
    ended.unwrap_or_else(|error| fail(&format!("{error:#}")))
}

fn with_judger(sandbox: &str, arguments: &DemoOptions) -> anyhow::Result<ExitCode> {
    let (variables, warning) = real_programs::prepare(sandbox)?;
    if let Some(warning) = warning {
        err!("{warning}\nThe demo listens only on loopback, and its token and passwords are random.\n");
    }
    actix::System::new().block_on(session(variables, arguments.serve, async |stack| {
        let report = real_programs::run(stack, !arguments.no_crashes).await?;
        let code = show(&report, &report.table(), report.ok, arguments.json);
        Ok((code, "Programs are really compiled and run.".to_owned()))
    }))
}

fn with_fake_controller(arguments: &DemoOptions) -> anyhow::Result<ExitCode> {
    let options = DemoSettings {
        count: arguments.count as usize,
        concurrency: arguments.concurrency as usize,
        seed: arguments.seed,
        hopeless: arguments.hopeless,
    };
    let (controller, variables) = demo::start_controller(options.seed)?;
    actix::System::new().block_on(session(variables, arguments.serve, async |stack| {
        let report = demo::run(stack, &controller, &options).await?;
        let code = show(&report, &report.table(), report.ok, arguments.json);
        demo::stop_faults(&controller);
        Ok((code, format!("Records of the fake judge: http://{}/_fake/ledger", controller.address())))
    }))
}

/// From the start to the end of a stack. `run` returns the exit code, and a line about the controller for the invitation.
async fn session(
    variables: Variables,
    serves: bool,
    run: impl AsyncFnOnce(&mut PrivateStack) -> anyhow::Result<(ExitCode, String)>,
) -> anyhow::Result<ExitCode> {
    let mut interrupted = pin!(asked_to_stop());
    let start = tokio::task::spawn_blocking(|| PrivateStack::start(&Storage::Temporary, variables));
    let mut stack = tokio::select! {
        // A start-up in progress cannot be cancelled, but the servers exit with this process.
        () = &mut interrupted => std::process::exit(i32::from(INTERRUPTED)),
        started = start => started??,
    };
    let (code, controller) = tokio::select! {
        () = &mut interrupted => return Ok(ExitCode::from(INTERRUPTED)),
        outcome = run(&mut stack) => outcome?,
    };
    if serves {
        invite(&stack, &controller);
        stack.supervise(interrupted).await;
    }
    Ok(code)
}

fn show(report: &impl Serialize, table: &str, ok: bool, as_json: bool) -> ExitCode {
    match serde_json::to_string_pretty(report) {
        Ok(json) if as_json => out!("{json}"),
        Ok(_) => out!("{}", judge_relay_base::table::fitted(table.trim_end())),
        Err(error) => return fail(&error.to_string()),
    }
    if ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// On standard error, so that `--json` stays JSON.
fn invite(stack: &PrivateStack, controller: &str) {
    let base = stack.base_url();
    // redis-cli would send the empty user name of `redis://:password@`, which Redis rejects.
    let redis = stack.redis_url().replacen("://:", "://default:", 1);
    err!(
        "\nPaste this into another terminal to run the manual's examples:\n\
         \nexport RELAY={base}\
         \nexport TOKEN={}\
         \nexport DATABASE_URL={}\
         \nexport REDIS_URL={redis}",
        stack.token(),
        stack.database_url(),
    );
    if let Some(line) = export_path() {
        err!("{line}");
    }
    err!(
        "\nDashboard: {base}/dashboard/ (sign in with the value of TOKEN)\
         \n{controller}\
         \n\nKeep submissions flowing with this command. Ctrl-C ends it, and checks that each has one verdict:\
         \nJUDGE_RELAY_ADMIN_TOKEN=$TOKEN judge-relay drill installation --url {base} --load-only\
         \n\nCrash an actor yourself, and watch it come back at {base}/dashboard/actors\
         \nPress \"Crash it\" there, or run: judge-relay actors crash ResultApplier --how panic --all\
         \nIts sixth crash within a minute ends the whole service, which comes back too.\
         \n\
         \nThe demo runs until Ctrl-C."
    );
}
