//! `backup` and `restore`: options and output. The work is in `judge_relay_stack::backup`.

use std::path::PathBuf;
use std::process::ExitCode;

use chrono::{DateTime, SecondsFormat, Utc};
use clap::Args;
use judge_relay_cli::output::fail;
use judge_relay_cli::{SYSTEM_FOLDER, err, out};
use judge_relay_stack::DATA_VARIABLE;
use judge_relay_stack::backup::{Purpose, create};

pub const BACKUP_HELP: &str = "\
The backup is a tar archive that contains the database, settings.env and any files that you added to the folder. It \
includes all the secrets, so the file is readable only by you. You can make a backup while the installation is \
running.

Exit codes: 0 on success, 1 if no backup was made.";

pub const RESTORE_HELP: &str = "\
Only restore backups that you trust, because a database dump can run commands.

Exit codes: 0 on success, 1 if nothing was restored.";

#[derive(Args)]
pub struct BackupOptions {
    /// The backup file to create, such as judge.tar. It must not exist yet.
    file: PathBuf,
    /// The data folder that you use with `judge-relay up`.
    #[arg(long, env = DATA_VARIABLE, value_name = "DIR", default_value = SYSTEM_FOLDER)]
    data: PathBuf,
}

#[derive(Args)]
pub struct RestoreOptions {
    /// A file created by `judge-relay backup`, or a folder that contains settings.env and a dump.sql created by
    /// pg_dumpall.
    backup: PathBuf,
    /// The data folder to create. If it already exists, it must be empty.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Create a trial copy that can run alongside the original. The copy doesn't send webhooks, and its open
    /// submissions are canceled. It gets its own port and uses the local sandbox.
    #[arg(long)]
    copy: bool,
}

pub fn backup(options: &BackupOptions) -> ExitCode {
    if let Err(error) = create(&options.data, &options.file) {
        return fail(&format!("no backup was made: {error:#}"));
    }
    out!("Backed up {} into {}.", options.data.display(), options.file.display());
    out!("Copy it to another machine, and keep it private: it holds all secrets.");
    ExitCode::SUCCESS
}

pub fn restore(options: &RestoreOptions) -> ExitCode {
    let purpose = if options.copy { Purpose::TrialCopy } else { Purpose::Replacement };
    let restored = match judge_relay_stack::backup::restore(&options.backup, &options.data, purpose) {
        Ok(restored) => restored,
        Err(error) => return fail(&format!("nothing was restored: {error:#}")),
    };
    for name in restored.paths_outside {
        err!("warning: {name} in settings.env leads out of the new folder. If it names the old one, make it relative.");
    }
    let start = super::installation::start_command(&options.data);
    let since = match restored.began_at {
        Some(time) => DateTime::<Utc>::from(time).to_rfc3339_opts(SecondsFormat::Secs, true),
        None => "the start of pg_dumpall".to_owned(),
    };
    match purpose {
        Purpose::TrialCopy => out!("Restored as a trial copy, as of {since}. Start it with: {start}"),
        Purpose::Replacement => {
            out!("Restored. Stop the original if it still runs, then: {start}");
            out!("Repeat the uploads and requests since {since}, which the backup lacks (docs/operating/backups.md).");
        }
    }
    ExitCode::SUCCESS
}
