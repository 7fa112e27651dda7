//! `demo`: options and output. The demo itself is `crate::demo`.

use std::pin::pin;
use std::process::ExitCode;

use clap::Args;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::fail;
use judge_relay_cli::{asked_to_stop, err, out};
use judge_relay_lab::variables::ADMIN_TOKEN;
use serde::Serialize;

use crate::demo::stack::Stack;
use crate::demo::{self, DemoSettings, real_programs};

/// The conventional exit code after Ctrl-C.
const INTERRUPTED: u8 = 130;

/// The options of the demo.
#[derive(Args)]
pub(super) struct DemoOptions {
    /// Compile and run real programs: `local` in bubblewrap, or in the go-judge at this URL. Without it, judging is imitated.
    #[arg(long, value_name = "local|URL", value_parser = sandbox, conflicts_with_all = ["count", "concurrency", "seed", "hopeless"])]
    judge: Option<String>,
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
    #[arg(long)]
    serve: bool,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

/// The end of `--help`.
pub(super) const HELP: &str = "\
Starts a private PostgreSQL and Redis, a fake heng-controller and the service. Submits over HTTP, waits for the verdicts, and \
checks that verdicts, events, counters and jobs add up. All data is deleted at the end.

The fake controller injects faults during this run: lost answers, early, duplicate and conflicting callbacks, system errors \
and rate limiting. With --serve the faults stop after the run.

The fake controller runs no program. A comment in the source chooses the verdict, for example \
`// verdict: wrong_answer, case 2, slow 3s`. Without one the verdict is random.

With --judge, `judge-relay judger` takes the fake controller's place. The demo submits a real program for each verdict and \
checks what it gets. The judger reads its JUDGER_… variables, such as JUDGER_SANDBOX_TOKEN and JUDGER_TESTLIB, and may download \
from loopback. The local sandbox is not meant for hostile programs.

PostgreSQL and Redis must be installed, not running: apt-get install postgresql redis-server. `--judge local` also needs \
bubblewrap, gcc, g++ and python3.

Exit codes: 0 every count and verdict agrees, 1 one does not (a sentence says which), 130 Ctrl-C.";

/// Runs the demo.
pub(super) fn demo(arguments: &DemoOptions) -> ExitCode {
    logging::start("error");
    let system = actix::System::new();
    if let Some(sandbox) = &arguments.judge {
        return system.block_on(session(real_programs::start(sandbox), arguments.serve, async |stack| {
            let report = real_programs::run(stack.base_url()).await?;
            let code = show(&report, &report.table(), report.ok, arguments.json);
            Ok((code, "Programs are really compiled and run.".to_owned()))
        }));
    }
    let options = DemoSettings {
        count: arguments.count as usize,
        concurrency: arguments.concurrency as usize,
        seed: arguments.seed,
        hopeless: arguments.hopeless,
    };
    system.block_on(session(demo::start(&options), arguments.serve, async |stack| {
        let report = demo::run(stack, &options).await?;
        let code = show(&report, &report.table(), report.ok, arguments.json);
        demo::stop_faults(stack);
        Ok((code, format!("Records of the fake controller: http://{}/_fake/ledger", stack.controller.address())))
    }))
}

/// From the start to the end of a stack. `run` returns the exit code, and a line about the controller for the invitation.
async fn session<Controller>(
    start: impl Future<Output = anyhow::Result<Stack<Controller>>>,
    serves: bool,
    run: impl AsyncFnOnce(&Stack<Controller>) -> anyhow::Result<(ExitCode, String)>,
) -> ExitCode {
    let mut interrupted = pin!(asked_to_stop());
    let stack = tokio::select! {
        // A start-up in progress cannot be cancelled, but the servers exit with this process.
        () = &mut interrupted => std::process::exit(i32::from(INTERRUPTED)),
        started = start => match started {
            Ok(stack) => stack,
            Err(error) => return fail(&format!("{error:#}")),
        },
    };
    let outcome = tokio::select! {
        () = &mut interrupted => None,
        outcome = run(&stack) => Some(outcome),
    };
    let code = match outcome {
        None => ExitCode::from(INTERRUPTED),
        Some(Err(error)) => fail(&format!("{error:#}")),
        Some(Ok((code, controller))) => {
            if serves {
                invite(&stack, &controller);
                interrupted.await;
            }
            code
        }
    };
    demo::abandon(stack);
    code
}

fn show(report: &impl Serialize, table: &str, ok: bool, as_json: bool) -> ExitCode {
    match serde_json::to_string_pretty(report) {
        Ok(json) if as_json => out!("{json}"),
        Ok(_) => out!("{}", judge_relay_base::table::fitted(table.trim_end())),
        Err(error) => return fail(&error.to_string()),
    }
    if ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn sandbox(text: &str) -> Result<String, &'static str> {
    let is_valid = text == "local" || text.starts_with("http://");
    is_valid.then(|| text.to_owned()).ok_or("give `local`, or the URL of a go-judge, such as http://127.0.0.1:5050")
}

/// On standard error, so that `--json` stays JSON.
fn invite<Controller>(stack: &Stack<Controller>, controller: &str) {
    let base = stack.base_url();
    // redis-cli would send the empty user name of `redis://:password@`, which Redis rejects.
    let redis = stack.redis.url().replacen("://:", "://default:", 1);
    err!(
        "\nPaste this into another terminal to run the manual's examples:\n\
         \nexport RELAY={base}\
         \nexport TOKEN={ADMIN_TOKEN}\
         \nexport DATABASE_URL={}\
         \nexport REDIS_URL={redis}",
        stack.postgres.url(),
    );
    if let Ok(program) = std::env::current_exe()
        && let Some(directory) = program.parent()
    {
        err!("export PATH='{}':\"$PATH\"", directory.to_string_lossy().replace('\'', r"'\''"));
    }
    err!(
        "\nDashboard: {base}/dashboard/ (sign in with the value of TOKEN)\
         \n{controller}\
         \nThe demo runs until Ctrl-C."
    );
}
