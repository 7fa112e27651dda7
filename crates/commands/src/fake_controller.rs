//! `fake-controller`: runs the fake judge as a separate process, controlled over HTTP.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use clap::Args;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::out;
use judge_relay_cli::output::fail;
use judge_relay_fake_controller as fake_controller;
use judge_relay_fake_controller::{Config, JournalDetail, Key, Switches, Timing};

/// The options of the fake judge.
#[derive(Args)]
pub struct FakeControllerOptions {
    /// The address to listen on. Use port 0 to pick a free port.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:8081")]
    listen: SocketAddr,
    /// The path prefix for every route, like the one that a proxy adds in front of heng-controller.
    #[arg(long, value_name = "PATH", default_value = "/c/v1")]
    prefix: String,
    /// A multiplier for retry delays and judging times. At 1, everything runs in real time, and failed callbacks are
    /// retried after 40 to 70 seconds. At 0.01, it runs 100 times faster.
    #[arg(long, value_name = "FACTOR", default_value_t = 1.0)]
    time_scale: f64,
    /// The random seed. The same seed produces the same behavior.
    #[arg(long, value_name = "SEED", default_value_t = 1)]
    seed: u64,
    /// How many jobs to judge concurrently. Use 0 to simulate having no workers connected [default: the value in the
    /// switches file, or 16].
    #[arg(long, value_name = "N")]
    judgers: Option<usize>,
    /// How many of the workers fail every job immediately [default: the value in the switches file, or 0].
    #[arg(long, value_name = "N")]
    broken_judgers: Option<usize>,
    /// How many seconds it takes to judge a job, before --time-scale is applied [default: the value in the switches
    /// file, or 0.5].
    #[arg(long, value_name = "SECONDS")]
    judge_time: Option<f64>,
    /// How many callbacks to send concurrently. The real heng-controller sends one at a time per process [default: the
    /// value in the switches file, or 1].
    #[arg(long, value_name = "N")]
    callback_workers: Option<usize>,
    /// The access key that's allowed to create jobs.
    #[arg(long, value_name = "KEY", env = "HENG_AK", default_value = Config::ACCESS_KEY)]
    access_key: String,
    /// The secret key that goes with --access-key.
    #[arg(long, value_name = "KEY", env = "HENG_SK", hide_env_values = true, default_value = Config::SECRET_KEY)]
    secret_key: String,
    /// The access key that's allowed to call GET /judger/systemStatus.
    #[arg(long, value_name = "KEY", env = "HENG_OBSERVER_AK", default_value = Config::OBSERVER_ACCESS_KEY)]
    observer_access_key: String,
    /// The secret key that goes with --observer-access-key.
    #[arg(long, value_name = "KEY", env = "HENG_OBSERVER_SK", hide_env_values = true, default_value = Config::OBSERVER_SECRET_KEY)]
    observer_secret_key: String,
    /// A JSON file of switches, in the format that GET /_fake/switches returns. Any switches that you leave out keep
    /// their values.
    #[arg(long, value_name = "FILE")]
    switches: Option<PathBuf>,
}

/// The end of `--help`.
pub const HELP: &str = "\
The fake judge implements heng-controller's protocol. It checks signatures, accepts jobs, and sends updates and a \
result to the callback URLs, retrying if necessary. It doesn't actually judge anything. The verdict comes from a \
comment in the submitted source code, or is random if there isn't one.

You can put these directives in a comment in any language. A directive runs to the end of the line.
  // verdict: accepted              Any verdict, or an abbreviation: ac wa pe tle mle ole re ce
  // verdict: wrong_answer, case 2  Only the second case gets this verdict
  // verdict: tle, slow 3s          Judging takes three seconds longer
  // verdict: ac, download 2s       The first update comes two seconds after the job gets a slot
  // verdict: system_error          The judge itself fails (also system_compile_error and unjudged)
  // verdict: never                 The result never arrives

These routes control the fake judge and don't require authentication:
  GET  /_fake/ledger    Show its counters and pending work
  GET  /_fake/switches  Show all faults and how often they occur
  PUT  /_fake/switches  Change the switches named in the JSON object
  POST /_fake/restart   Crash and come back: {\"flush\": true, \"lose_held\": false, \"down_seconds\": 3}
  POST /_fake/flush     Forget all jobs but keep running: {\"keep_keys\": true}
  POST /_fake/keys      Restore its keys after a flush

For example, to lose the responses for the next three jobs and send one in ten results twice:
  curl -X PUT http://127.0.0.1:8081/_fake/switches -H 'Content-Type: application/json' \\
       -d '{\"create.lose_answer\": {\"when\": {\"next\": 3}, \"how\": \"reset\"},
            \"cb.dup_finish\": {\"when\": {\"chance\": 0.1}}}'

The command prints the base URL to use as the service's HENG_BASE_URL, then runs until you press Ctrl-C.";

/// Runs it until a signal.
pub fn fake_controller(options: FakeControllerOptions) -> ExitCode {
    logging::start("warn,judge_relay=info");
    match run(options) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&format!("{error:#}")),
    }
}

fn run(options: FakeControllerOptions) -> anyhow::Result<()> {
    let address = options.listen;
    let config = config(options)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let running = fake_controller::run(config, |handle| out!("{}", handle.base_url()));
    runtime.block_on(running).with_context(|| format!("the fake judge cannot run at {address}"))
}

fn config(options: FakeControllerOptions) -> anyhow::Result<Config> {
    let is_time = |seconds: f64| Duration::try_from_secs_f64(seconds).is_ok();
    ensure!(is_time(options.time_scale), "--time-scale must be a positive number");
    ensure!(options.judge_time.is_none_or(is_time), "--judge-time must be a number of seconds");
    let mut switches = Switches { judge_parallel: 16, judge_seconds: 0.5, ..Switches::default() };
    if let Some(file) = &options.switches {
        switches = read_switches(&switches, file)?;
    }
    switches.judge_parallel = options.judgers.unwrap_or(switches.judge_parallel);
    switches.judge_broken = options.broken_judgers.unwrap_or(switches.judge_broken);
    switches.judge_seconds = options.judge_time.unwrap_or(switches.judge_seconds);
    switches.cb_workers = options.callback_workers.unwrap_or(switches.cb_workers);
    Ok(Config {
        address: options.listen,
        prefix: prefix(&options.prefix)?,
        keys: [
            (options.observer_access_key, Key::observer(&options.observer_secret_key)),
            (options.access_key, Key::user(&options.secret_key)),
        ]
        .into(),
        timing: Timing::scaled(options.time_scale),
        seed: options.seed,
        // It may run for days.
        journal: JournalDetail::Counters,
        switches,
        ..Config::default()
    })
}

/// Normalises a prefix: a leading slash and no trailing one, or empty.
fn prefix(text: &str) -> anyhow::Result<String> {
    let inner = text.trim_matches('/');
    let is_sound = inner.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte));
    ensure!(is_sound, "--prefix must be a path such as /c/v1");
    Ok(if inner.is_empty() { String::new() } else { format!("/{inner}") })
}

fn read_switches(switches: &Switches, file: &Path) -> anyhow::Result<Switches> {
    let named = || format!("the switches in {}", file.display());
    let text = std::fs::read_to_string(file).with_context(named)?;
    let patch =
        serde_json::from_slice(judge_relay_cli::without_byte_order_mark(text.as_bytes())).with_context(named)?;
    switches.changed_by(&patch).map_err(|problem| anyhow!(problem)).with_context(named)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        options: FakeControllerOptions,
    }

    fn of(arguments: &[&str]) -> anyhow::Result<Config> {
        let line = Line::try_parse_from(["fake-controller"].iter().chain(arguments)).unwrap();
        config(line.options)
    }

    #[test]
    fn an_option_beats_the_switches_file_which_beats_the_default() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("switches.json");
        std::fs::write(&file, r#"{"judge.parallel": 3, "judge.seconds": 7, "cb.dup_finish": {"when": "always"}}"#)
            .unwrap();
        let config = of(&["--switches", file.to_str().unwrap(), "--judge-time", "2"]).unwrap();
        assert_eq!(
            (config.switches.judge_parallel, config.switches.judge_seconds, config.switches.cb_workers),
            (3, 2.0, 1)
        );
        assert_eq!(config.switches.cb_dup_finish.when, fake_controller::When::Always);
    }

    #[test]
    fn the_observer_key_and_broken_judgers_are_options() {
        let config =
            of(&["--observer-access-key", "a", "--observer-secret-key", "s", "--broken-judgers", "2"]).unwrap();
        assert_eq!((&config.keys["a"], config.switches.judge_broken), (&Key::observer("s"), 2));
    }

    #[test]
    fn invalid_options_are_refused_with_a_message() {
        let said = |arguments: &[&str]| format!("{:#}", of(arguments).unwrap_err());
        assert!(said(&["--time-scale=-1"]).contains("--time-scale"));
        assert!(said(&["--judge-time", "NaN"]).contains("--judge-time"));
        assert!(said(&["--prefix", "a b"]).contains("--prefix"));
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("switches.json");
        std::fs::write(&file, r#"{"no.such": 1}"#).unwrap();
        let complaint = said(&["--switches", file.to_str().unwrap()]);
        assert!(complaint.contains("switches.json") && complaint.contains("no.such"), "{complaint}");
    }

    #[test]
    fn a_prefix_may_be_written_with_or_without_slashes() {
        assert_eq!(of(&["--prefix", "c/v1/"]).unwrap().prefix, "/c/v1");
        assert_eq!(of(&["--prefix", "/"]).unwrap().prefix, "");
    }
}
