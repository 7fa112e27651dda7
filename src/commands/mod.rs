//! The command line: it lists every command, and runs the service and the judger. The operator commands are in
//! `judge_relay_cli`, and the tool commands are in `judge_relay_commands`.

mod check;
mod help;
mod judger;
mod serve;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use judge_relay_cli::output::{self, fail, print};
use judge_relay_commands::{backup, fake_controller, health, installation, installation_drill, up};
#[cfg(feature = "lab")]
use judge_relay_commands::{bench, demo, drill};

/// Judges the submissions of a contest or course site, and applies each verdict exactly once.
#[derive(Parser)]
#[command(name = "judge-relay", version)]
#[command(after_help = help::first_steps())]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run a lasting installation on this machine: PostgreSQL, Redis, the service and the judger.
    #[command(after_help = up::HELP)]
    Up(up::UpOptions),
    /// Write the database, the settings and your own files of an installation of `up` into one file.
    #[command(after_help = backup::BACKUP_HELP)]
    Backup(backup::BackupOptions),
    /// Make a new folder for `up` from a backup.
    #[command(after_help = backup::RESTORE_HELP)]
    Restore(backup::RestoreOptions),
    /// Run the service. Configured by environment variables only; see `serve --help` for all of them.
    #[command(after_long_help = serve::variables_help())]
    Serve,
    /// Test the configuration of `serve` without serving: variables, both stores, rights, the judge and its keys.
    #[command(after_help = check::HELP)]
    Check(check::CheckOptions),
    /// Exit with 0 if the service on this machine is ready, else with 1. For a container's health check.
    Health(health::HealthOptions),
    /// Judge real programs in go-judge or a local sandbox.
    #[command(after_long_help = judge_relay_judger::HELP)]
    Judger(Box<judge_relay_judger::Options>),
    #[command(flatten)]
    Operator(Box<judge_relay_cli::OperatorCommand>),
    /// Print the OpenAPI document of the HTTP API.
    Openapi,
    /// Print the script that completes commands and options in a shell.
    #[command(after_help = "For the current bash session: source <(judge-relay completions bash)")]
    Completions {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Write a page for `man` about each command.
    ManPages {
        /// The folder for the pages, such as /usr/local/share/man/man1.
        folder: PathBuf,
    },
    /// Run a demo that keeps no data. With --judge local it judges real programs.
    #[cfg(feature = "lab")]
    #[command(after_long_help = demo::HELP)]
    Demo(demo::DemoOptions),
    /// Run failure drills.
    #[command(subcommand)]
    #[cfg_attr(feature = "lab", command(after_long_help = drill::HELP))]
    Drill(Drill),
    /// Run a fake heng-controller that simulates judging, for testing.
    #[command(after_long_help = fake_controller::HELP)]
    FakeController(fake_controller::FakeControllerOptions),
    /// Benchmark this version against baselines, with private stores and a fake judge.
    #[cfg(feature = "lab")]
    #[command(after_long_help = bench::HELP)]
    Bench(bench::Arguments),
}

#[derive(Subcommand)]
enum Drill {
    /// Drill a running installation through its HTTP API: fail each actor under a small load, and check every verdict.
    #[command(after_help = installation_drill::HELP)]
    Installation(installation_drill::InstallationOptions),
    #[cfg(feature = "lab")]
    #[command(flatten)]
    Private(drill::DrillCommand),
}

/// Every command with its options; the manual is checked against it.
pub fn definition() -> clap::Command {
    help::grouped(Cli::command())
}

/// Runs the command that the command line names.
pub fn run() -> ExitCode {
    if let Err(error) = installation::apply_variables() {
        return fail(&format!("{error:#}"));
    }
    let matches = definition().try_get_matches().unwrap_or_else(|error| installation::with_data_tip(error).exit());
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let code = match cli.command {
        Command::Up(options) => up::up(options),
        Command::Backup(options) => backup::backup(&options),
        Command::Restore(options) => backup::restore(&options),
        Command::Serve => serve::serve(),
        Command::Check(options) => check::check(&options),
        Command::Health(options) => health::health(&options),
        Command::Judger(options) => judger::judger(*options),
        Command::Operator(command) => judge_relay_cli::execute(&command),
        Command::Openapi => print(&judge_relay_api::document()),
        Command::Completions { shell } => completions(shell),
        Command::ManPages { folder } => man_pages(&folder),
        #[cfg(feature = "lab")]
        Command::Demo(options) => demo::demo(&options),
        Command::Drill(Drill::Installation(options)) => installation_drill::drill(&options),
        #[cfg(feature = "lab")]
        Command::Drill(Drill::Private(command)) => drill::drill(command),
        Command::FakeController(options) => fake_controller::fake_controller(options),
        #[cfg(feature = "lab")]
        Command::Bench(arguments) => bench::bench(&arguments),
    };
    output::failure().map_or(code, |error| fail(&format!("standard output cannot be written: {error}")))
}

fn man_pages(folder: &Path) -> ExitCode {
    match std::fs::create_dir_all(folder).and_then(|()| clap_mangen::generate_to(definition(), folder)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&format!("cannot write to {}: {error}", folder.display())),
    }
}

fn completions(shell: clap_complete::Shell) -> ExitCode {
    // `generate` panics if it cannot write, as into a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut definition(), "judge-relay", &mut script);
    // For Bash, clap_complete 4.6 spells a program with a hyphen in two ways, and then finds none of its commands.
    let script = String::from_utf8_lossy(&script).replace("judge__subcmd__relay", "judge__relay");
    output::to_stdout(format_args!("{}", script.trim_end()));
    ExitCode::SUCCESS
}
