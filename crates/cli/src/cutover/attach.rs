//! `cutover attach`: reads the old pipeline's verdicts from a file.

use std::path::PathBuf;

use clap::Args;
use judge_relay_operations::cutover::{self, AttachVerdicts};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::cutover::comparison::{ATTACH_MAX, Attachment, OldVerdict, old_verdict_name};
use judge_relay_tabular::{Column, Row, TableOptions};
use serde::Serialize;

use super::files::{self, EXTERNAL_ID, KEY};
use crate::operation::{CommandOutput, operate_again};

const COLUMNS: &[Column] = &[
    KEY,
    EXTERNAL_ID,
    Column::required("verdict", &["old_verdict", "status", "result"]),
    Column::optional("time_ms", &["time_max_ms"]),
    Column::optional("memory_bytes", &["memory_max_bytes"]),
    Column::optional("judged_at", &[]),
];

/// How many lines of unknown submissions the text names.
const EXAMPLES: usize = 10;

#[derive(Args)]
pub(super) struct Attach {
    /// Columns: external_id or idempotency_key, verdict; optional: time_ms, memory_bytes, judged_at. - reads standard input.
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
}

pub(super) async fn attach(session: Session<'_>, asked: &Attach) -> Outcome<CommandOutput> {
    let rows = match files::read(&asked.file, COLUMNS, &asked.options, |row| old_verdict(row, &asked.options)) {
        Ok(rows) => rows,
        Err(why) => return Ok(files::unusable(why)),
    };
    let mut summary =
        Summary { without_verdict: rows.iter().filter(|row| row.is_none()).count(), ..Summary::default() };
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
    let Summary { attached, live, without_verdict, unknown_lines } = &summary;
    let mut text =
        format!("Attached: {attached}\nIgnored, because they are live: {live}\nWithout a verdict: {without_verdict}");
    if !unknown_lines.is_empty() {
        let examples: Vec<String> = unknown_lines.iter().take(EXAMPLES).map(u64::to_string).collect();
        text += &format!(
            "\nNever submitted here: {} (first lines: {}). Check --tenant, the ids and the period of the export.",
            unknown_lines.len(),
            examples.join(", ")
        );
    }
    Ok(CommandOutput::of(&summary, text, unknown_lines.is_empty()))
}

/// The row's line and result; none if the old pipeline has not judged it.
fn old_verdict(row: &Row, options: &TableOptions) -> Result<Option<(u64, OldVerdict)>, String> {
    let (idempotency_key, external_id) = files::identity(row)?;
    let status =
        row.get("verdict").map(|text| options.status(text)).transpose().map_err(|rule| format!("verdict {rule}"))?;
    let Some(verdict) = status.and_then(old_verdict_name) else { return Ok(None) };
    let amount = |name: &str| {
        let parse = |text: &str| text.parse().ok().filter(|number: &i64| *number >= 0);
        row.get(name)
            .map(|text| parse(text).ok_or_else(|| format!("{name} must be a whole number, at least 0")))
            .transpose()
    };
    let verdict = OldVerdict {
        idempotency_key,
        external_id,
        verdict: verdict.to_owned(),
        time_ms: amount("time_ms")?,
        memory_bytes: amount("memory_bytes")?,
        judged_at: row
            .get("judged_at")
            .map(|text| options.time(text))
            .transpose()
            .map_err(|rule| format!("judged_at {rule}"))?,
    };
    Ok(Some((row.line, verdict)))
}
