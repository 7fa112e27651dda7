//! `judger`: system, signals, exit codes.

use std::process::ExitCode;

use actix_rt::Arbiter;
use judge_relay_base::environment::from_process;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::{fail, to_stderr};
use judge_relay_config::EXIT_CONFIGURATION;
use judge_relay_judger::{Judger, Options};

use super::serve::asked_to_stop;

/// Runs the judger until SIGTERM or SIGINT.
pub(super) fn judger(options: &Options) -> ExitCode {
    logging::start(logging::SERVICE);
    judge_relay_base::version::set(crate::VERSION);
    let system = actix::System::new();
    let started = system.block_on(async {
        let judger = Judger::start(options, &from_process)?;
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
