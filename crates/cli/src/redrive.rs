//! `redrive`: retries parked submissions, selected by id, by conditions or by the cause of their dead letters.

use std::process::ExitCode;

use clap::Args;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::Answered;
use judge_relay_store::redrive::{self, Redriven, TOGETHER_MAX};
use judge_relay_store::{Pool, StoreResult};
use serde::Serialize;
use uuid::Uuid;

use super::conditions::{self, Conditions};
use super::operation::{self, CommandOutput, Operation, actor, refused, table};

/// Which submissions.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// Submission ids. Without ids: all parked submissions that match the conditions; at least one condition is required.
    #[arg(conflicts_with_all = ["cause_class", "dry_run"])]
    ids: Vec<Uuid>,
    /// All parked submissions with an open dead letter of this cause.
    #[arg(long)]
    cause_class: Option<String>,
    #[command(flatten)]
    conditions: Conditions,
    /// Only show which submissions would be affected.
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize)]
struct Line {
    id: Uuid,
    outcome: &'static str,
    reason: Option<String>,
}

/// Redrives the submissions and prints the outcome of each.
pub(super) fn redrive(arguments: &Arguments) -> ExitCode {
    arguments.operation.run(async |pool| {
        let selection = arguments.conditions.selection();
        if !selection.is_everything() && (arguments.cause_class.is_some() || !arguments.ids.is_empty()) {
            return Ok(refused("conditions cannot be combined with ids or --cause-class".to_owned()));
        }
        let lines = match &arguments.cause_class {
            Some(cause) => of_cause(pool, arguments, cause).await?,
            None if arguments.ids.is_empty() => {
                let (tenant, work) = (&arguments.operation.tenant, async |ids: &[SubmissionId], target: &str| {
                    together(pool, arguments, ids, "submissions.redrive", target).await
                });
                match conditions::each(pool, tenant, selection, Some("parked"), arguments.dry_run, "redriven", work)
                    .await?
                {
                    Ok(lines) => lines,
                    Err(said) => return Ok(said),
                }
            }
            None => {
                let ids: Vec<SubmissionId> = arguments.ids.iter().copied().map(SubmissionId).collect();
                let mut lines = Vec::new();
                for ids in ids.chunks(TOGETHER_MAX) {
                    let target = match ids {
                        [id] => id.to_string(),
                        _ => format!("{} submissions", ids.len()),
                    };
                    lines.extend(together(pool, arguments, ids, "submission.redrive", &target).await?);
                }
                lines
            }
        };
        let row =
            |line: &Line| vec![line.id.to_string(), line.outcome.to_owned(), line.reason.clone().unwrap_or_default()];
        let text = table(&["submission", "outcome", "reason"], &lines.iter().map(row).collect::<Vec<_>>());
        let is_done = lines.iter().all(|line| !matches!(line.outcome, "refused" | "not found"));
        Ok(CommandOutput::of(&lines, text, is_done))
    })
}

/// Works page by page; redriven submissions drop out of the query.
async fn of_cause(pool: &Pool, arguments: &Arguments, cause: &str) -> StoreResult<Vec<Line>> {
    let limit = i32::try_from(TOGETHER_MAX).unwrap_or(i32::MAX);
    let target = format!("cause {cause}");
    let mut lines: Vec<Line> = Vec::new();
    loop {
        let (dead_letters, _) = redrive::dead_letters_by_cause(pool, &arguments.operation.tenant, cause, limit).await?;
        let mut ids: Vec<SubmissionId> = dead_letters.into_iter().map(|dead_letter| dead_letter.submission).collect();
        ids.sort_unstable();
        ids.dedup();
        if arguments.dry_run {
            return Ok(ids.into_iter().map(|id| Line { id: id.0, outcome: "found", reason: None }).collect());
        }
        let done = together(pool, arguments, &ids, "dead_letters.redrive", &target).await?;
        let has_moved = done.iter().any(|line| line.outcome == "redriven");
        lines.extend(done);
        if !has_moved {
            return Ok(lines);
        }
    }
}

async fn together(
    pool: &Pool,
    arguments: &Arguments,
    ids: &[SubmissionId],
    action: &'static str,
    target: &str,
) -> StoreResult<Vec<Line>> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let by = actor();
    let command = redrive::Command { tenant: &arguments.operation.tenant, by: &by, action, target };
    let answered = redrive::redrive(pool, ids, &command).await?;
    let line = |(id, answer): (&SubmissionId, Answered<Redriven>)| {
        let (outcome, reason) = match answer {
            Answered::Done(Redriven::Again) => ("redriven", None),
            Answered::Done(Redriven::Released) => ("released", None),
            Answered::Refused(reason) => ("refused", Some(reason)),
            Answered::Missing => ("not found", None),
        };
        Line { id: id.0, outcome, reason }
    };
    Ok(ids.iter().zip(answered).map(line).collect())
}
