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
    /// Compile and run real programs. Use `local` for a sandbox on this machine, or pass the URL of a go-judge server.
    /// Without this option, judging is only simulated.
    #[arg(long, value_name = "local|URL", value_parser = super::up::sandboxes, conflicts_with_all = ["count", "concurrency", "seed", "hopeless"])]
    judge: Option<String>,
    /// With --judge, just judge the programs, without killing the service or making actors panic.
    #[arg(long, requires = "judge")]
    no_crashes: bool,
    /// The number of submissions to send.
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    count: u32,
    /// The number of requests to send concurrently.
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    concurrency: u32,
    /// The random seed for the generated source code and the injected faults.
    #[arg(long, value_name = "SEED", default_value_t = 1)]
    seed: u64,
    /// Make judging always fail for one in fifty submissions in the first half of the run. These submissions end up
    /// parked, each with a dead letter.
    #[arg(long)]
    hopeless: bool,
    /// Keep running until you press Ctrl-C, and print the dashboard's URL and the variables that the manual's examples
    /// need. You can crash actors yourself, and any process that exits is restarted.
    #[arg(long)]
    serve: bool,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

/// The end of `--help`.
pub const HELP: &str = "\
The demo starts a private PostgreSQL and Redis, a fake judge and the service. It submits programs over HTTP, waits \
for the verdicts, and checks that the verdicts, events, counters and jobs all add up. All data is deleted at the \
end. To keep your data, use `judge-relay up` instead.

During the run, the fake judge injects faults: lost responses, system errors, rate limiting, and early, duplicate \
and conflicting callbacks. With --serve, the faults stop once the run is over.

The fake judge doesn't run any programs. You can choose the verdict with a comment in the source code, such as `// \
verdict: wrong_answer, case 2, slow 3s`. Otherwise, the verdict is random.

With --judge, the demo uses `judge-relay judger` instead of the fake judge. It submits a real program for each \
verdict and checks the results. Meanwhile, it kills the service once and makes each of the five core actors panic. \
At the end, it counts the verdicts in PostgreSQL to confirm that none were lost or doubled.

The judger reads its usual JUDGER_… variables, such as JUDGER_SANDBOX_TOKEN and JUDGER_TESTLIB, and is allowed to \
download from loopback addresses. The local sandbox is enough for users you know, unless the status shows a warning. \
For a public site, run go-judge on dedicated hosts. If neither bubblewrap nor Landlock works, programs run with \
resource limits only, and the demo warns you. The demo listens only on loopback and uses a random token.

PostgreSQL and Redis must be installed, but they don't need to be running. To install them, run `apt-get install \
postgresql redis-server`. For `--judge local`, you also need gcc, g++ and python3.

Exit codes: 0 if every count and verdict is correct, 1 if one isn't (the output says which), 130 after Ctrl-C.";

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
        Ok((code, "This demo compiles and runs the programs that you submit.".to_owned()))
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
        Ok((code, format!("The fake judge's records: http://{}/_fake/ledger", controller.address())))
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
        "\nTo run the manual's examples, paste these lines into another terminal:\n\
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
         \n\nTo keep submissions flowing, run this command. When you stop it with Ctrl-C, it checks that each\
         \nsubmission got exactly one verdict:\
         \nJUDGE_RELAY_ADMIN_TOKEN=$TOKEN judge-relay drill installation --url {base} --load-only\
         \n\nYou can crash an actor yourself and watch it come back at {base}/dashboard/actors\
         \nClick \"Crash it\" on that page, or run: judge-relay actors crash ResultApplier --how panic --all\
         \nIf an actor crashes six times within a minute, the whole service exits and is restarted.\
         \n\
         \nThe demo runs until Ctrl-C."
    );
}
