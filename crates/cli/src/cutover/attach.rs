//! `cutover attach`: reads the old pipeline's verdicts from a file.

use std::path::PathBuf;

use clap::Args;
use judge_relay_operations::cutover::import::old_verdicts::{self, VERDICT_COLUMNS};
use judge_relay_operations::cutover::{self, AttachVerdicts};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::cutover::comparison::{ATTACH_MAX, Attachment, OldVerdict};
use judge_relay_tabular::{Notes, Row, TableOptions};
use serde::Serialize;

use super::files;
use crate::operation::{CommandOutput, operate_again};

/// How many lines a warning names.
const EXAMPLES: usize = 10;

#[derive(Args)]
pub(super) struct Attach {
    /// The file of verdicts, or `-` for standard input. The format is the same as for `submissions import`, but the
    /// only required columns are verdict and either external_id or idempotency_key.
    file: PathBuf,
    #[command(flatten)]
    options: TableOptions,
}

#[derive(Default, Serialize)]
struct Summary {
    attached: usize,
    live: usize,
    without_verdict: usize,
    unknown_lines: Vec<u64>,
    invalid_score_lines: Vec<u64>,
    #[serde(flatten)]
    notes: Notes,
}

pub(super) async fn attach(session: Session<'_>, asked: &Attach) -> Outcome<CommandOutput> {
    let mut invalid_score_lines = Vec::new();
    let old_verdict = |row: &Row| {
        let Some(verdict) = old_verdicts::read(row, &asked.options)? else { return Ok(None) };
        if verdict.score.is_none() && row.get("score").is_some() {
            invalid_score_lines.push(row.line);
        }
        Ok(Some((row.line, verdict)))
    };
    let (rows, notes) = match files::read(&asked.file, VERDICT_COLUMNS, &asked.options, old_verdict) {
        Ok(read) => read,
        Err(why) => return Ok(files::unusable(why)),
    };
    let mut summary = Summary {
        without_verdict: rows.iter().filter(|row| row.is_none()).count(),
        invalid_score_lines,
        notes,
        ..Summary::default()
    };
    for rows in rows.chunks(ATTACH_MAX) {
        let (lines, verdicts): (Vec<u64>, Vec<OldVerdict>) = rows.iter().flatten().cloned().unzip();
        let command = AttachVerdicts { items: verdicts };
        let outcomes = operate_again(async || cutover::attach(session, command.clone().into()).await).await?;
        for (line, outcome) in lines.into_iter().zip(outcomes) {
            match outcome {
                Attachment::Attached => summary.attached += 1,
                Attachment::Live => summary.live += 1,
                Attachment::Unknown => summary.unknown_lines.push(line),
            }
        }
    }
    let Summary { attached, live, without_verdict, unknown_lines, invalid_score_lines, notes } = &summary;
    let mut text = format!(
        "{notes}\n\nAttached: {attached}\nIgnored, because they are live: {live}\nWithout a verdict: {without_verdict}"
    );
    if rows.is_empty() {
        text += "\nWarning: the file has no rows. Check the export.";
    }
    if !invalid_score_lines.is_empty() {
        text +=
            &format!("\nRead without their score, which is negative or no number: {}", counted(invalid_score_lines));
    }
    if !unknown_lines.is_empty() {
        text += &format!(
            "\nNever submitted here: {}. Check --tenant, the ids and the period of the export.",
            counted(unknown_lines)
        );
    }
    Ok(CommandOutput::of(&summary, text, unknown_lines.is_empty()))
}

fn counted(lines: &[u64]) -> String {
    let examples: Vec<String> = lines.iter().take(EXAMPLES).map(u64::to_string).collect();
    format!("{} (first lines: {})", lines.len(), examples.join(", "))
}
