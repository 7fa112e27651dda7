//! `sources`: the sources of a problem, a contest or a course as a zip.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{ArgGroup, Args};
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::reports::results::ResultFilter;
use judge_relay_operations::reports::sources::{Extent, Totals};

use super::deadline::Deadline;
use super::operation::{CommandOutput, Operation, refused};
use super::output::write_new;

const HELP: &str = "\
This command calls the service if you set JUDGE_RELAY_URL and JUDGE_RELAY_TOKEN. Otherwise, it reads directly from \
the database. The export is recorded in the audit log.

Exit codes: 0 on success, 1 if the request was rejected, 2 if the command line is invalid.";

const NO_MATCH: &str = "No submissions match these options, so the zip has no sources. IDs are case-sensitive.";

#[derive(Args)]
#[command(after_help = HELP, group(ArgGroup::new("scope").required(true).multiple(true)))]
pub struct Arguments {
    /// The zip file to create, or `-` for standard output. The file must not exist yet.
    file: PathBuf,
    /// Only submissions in this contest.
    #[arg(long, value_name = "ID", value_parser = parse_id, group = "scope", conflicts_with = "course")]
    contest: Option<String>,
    /// Only submissions in this course.
    #[arg(long, value_name = "ID", value_parser = parse_id, group = "scope")]
    course: Option<String>,
    /// Only submissions for this problem.
    #[arg(long, value_name = "ID", value_parser = parse_id, group = "scope")]
    problem: Option<String>,
    /// Only submissions by this user.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    user: Option<String>,
    #[command(flatten)]
    deadline: Deadline,
    /// Export every submission, instead of only the one that counts for each user and problem.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    operation: Operation,
}

pub(super) fn sources(arguments: &Arguments) -> ExitCode {
    let filter = ResultFilter {
        contest_id: arguments.contest.clone(),
        course_id: arguments.course.clone(),
        user_id: arguments.user.clone(),
        problem_id: arguments.problem.clone(),
        to: arguments.deadline.to,
        trust_submitted_at: arguments.deadline.trust_submitted_at,
    };
    let path = &arguments.file;
    let shown = path.display();
    arguments.operation.operate_anywhere(async |backend| {
        if path != Path::new("-") && path.exists() {
            return Ok(refused(format!("{shown} exists; name another file")));
        }
        let extent = if arguments.all { Extent::All } else { Extent::Counted };
        let zip = backend.sources(&filter, extent).await?;
        let totals = match Totals::of(&zip) {
            Ok(totals) => totals,
            Err(error) => return Ok(refused(format!("the zip is incomplete: {error}; rerun the command"))),
        };
        if let Err(error) = write_new(path, zip) {
            return Ok(refused(format!("{shown} cannot be written: {error}; name another file")));
        }
        if totals.sources + totals.without_source == 0 {
            err!("{NO_MATCH}");
        }
        let text = format!("wrote {shown}; sources: {}; without a source: {}", totals.sources, totals.without_source);
        Ok(CommandOutput::of(&totals, text, true))
    })
}
