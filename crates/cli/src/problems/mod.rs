//! `problems`: uploads, lists, shows and verifies problems.

mod report;
mod upload;
mod verify;

use std::process::ExitCode;

use clap::{Args, Subcommand};

use super::operation::{self, Operation};

/// The arguments of the command.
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
    /// Store a folder or zip as the next version of a problem. The same content and options again change nothing.
    ///
    /// It takes an ICPC, Polygon or Hydro package, or pairs such as 1.in with 1.out or 1.ans. Options win over the package, and are not
    /// inherited from the previous version.
    Upload(Box<upload::Arguments>),
    /// List the problems with their current versions.
    List,
    /// Show a problem: limits, cases, versions, and how many verdicts come from older versions.
    Show {
        /// The problem's id.
        id: String,
        /// The version's number. Default: the current one.
        #[arg(long, value_name = "NUMBER")]
        number: Option<i32>,
    },
    /// Judge the solutions that came with a problem, and compare each verdict with its label. Derive a missing time limit.
    ///
    /// It needs a running replica and a judge. Nothing is counted, and there are no events. It exits with 1 if a verdict differs
    /// or is missing, or if there is no solution to judge.
    Verify(verify::Arguments),
}

/// Runs the subcommand.
pub(super) fn problems(arguments: &Arguments) -> ExitCode {
    let operation = &arguments.operation;
    match &arguments.verb {
        Verb::Upload(upload) => operation.operate(async |session| upload::upload(session, upload).await),
        Verb::Verify(verify) => operation.operate(async |session| verify::verify(session, verify).await),
        Verb::List => operation.operate(async |session| report::list(session).await),
        Verb::Show { id, number } => operation.operate(async |session| report::show(session, id, *number).await),
    }
}
