//! `migrate`: waits for PostgreSQL, applies pending migrations, says which, and advances sequences that a move left behind.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use judge_relay_base::environment::from_process;
use judge_relay_base::retries::Retries;
use judge_relay_base::telemetry::logging;
use judge_relay_config::DATABASE_URL;
use judge_relay_store::db::connect::{ConnectCause, ConnectError, Connector, ReadyConnection};
use judge_relay_store::db::migrations;
use judge_relay_store::recovery::copies::{schemas, sequences};
use judge_relay_store::{StoreError, StoreResult};

use super::{asked_to_stop, fail};
use crate::output::refuse;

const HELP: &str = "\
Exit codes: 0 if the database is up to date, 1 if the command failed, 64 if DATABASE_URL is unusable, the server \
isn't supported or another schema already contains an installation.";

#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    /// How long to wait if PostgreSQL is unreachable, starting up or read-only. If the login is rejected, the command
    /// fails immediately.
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    wait: u64,
    /// Create a new installation even though another schema in this database already contains one.
    #[arg(long)]
    second_installation: bool,
}

pub(super) fn migrate(arguments: &Arguments) -> ExitCode {
    if crate::has_service_url() {
        return crate::operation::misuse(&crate::backend::needs_database("this command"));
    }
    logging::start(logging::SERVICE);
    let url = DATABASE_URL.complete(&from_process("DATABASE_URL").unwrap_or_default());
    let connector = match url.and_then(|url| Connector::new(&url)) {
        Ok(connector) => connector,
        Err(problem) => return refuse(&[problem]),
    };
    actix::System::new().block_on(async {
        // The first process of a container ignores signals that it does not handle.
        tokio::select! {
            code = run(&connector, arguments) => code,
            () = asked_to_stop() => fail("stopped; the next run repeats a migration that was interrupted"),
        }
    })
}

async fn run(connector: &Connector, arguments: &Arguments) -> ExitCode {
    let wait = Duration::from_secs(arguments.wait);
    let (began, mut retries) = (Instant::now(), Retries::default());
    let connect = async || {
        super::outdated_server::consult_redis(connector).await;
        if connector.check_requirements().await?.is_read_only {
            return Err(ConnectError::new(ConnectCause::ReadOnly, "it is a standby or read-only"));
        }
        connector.single().await
    };
    loop {
        let error = match connect().await {
            Ok(session) => match apply(connector, session, arguments.second_installation).await {
                Ok(code) => return code,
                Err(StoreError::Unavailable { message, cause }) if !cause.is_response() => {
                    ConnectError::new(ConnectCause::Unreachable, message)
                }
                Err(StoreError::Unavailable { message, .. } | StoreError::Temporary { message, .. }) => {
                    ConnectError::new(ConnectCause::Failed, message)
                }
                Err(error) => return fail(&error.to_string()),
            },
            Err(error) => error,
        };
        if error.cause == ConnectCause::Unsupported {
            return refuse(&[error.text]);
        }
        if error.cause == ConnectCause::Rejected || began.elapsed() >= wait {
            return fail(&StoreError::from(error).to_string());
        }
        retries.wait(format!("waiting for PostgreSQL: {error}")).await;
    }
}

async fn apply(connector: &Connector, mut session: ReadyConnection, allows_second: bool) -> StoreResult<ExitCode> {
    if !allows_second && let Some(why) = schemas::overlooked(&mut session).await? {
        return Ok(refuse(&[why]));
    }
    let applied = migrations::apply(connector, session, migrations::ALL).await?;
    applied.iter().for_each(|name| out!("applied {name}"));
    if applied.is_empty() {
        out!("nothing to apply: the database is up to date");
    }
    sequences::advance(connector, &mut *connector.single().await?).await?;
    Ok(ExitCode::SUCCESS)
}
