//! `languages`: lists the languages that work now.

use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::delivery::languages::Language;

use super::operation::{self, CommandOutput, Operation, table};

const NO_REPORT: &str = "The judge has not reported its languages. That needs a running replica and a current \
    `judge-relay judger`; see `judge-relay status`.";

/// Only the common options.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
}

pub(super) fn languages(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate_anywhere_for_any_tenant(async |backend| {
        let list = backend.languages().await?;
        if list.reported_at.is_none() {
            return Ok(CommandOutput::of(&list, NO_REPORT.to_owned(), false));
        }
        let row = |one: &Language| {
            vec![one.name.clone(), one.aliases.join(", "), one.time_factor.to_string(), one.versions.join("; ")]
        };
        let head = ["language", "other names", "time factor", "version"];
        let text = table(&head, &list.items.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&list, text, true))
    })
}
