//! `readers`: the named readers of the feed.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_protocol::consumer_lag::ConsumerLag;
use judge_relay_store::consumer_lag;
use judge_relay_store::event_log::feed;

use super::operation::{self, CommandOutput, Operation, actor, refused, table};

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
    /// List the readers with their lag.
    List,
    /// Forget a reader that is no longer used, which ends its alerts. Its cursor stays valid.
    Forget {
        /// The reader.
        name: String,
    },
}

/// Runs the subcommand.
pub(super) fn readers(arguments: &Arguments) -> ExitCode {
    let tenant = &*arguments.operation.tenant;
    arguments.operation.run(async |pool| match &arguments.verb {
        Verb::List => {
            let lags = consumer_lag::of_readers(pool, tenant).await?;
            let row =
                |lag: &ConsumerLag| vec![lag.name.clone(), lag.events.to_string(), format!("{:.1} s", lag.seconds)];
            let text = table(&["reader", "unread", "behind"], &lags.iter().map(row).collect::<Vec<_>>());
            Ok(CommandOutput::of(&lags, text, true))
        }
        Verb::Forget { name } => Ok(if feed::forget_reader(pool, tenant, name, &actor()).await? {
            CommandOutput::of(&serde_json::json!({"forgotten": name}), format!("Reader {name} is forgotten."), true)
        } else {
            refused(format!("tenant {tenant} has no reader {name:?}; see `judge-relay readers list`"))
        }),
    })
}
