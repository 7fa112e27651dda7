//! `--confirm` and `--dry-run`, for the commands that irreversibly drop other people's work.

use std::io::{IsTerminal, stderr, stdin};

use chrono::{DateTime, SecondsFormat, Utc};
use clap::Args;

use super::operation::CommandOutput;

#[derive(Args, Clone, Copy)]
pub(super) struct Confirmation {
    /// Show what would happen, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Confirm that you want to go ahead. This can't be undone. Without this option, the command shows a preview and
    /// fails.
    #[arg(long, conflicts_with = "dry_run")]
    confirm: bool,
}

impl Confirmation {
    pub(super) const fn is_given(self) -> bool {
        self.confirm
    }

    pub(super) const fn is_dry_run(self) -> bool {
        self.dry_run
    }

    /// Completes a preview. It's a failure unless it was asked for, so that a script doesn't take it for the real thing.
    pub(super) fn ask(self, preview: CommandOutput) -> CommandOutput {
        let text = format!("{}\n\nNothing was changed. To go ahead, use --confirm.", preview.text);
        CommandOutput { json: preview.json, text, is_done: self.dry_run }
    }
}

/// Asks whether to continue. Returns `None` without printing anything if there's no terminal.
pub(super) fn ask_in_terminal(introduction: &str) -> Option<bool> {
    (stdin().is_terminal() && stderr().is_terminal()).then(|| {
        err!("{introduction}Continue? [y/N]");
        let answer = stdin().lines().next().and_then(Result::ok);
        answer.is_some_and(|answer| ["y", "yes"].contains(&&*answer.trim().to_lowercase()))
    })
}

/// An additional line for a preview of the events before `end`.
pub(super) fn end_advice(end: DateTime<Utc>) -> String {
    format!("\nTo leave out later events, use --to {}", end.to_rfc3339_opts(SecondsFormat::AutoSi, true))
}
