//! `problems`: uploads, lists, shows, changes, verifies and deletes problems.

mod manage;
mod report;
mod upload;
mod verify;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};

use super::confirmation::Confirmation;
use super::operation::{self, Operation};

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Args)]
struct VersionArguments {
    /// The problem's ID.
    id: String,
    /// The version number. Defaults to the current version.
    #[arg(long, value_name = "NUMBER")]
    number: Option<i32>,
}

#[derive(Subcommand)]
enum Verb {
    /// Upload a folder or zip as the next version of a problem.
    ///
    /// You can upload an ICPC, Polygon, Hydro, CMS or IOI package, or plain pairs of files, such as 1.in with 1.out or
    /// 1.ans. Uploading the same content with the same options again doesn't change anything.
    ///
    /// Options override the package's settings. They carry over from the previous version unless you pass
    /// --keep-options=false.
    ///
    /// If a judger is running, it first tries the problem's own programs, such as its checker. If they fail, the upload
    /// is rejected, and the current version stays in use.
    #[command(visible_alias = "create")]
    Upload(Box<upload::Arguments>),
    /// List the problems with their current versions.
    List {
        /// Only problems that have all of these words in their ID or name.
        #[arg(long, value_name = "WORDS")]
        search: Option<String>,
    },
    /// Show a problem's limits, cases, changes and versions.
    ///
    /// The output also shows how many verdicts came from older versions.
    Show(VersionArguments),
    /// Show a case's input and expected output, up to 64 KiB of each.
    Case {
        #[command(flatten)]
        version: VersionArguments,
        /// The case's number, counting from 1, or its name if no case has that number.
        case: String,
    },
    /// Download a version as a zip.
    ///
    /// Uploading this zip without any options recreates the same problem.
    Download {
        #[command(flatten)]
        version: VersionArguments,
        /// The file to create, or `-` for standard output. The file must not exist yet. Defaults to a name such as
        /// sum-v2.zip.
        zip: Option<PathBuf>,
    },
    /// Change a problem's limits, saving the result as a new version.
    Set(manage::LimitArguments),
    /// Restore an earlier version by copying it to a new version.
    Restore {
        /// The problem's ID.
        id: String,
        /// The number of the version to restore.
        number: i32,
    },
    /// Permanently delete all versions of a problem.
    ///
    /// The problem's submissions keep their verdicts and scores, but you can no longer rejudge them. You can't delete a
    /// problem while it has open or parked submissions or an unfinished rejudge batch.
    Delete {
        /// The problem's ID.
        id: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Check that the solutions included with a problem get their expected verdicts.
    ///
    /// This command judges each solution and compares the verdict with the solution's label. If the problem is missing
    /// a time limit, the command also derives one. It needs a running replica and a judge. The solutions aren't counted
    /// and don't produce events.
    ///
    /// The exit code is 1 if a verdict is different or missing, or if there aren't any solutions to judge.
    Verify(verify::Arguments),
}

/// Runs the subcommand.
pub(super) fn problems(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate_anywhere(async |backend| match &arguments.verb {
        Verb::Upload(upload) => upload::upload(backend, upload).await,
        Verb::Verify(verify) => verify::verify(backend, verify).await,
        Verb::List { search } => report::list(backend, search.as_deref().unwrap_or_default()).await,
        Verb::Show(version) => report::show(backend, &version.id, version.number).await,
        Verb::Case { version, case } => manage::case(backend, version, case).await,
        Verb::Download { version, zip } => manage::download(backend, version, zip.as_deref()).await,
        Verb::Set(limits) => manage::set(backend, limits).await,
        Verb::Restore { id, number } => upload::output(backend, backend.restore(id, *number).await),
        Verb::Delete { id, confirmation } => manage::delete(backend, id, *confirmation).await,
    })
}
