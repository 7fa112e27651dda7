//! `serve`: configuration, system, signals, exit codes.

use std::process::ExitCode;

use actix_rt::Arbiter;
use judge_relay_base::environment::from_process;
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::{fail, refuse};
use judge_relay_config::{Config, EXIT_CONFIGURATION, VARIABLE_GROUPS, Variable, unknown_variable};

use crate::app::{App, Unsupported};

/// The table of variables at the end of `serve --help`.
pub(super) fn variables_help() -> String {
    let mut help = "Environment variables (an empty variable is treated as unset):\n".to_owned();
    for group in VARIABLE_GROUPS {
        help.push_str(&format!("\n{}:\n", group.subject));
        help.extend(group.variables.iter().map(variable_help));
    }
    help.push_str(
        "\nExit codes: 0 after a graceful shutdown, 64 if the configuration is invalid or a store is unusable, 70 if an \
         actor kept failing, 71 if a thread was stuck.\n\
         To choose what gets logged, set RUST_LOG. The default is warn,judge_relay=info.\n",
    );
    help
}

fn variable_help(variable: &Variable) -> String {
    let default = match variable.default {
        None => "required".to_owned(),
        Some("") => "optional".to_owned(),
        Some(default) => format!("default {default}"),
    };
    format!("\n  {}  ({default})\n      {}\n", variable.name, variable.meaning)
}

/// A warning for each variable of this process that looks like ours and is not.
pub(super) fn unknown_variables() -> impl Iterator<Item = String> {
    std::env::vars_os().filter_map(|(name, value)| unknown_variable(&name.to_string_lossy(), &value.to_string_lossy()))
}

/// Runs the service until SIGTERM or SIGINT.
pub(super) fn serve() -> ExitCode {
    logging::start(logging::SERVICE);
    unknown_variables().for_each(|warning| log::warn!("{warning}"));
    let config = match Config::read(&from_process) {
        Ok(config) => config,
        Err(problems) => return refuse(&problems),
    };
    if config.clock_offset_ms != 0 {
        judge_relay_base::clock::set_offset(config.clock_offset_ms);
        log::warn!("the clock is shifted by {} ms, which is meant for tests only", config.clock_offset_ms);
    }
    let system = actix::System::new();
    let started = system.block_on(async {
        let app = App::build(config)?;
        log::info!("judge-relay {} listens on {}", env!("CARGO_PKG_VERSION"), app.address()?);
        let run = async {
            let ended = app.run(asked_to_stop()).await;
            if let Err(error) = &ended {
                log::error!("the service is exiting: {error:#}");
            }
            let code =
                ended.map_or_else(|error| if error.is::<Unsupported>() { EXIT_CONFIGURATION } else { 1 }, |()| 0);
            actix::System::current().stop_with_code(code);
        };
        // Spawned instead of run in `block_on`, so that an actor that keeps failing can stop the system with its own exit code.
        Arbiter::current().spawn(run);
        anyhow::Ok(())
    });
    if let Err(error) = started {
        return fail(&format!("{error:#}"));
    }
    match system.run_with_code() {
        Ok(code) => ExitCode::from(u8::try_from(code).unwrap_or(u8::MAX)),
        Err(error) => fail(&error.to_string()),
    }
}

pub(super) async fn asked_to_stop() {
    use tokio::signal::unix::{SignalKind, signal};
    let (Ok(mut term), Ok(mut int)) = (signal(SignalKind::terminate()), signal(SignalKind::interrupt())) else {
        log::error!("cannot install signal handlers; this process will not shut down gracefully");
        return std::future::pending().await;
    };
    tokio::select! {
        _ = term.recv() => {}
        _ = int.recv() => {}
    }
}
