//! `disqualify`, `reinstate` and `disqualifications`.

use std::process::ExitCode;

use clap::Args;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::operator::disqualifications::{ChangeDisqualification, DisqualificationAnswer};
use judge_relay_store::operator::disqualifications::Disqualification;

use super::operation::{CommandOutput, HELP_ANYWHERE, Operation, table, time};

/// Which user, and where.
#[derive(Args)]
#[command(after_help = HELP_ANYWHERE)]
pub struct Arguments {
    /// The user's ID.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    user: String,
    /// The contest that the disqualification is limited to. By default, it applies everywhere.
    #[arg(long, value_name = "ID", value_parser = parse_id, conflicts_with = "course")]
    contest: Option<String>,
    /// The course that the disqualification is limited to.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    course: Option<String>,
    /// Your reason, in up to 128 characters.
    #[arg(long, value_parser = parse_id)]
    reason: Option<String>,
    /// Count the submissions that would be affected, without changing anything.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    operation: Operation,
}

#[derive(Args)]
#[command(after_help = HELP_ANYWHERE)]
pub struct ListArguments {
    #[command(flatten)]
    operation: Operation,
}

impl Arguments {
    fn to_command(&self) -> ChangeDisqualification {
        ChangeDisqualification {
            user_id: self.user.clone(),
            contest_id: self.contest.clone(),
            course_id: self.course.clone(),
            reason: self.reason.clone(),
            dry_run: Some(self.dry_run),
        }
    }
}

pub(super) fn disqualify(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate_anywhere(async |backend| {
        let answer = backend.disqualify(arguments.to_command()).await?;
        let DisqualificationAnswer { dry_run, existed, submissions } = answer;
        let text = match (existed, dry_run) {
            (true, true) => format!("The user is already disqualified. Submissions to exclude: {submissions}."),
            (true, false) => format!("The user was already disqualified. Submissions excluded: {submissions}."),
            (false, true) => format!("The user would be disqualified. Submissions to exclude: {submissions}."),
            (false, false) => format!("The user is disqualified. Submissions excluded: {submissions}."),
        };
        Ok(CommandOutput::of(&answer, text, true))
    })
}

pub(super) fn reinstate(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate_anywhere(async |backend| {
        let answer = backend.reinstate(arguments.to_command()).await?;
        let text = if answer.dry_run {
            format!("The disqualification would be lifted. Submissions to include: {}.", answer.submissions)
        } else {
            format!("The disqualification is lifted. Submissions included: {}.", answer.submissions)
        };
        Ok(CommandOutput::of(&answer, text, true))
    })
}

pub(super) fn list(arguments: &ListArguments) -> ExitCode {
    arguments.operation.operate_anywhere(async |backend| {
        let all = backend.disqualifications().await?;
        let cells = |one: &Disqualification| {
            vec![
                one.user_id.clone(),
                one.contest_id.clone().unwrap_or_default(),
                one.course_id.clone().unwrap_or_default(),
                time(one.created_at),
                one.created_by.clone(),
                one.reason.clone().unwrap_or_default(),
            ]
        };
        let text =
            table(&["user", "contest", "course", "since", "by", "reason"], &Vec::from_iter(all.iter().map(cells)));
        Ok(CommandOutput::of(&all, text, true))
    })
}
