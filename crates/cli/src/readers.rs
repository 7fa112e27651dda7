//! `readers`: the named readers of the feed.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_operations::common::shell;
use judge_relay_operations::events::readers;
use judge_relay_protocol::consumer_lag::ConsumerLag;
use judge_relay_store::events::consumer_lag;

use super::operation::{self, CommandOutput, Operation, table};

/// What to do.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List the readers and their lag.
    List,
    /// Forget a reader that you no longer use.
    ///
    /// This clears the reader's alerts. Its cursor remains valid.
    Forget {
        /// The reader's name.
        name: String,
    },
}

/// Runs the subcommand.
pub(super) fn readers(arguments: &Arguments) -> ExitCode {
    let tenant = &*arguments.operation.tenant;
    arguments.operation.operate(async |session| match &arguments.verb {
        Verb::List => {
            let lags = consumer_lag::of_readers(session.pool, tenant).await?;
            let row =
                |lag: &ConsumerLag| vec![lag.name.clone(), lag.events.to_string(), format!("{:.1} s", lag.seconds)];
            let text = table(&["reader", "unread", "behind"], &lags.iter().map(row).collect::<Vec<_>>());
            Ok(CommandOutput::of(&lags, text, true))
        }
        Verb::Forget { name } => {
            let missing =
                format!("tenant {tenant} has no reader {name:?}; see `{}`", shell::command("readers list", tenant));
            readers::forget(session, name).await.map_err(|error| error.if_missing(missing))?;
            Ok(CommandOutput::of(&serde_json::json!({"forgotten": name}), format!("Reader {name} is forgotten."), true))
        }
    })
}
