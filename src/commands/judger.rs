//! `judger`: system, signals, exit codes.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use actix_rt::Arbiter;
use judge_relay_base::environment::from_process;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::{fail, to_stderr};
use judge_relay_config::EXIT_CONFIGURATION;
use judge_relay_judger::{Judger, Options};

use super::serve::asked_to_stop;

/// Runs the judger until SIGTERM or SIGINT.
pub(super) fn judger(mut options: Options) -> ExitCode {
    options.testlib = options.testlib.or_else(installed_testlib);
    logging::start(logging::SERVICE);
    judge_relay_base::version::set(crate::VERSION);
    let system = actix::System::new();
    let started = system.block_on(async {
        let judger = Judger::start(&options, &from_process)?;
        log::info!("judger listens on {}", judger.address());
        // Spawned instead of run in `block_on`, so that an actor that keeps failing can stop the system with its own exit code.
        Arbiter::current().spawn(async {
            let ended = judger.run(asked_to_stop()).await.inspect_err(|error| log::error!("{error:#}"));
            actix::System::current().stop_with_code(i32::from(ended.is_err()));
        });
        anyhow::Ok(())
    });
    if let Err(error) = started {
        to_stderr(format_args!("judge-relay: the judger cannot start: {error:#}"));
        return ExitCode::from(u8::try_from(EXIT_CONFIGURATION).unwrap_or(u8::MAX));
    }
    match system.run_with_code() {
        Ok(code) => ExitCode::from(u8::try_from(code).unwrap_or(u8::MAX)),
        Err(error) => fail(&error.to_string()),
    }
}

/// The `testlib.h` of a package, or of `scripts/install`, for which the prefix is Cargo's folder `target`.
fn installed_testlib() -> Option<PathBuf> {
    let program = std::env::current_exe().unwrap_or_default();
    let own_prefix = program.parent().and_then(Path::parent);
    let prefixes = own_prefix.into_iter().chain(["/usr/local", "/usr"].map(Path::new));
    prefixes.map(|prefix| prefix.join("share/judge-relay/testlib.h")).find(|file| file.is_file())
}
