//! `archive`: verifies the archive's files, or turns the archive off.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_operations::upkeep::archive::files;
use judge_relay_store::upkeep::archive as store;
use serde_json::json;

use super::confirmation::Confirmation;
use super::operation::{self, CommandOutput, Operation, actor, refused};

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
    /// Check every file against its checksum.
    ///
    /// This command doesn't need a database.
    Verify {
        /// The archive directory, or the part of it that you want to check.
        #[arg(env = "JUDGE_RELAY_ARCHIVE_DIRECTORY")]
        path: PathBuf,
    },
    /// Stop archiving for all tenants.
    ///
    /// Expired rows that haven't been written to a file yet are discarded. Remove JUDGE_RELAY_ARCHIVE_DIRECTORY from
    /// all replicas first, or they'll turn archiving back on.
    Stop(Confirmation),
}

/// Runs the subcommand.
pub(super) fn archive(arguments: &Arguments) -> ExitCode {
    match &arguments.verb {
        Verb::Verify { path } => {
            arguments.operation.print(&verify(path).unwrap_or_else(|error| refused(format!("{error:#}"))))
        }
        Verb::Stop(confirmation) => arguments.operation.run(async |pool| {
            if !confirmation.is_given() {
                let waiting = store::count_queued(pool).await?;
                let text = format!("Rows that aren't in the archive yet and would be discarded: {waiting}");
                let json = json!({ "dry_run": true, "discarded": waiting });
                return Ok(confirmation.ask(CommandOutput::of(&json, text, true)));
            }
            let discarded = store::stop(pool, &actor()).await?;
            let text = format!("the archive is off; {discarded} waiting rows were discarded");
            Ok(CommandOutput::of(&json!({ "discarded": discarded }), text, true))
        }),
    }
}

fn verify(path: &Path) -> anyhow::Result<CommandOutput> {
    let (mut intact, mut rows, mut problems) = (0, 0, Vec::new());
    for file in files::list(path)? {
        match files::read(&file) {
            Ok(text) => (intact, rows) = (intact + 1, rows + text.lines().count()),
            Err(error) => problems.push(format!("{error:#}")),
        }
    }
    let text = format!("intact files: {intact}, with {rows} rows\n{}", problems.join("\n"));
    let json = json!({ "files": intact, "rows": rows, "problems": problems });
    Ok(CommandOutput::of(&json, text.trim_end().to_owned(), problems.is_empty()))
}
