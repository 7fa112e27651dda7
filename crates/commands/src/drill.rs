//! `drill list` and `drill run`: options and output. The drills are in `judge_relay_lab::drill`.

use std::path::PathBuf;
use std::pin::pin;
use std::process::{Command, ExitCode};

use clap::{Args, Subcommand};
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::fail;
use judge_relay_cli::{asked_to_stop, err, out};
use judge_relay_lab::drill::{self, DRILLS, Drill, DrillRunReport, DrillSettings};
use judge_relay_lab::test_stores;

/// The conventional exit code after Ctrl-C.
const INTERRUPTED: u8 = 130;

/// The subcommands of `drill` that need private stores.
#[derive(Subcommand)]
pub enum DrillCommand {
    /// List the drills with their descriptions.
    List,
    /// Run drills on this machine, one after another. You don't need to configure anything.
    Run(RunOptions),
    /// A sandbox that `real-programs` starts and kills.
    #[command(hide = true)]
    Sandbox { port: u16 },
    /// Run a program beside stores that its tests share, for `scripts/test`.
    #[command(hide = true)]
    WithStores { program: PathBuf, arguments: Vec<String> },
}

/// Which drills, and how.
#[derive(Args)]
pub struct RunOptions {
    /// The names of the drills to run. To see them all, use `drill list`.
    #[arg(required_unless_present = "all", conflicts_with = "all", value_parser = named)]
    names: Vec<&'static Drill>,
    /// Run every drill. All of their requirements are checked before the first one starts.
    #[arg(long)]
    all: bool,
    /// The random seed. The same seed injects the same faults in the same order.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// The number of submissions. Some drills send more than this or use it to scale their stages, as noted in `drill
    /// list` [default: depends on the drill].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    count: Option<u32>,
    /// The number of replicas [default: depends on the drill].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=16))]
    replicas: Option<u32>,
    /// Spread the submissions over this many seconds [default: depends on the drill]. Unless you use --count, the
    /// number of submissions scales with the duration.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..=86_400))]
    duration: Option<u32>,
    /// Run only this variant. To see which drills have variants, use `drill list`.
    #[arg(long, value_name = "NAME", conflicts_with = "all")]
    variant: Option<String>,
    /// Use smaller replicas, report timings without enforcing them, and fail only if work is lost, doubled, wrong or
    /// stuck. This is meant for a debug build or a busy machine.
    #[arg(long)]
    short: bool,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
    /// Also write drills.json, drills.html and the replicas' logs to this directory.
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
}

/// The end of `--help`.
pub const HELP: &str = "\
With `drill run`, each drill starts a private PostgreSQL and Redis, several replicas and a fake judge. The \
`real-programs`, `standby` and `links` drills use the judger with a local sandbox instead of the fake judge. A drill \
submits continuously with idempotency keys, retrying after a 503 or a timeout, while it injects faults into the real \
processes. When all the work is finished, it checks every guarantee against the tables, the streams and the judge's \
records. Drills don't need any configuration, and they clean up after themselves even if you press Ctrl-C.

The fake judge retries failed callbacks after 2 to 3.5 seconds, whereas heng-controller waits 40 to 70 seconds. \
Retry delays and deadlines are also shorter than in production, so recovery is faster in a drill.

PostgreSQL and Redis must be installed, but they don't need to be running. To install them, run `apt-get install \
postgresql redis-server`. For meaningful timings, use a release build. If a drill or variant misses only its speed \
limits while the host is stealing CPU time, it's rerun, and the report says so.

Exit codes: 0 if every drill passed its checks, 1 if one didn't or required software is missing (the output says \
why), 130 after Ctrl-C.";

fn named(name: &str) -> Result<&'static Drill, String> {
    let found = DRILLS.iter().find(|drill| drill.name == name);
    let names = || DRILLS.iter().map(|drill| drill.name).collect::<Vec<_>>().join(", ");
    let drill = found.ok_or_else(|| format!("there is no such drill; there are: {}", names()))?;
    drill.lacks().map_or(Ok(drill), |why| Err(why.to_owned()))
}

/// Runs the subcommand.
pub fn drill(command: DrillCommand) -> ExitCode {
    match command {
        DrillCommand::List => list(),
        DrillCommand::Run(options) => run(options),
        DrillCommand::WithStores { program, arguments } => {
            match test_stores::run_with(Command::new(program).args(arguments)) {
                Ok(status) if status.success() => ExitCode::SUCCESS,
                Ok(_) => ExitCode::FAILURE,
                Err(error) => fail(&format!("{error:#}")),
            }
        }
        DrillCommand::Sandbox { port } => match actix::System::new().block_on(drill::serve_sandbox(port)) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => fail(&format!("{error:#}")),
        },
    }
}

fn list() -> ExitCode {
    for drill in DRILLS {
        let Drill { name, boundary, what, size, .. } = drill;
        out!("{name}\n  boundary: {boundary}\n  {what}");
        let load = match drill.variants().join(", ") {
            variants if variants.is_empty() => format!("{} s of load", size.seconds),
            variants => format!("variants: {variants}"),
        };
        out!("  {}, {} replicas, {load}", drill.load(size), size.replicas);
        if let Some(why) = drill.lacks() {
            out!("  cannot run: {why}");
        }
        for software in drill.missing_software() {
            out!("  missing: {software}");
        }
        out!("");
    }
    ExitCode::SUCCESS
}

fn run(arguments: RunOptions) -> ExitCode {
    logging::start("error");
    let options = DrillSettings {
        drills: if arguments.all { DRILLS.iter().collect() } else { arguments.names },
        seed: arguments.seed,
        count: arguments.count.map(|count| count as usize),
        replicas: arguments.replicas.map(|replicas| replicas as usize),
        seconds: arguments.duration.map(f64::from),
        variant: arguments.variant,
        is_short: arguments.short,
        directory: arguments.report,
    };
    if let Some(variant) = options.variant.as_deref()
        && let Some(drill) = options.drills.iter().find(|drill| !drill.takes_variant(variant))
    {
        return fail(&format!("{} has no variant {variant}; `drill list` shows the variants", drill.name));
    }
    if let Some(directory) = &options.directory
        && let Err(error) = std::fs::create_dir_all(directory)
    {
        return fail(&format!("{} cannot be created: {error}", directory.display()));
    }
    let ran = actix::System::new().block_on(async {
        let interrupted = pin!(asked_to_stop());
        tokio::select! {
            // Dropping the running drill ends every process that it started.
            () = interrupted => None,
            ran = drill::run(&options, &say) => Some(ran),
        }
    });
    match ran {
        // A store that is just being started blocks a thread; it ends with the process.
        None => std::process::exit(i32::from(INTERRUPTED)),
        Some(Err(error)) => fail(&format!("{error:#}")),
        Some(Ok(report)) => show(&report, arguments.json),
    }
}

fn say(drill: &str, text: &str) {
    err!("{drill}: {text}");
}

fn show(report: &DrillRunReport, as_json: bool) -> ExitCode {
    match serde_json::to_string_pretty(report) {
        Ok(text) if as_json => {
            out!("{text}");
            err!("{}", report.sentence());
        }
        Ok(_) => out!("{}\n\n{}", judge_relay_base::table::fitted(report.table().trim_end()), report.sentence()),
        Err(error) => return fail(&error.to_string()),
    }
    if report.ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
