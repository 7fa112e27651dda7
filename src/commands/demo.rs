//! `demo`: options and output. The demo itself is `crate::demo`.

use std::pin::pin;
use std::process::ExitCode;

use clap::Args;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::fail;
use judge_relay_cli::{asked_to_stop, err, out};
use judge_relay_lab::variables::ADMIN_TOKEN;

use crate::demo::stack::Stack;
use crate::demo::{self, DemoReport, DemoSettings};

/// The conventional exit code after Ctrl-C.
const INTERRUPTED: u8 = 130;

/// The options of the demo.
#[derive(Args)]
pub(super) struct DemoOptions {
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

PostgreSQL and Redis must be installed, not running: apt-get install postgresql redis-server.

Exit codes: 0 every count agrees, 1 one does not (a sentence says which), 130 Ctrl-C.";

/// Runs the demo.
pub(super) fn demo(arguments: &DemoOptions) -> ExitCode {
    logging::start("error");
    let options = DemoSettings {
        count: arguments.count as usize,
        concurrency: arguments.concurrency as usize,
        seed: arguments.seed,
        hopeless: arguments.hopeless,
    };
    actix::System::new().block_on(async {
        let mut interrupted = pin!(asked_to_stop());
        let stack = tokio::select! {
            // A start-up in progress cannot be cancelled, but the servers exit with this process.
            () = &mut interrupted => std::process::exit(i32::from(INTERRUPTED)),
            started = demo::start(&options) => match started {
                Ok(stack) => stack,
                Err(error) => return fail(&format!("{error:#}")),
            },
        };
        let outcome = tokio::select! {
            () = &mut interrupted => None,
            outcome = demo::run(&stack, &options) => Some(outcome),
        };
        let code = match outcome {
            None => ExitCode::from(INTERRUPTED),
            Some(Err(error)) => fail(&format!("{error:#}")),
            Some(Ok(report)) => {
                let code = show(&report, arguments.json);
                if arguments.serve {
                    demo::stop_faults(&stack);
                    invite(&stack);
                    interrupted.await;
                }
                code
            }
        };
        demo::abandon(stack);
        code
    })
}

fn show(report: &DemoReport, as_json: bool) -> ExitCode {
    match print(report, as_json) {
        Err(error) => fail(&error.to_string()),
        Ok(()) if report.ok => ExitCode::SUCCESS,
        Ok(()) => ExitCode::FAILURE,
    }
}

fn print(report: &DemoReport, as_json: bool) -> serde_json::Result<()> {
    match as_json {
        true => out!("{}", serde_json::to_string_pretty(report)?),
        false => out!("{}", judge_relay_base::table::fitted(report.table().trim_end())),
    }
    Ok(())
}

/// On standard error, so that `--json` stays JSON.
fn invite(stack: &Stack) {
    let (base, controller) = (stack.base_url(), stack.controller.address());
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
         \nRecords of the fake controller: http://{controller}/_fake/ledger\
         \nThe demo runs until Ctrl-C."
    );
}
