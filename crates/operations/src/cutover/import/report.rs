//! The totals of an import, as JSON and as text.

use std::fmt;

use chrono::{DateTime, TimeDelta, Utc};
use judge_relay_protocol::import::{OldSubmission, RowDecision};
use judge_relay_tabular::{Notes, quoted};
use serde::Serialize;
use uuid::Uuid;

use super::ValidRow;
use super::scopes::Scopes;
use super::warnings::{Warning, WarningKind, Warnings};
use crate::common::shell;

const EXAMPLES_MAX: usize = 5;

/// What an import did, or a dry run would do.
#[derive(Debug, Default, Serialize)]
pub struct ImportReport {
    #[serde(skip)]
    tenant: String,
    pub(super) dry_run: bool,
    /// What an undo takes, if submissions were added.
    pub(super) run: Option<Uuid>,
    #[serde(flatten)]
    pub(super) counts: Counts,
    /// Of the imported rows.
    first_submitted_at: Option<DateTime<Utc>>,
    last_submitted_at: Option<DateTime<Utc>>,
    contests: Scopes,
    courses: Scopes,
    retention: Retention,
    pub(super) live_without_external_id: bool,
    /// The beginning of the first stored source, which shows whether its column holds programs.
    first_source: Option<String>,
    warnings: Warnings,
    refused_examples: Vec<RefusedRow>,
    pub(super) refused_file: Option<String>,
    #[serde(flatten)]
    pub(super) notes: Notes,
    /// Why it stopped before the end of the file.
    pub(super) error: Option<String>,
    pub(super) not_read: Option<NotRead>,
}

/// The end of a file after a stop. Its rows are in none of the counts.
#[derive(Debug, Serialize)]
pub(super) struct NotRead {
    pub(super) first_line: u64,
    pub(super) lines: u64,
}

#[derive(Debug, Default, Serialize)]
pub(super) struct Counts {
    /// The sum of the next five.
    pub(super) rows: u64,
    pub(super) imported: u64,
    pub(super) updated: u64,
    unchanged: u64,
    live: u64,
    refused: u64,
    /// Parts of `imported`.
    without_request: u64,
    without_verdict: u64,
    /// Parts of `imported`, `updated` and `unchanged`: the database has the score or the program of these rows.
    with_score: u64,
    can_be_rejudged: u64,
    /// Another part of those three: the file has a score or a source for these rows that isn't stored.
    incomplete: u64,
}

/// The imported rows that are older than the retention of submissions.
#[derive(Debug, Default, Serialize)]
struct Retention {
    keep_days: i32,
    judged_before: Option<DateTime<Utc>>,
    deleted_at_once: u64,
    /// External ids.
    examples: Vec<String>,
}

#[derive(Debug, Serialize)]
struct RefusedRow {
    line: u64,
    reason: String,
}

impl ImportReport {
    pub(super) fn new(tenant: &str, dry_run: bool, keep_days: i32) -> ImportReport {
        let judged_before = (keep_days > 0).then(|| judge_relay_base::clock::now() - TimeDelta::days(keep_days.into()));
        ImportReport {
            tenant: tenant.to_owned(),
            dry_run,
            retention: Retention { keep_days, judged_before, ..Retention::default() },
            ..ImportReport::default()
        }
    }

    /// Did the file have rows, and was each of them taken with its score and source?
    pub fn is_complete(&self) -> bool {
        self.error.is_none() && self.counts.rows > 0 && self.counts.refused == 0 && self.counts.incomplete == 0
    }

    /// Counts a row and returns why its score or source isn't stored, if so. The error is why the row is refused.
    pub(super) fn count(&mut self, line: u64, row: &ValidRow, decision: RowDecision) -> Result<Option<String>, String> {
        let item = &row.item;
        let mut not_updated: Option<Warning> = None;
        self.contests.count(item.contest_id.as_deref());
        self.courses.count(item.course_id.as_deref());
        match decision {
            RowDecision::Insert | RowDecision::InsertBesideCancelled => self.count_new(item),
            RowDecision::Update(_) => {
                self.counts.updated += 1;
                self.count_stored_values(item);
            }
            RowDecision::Unchanged => {
                self.counts.unchanged += 1;
                if row.is_first {
                    self.count_stored_values(item);
                }
            }
            RowDecision::NotUpdated { can_change } => {
                self.counts.unchanged += 1;
                let kind = if can_change { WarningKind::NeedsUpdate } else { WarningKind::CannotBeUpdated };
                not_updated = Some(kind.into());
            }
            RowDecision::Live => {
                self.counts.live += 1;
                return Ok(None);
            }
            RowDecision::Refuse(refusal) => return Err(refusal.to_string()),
        }
        let mut losses = Vec::new();
        for warning in not_updated.iter().chain(&row.warnings) {
            self.warnings.count(line, warning);
            losses.extend(warning.loss());
        }
        self.counts.incomplete += u64::from(!losses.is_empty());
        Ok((!losses.is_empty()).then(|| losses.join(". ")))
    }

    fn count_stored_values(&mut self, item: &OldSubmission) {
        self.counts.with_score += u64::from(item.score.is_some());
        self.counts.can_be_rejudged += u64::from(item.can_be_rejudged());
        if let Some(program) = &item.program {
            self.first_source.get_or_insert_with(|| program.source.chars().take(60).collect());
        }
    }

    fn count_new(&mut self, item: &OldSubmission) {
        self.counts.imported += 1;
        self.counts.without_request += u64::from(!item.can_be_rejudged());
        self.count_stored_values(item);
        self.counts.without_verdict += u64::from(item.verdict.is_none());
        self.first_submitted_at = self.first_submitted_at.into_iter().chain([item.submitted_at]).min();
        self.last_submitted_at = self.last_submitted_at.max(Some(item.submitted_at));
        if self.retention.judged_before.is_some_and(|cutoff| item.judged_at < cutoff) {
            self.retention.deleted_at_once += 1;
            if self.retention.examples.len() < EXAMPLES_MAX {
                self.retention.examples.push(item.external_id.clone());
            }
        }
    }

    pub(super) fn count_refused(&mut self, line: u64, reason: &str) {
        self.counts.refused += 1;
        if self.refused_examples.len() < EXAMPLES_MAX {
            self.refused_examples.push(RefusedRow { line, reason: reason.to_owned() });
        }
    }
}

fn list<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    texts.into_iter().map(|text| quoted(text)).collect::<Vec<_>>().join(", ")
}

impl fmt::Display for ImportReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ImportReport { counts, notes, retention, .. } = self;
        if counts.rows == 0 && self.error.is_none() {
            return write!(f, "The file has no rows. Check the export.\n{notes}");
        }
        writeln!(f, "{notes}")?;
        let would = if self.dry_run { "would be " } else { "" };
        writeln!(f, "\n{:>9} read\n{:>9} {would}imported", counts.rows, counts.imported)?;
        let others = [
            (counts.without_request, "  of them cannot be rejudged: no usable source or request"),
            (counts.without_verdict, "  of them as cancelled: system error or withdrawn"),
            (counts.updated, &format!("{would}updated")),
            (counts.unchanged, "unchanged: imported before, or repeated in the file"),
            (counts.live, "skipped: submitted live"),
            (counts.refused, "refused"),
            (counts.incomplete, "INCOMPLETE: a score or source in the file is not stored"),
        ];
        for (count, label) in others.into_iter().filter(|(count, _)| *count > 0) {
            writeln!(f, "{count:>9} {label}")?;
        }
        if let Some(NotRead { first_line, lines }) = self.not_read {
            writeln!(f, "{lines:>9} lines NOT READ, from line {first_line} to the end")?;
        }
        if counts.with_score + counts.can_be_rejudged > 0 {
            writeln!(f, "\nOf the imported, updated or unchanged rows:")?;
            writeln!(f, "{:>9} with a score\n{:>9} can be rejudged", counts.with_score, counts.can_be_rejudged)?;
        }
        if let Some(source) = &self.first_source {
            writeln!(
                f,
                "The first source begins with {}. If this is no program, pass --column source=HEADER.",
                quoted(source)
            )?;
        }
        write!(f, "{}", self.warnings)?;
        if counts.rows > counts.refused {
            writeln!(f)?;
            self.contests.describe("contest", f)?;
            self.courses.describe("course", f)?;
        }
        if let (Some(first), Some(last)) = (self.first_submitted_at, self.last_submitted_at) {
            writeln!(f, "\nSubmitted from {} to {} UTC.\n{retention}", first.format("%F %T"), last.format("%F %T"))?;
        }
        if self.live_without_external_id && counts.imported > 0 {
            f.write_str(
                "\nWarning: some live submissions have no external_id. If they are in the file, they count twice unless \
                 their rows have their keys (the column idempotency_key, or --key-prefix).\n",
            )?;
        }
        for RefusedRow { line, reason } in &self.refused_examples {
            write!(f, "\nline {line}: {}", judge_relay_base::visible::line(reason))?;
        }
        if let Some(file) = &self.refused_file {
            if counts.incomplete == 0 {
                writeln!(f, "\nAll refused rows are in {file}. Correct that file and import it.")?;
            } else {
                writeln!(
                    f,
                    "\nAll refused or incomplete rows are in {file}. Fix the causes and import that file with \
                     --update. To do without the sources or scores, pass --with-sources=false or --column score=."
                )?;
            }
        }
        if let Some(error) = &self.error {
            writeln!(f, "\nStopped: {error}\nFix the cause and repeat the command; no row is imported twice.")?;
        }
        if let Some(id) = self.run {
            let undo = shell::command(&format!("submissions undo-import {id}"), &self.tenant);
            writeln!(f, "\nTo remove what this run has added: {undo}")?;
        }
        f.write_str(if self.dry_run { "\nDry run: the database was not changed." } else { "" })
    }
}

impl fmt::Display for Retention {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Retention (JUDGE_RELAY_KEEP_SUBMISSIONS_DAYS={}) ", self.keep_days)?;
        match self.judged_before.filter(|_| self.deleted_at_once > 0) {
            None => f.write_str("deletes none of them at once."),
            Some(cutoff) => write!(
                f,
                "deletes {} of them at once: those judged before {} UTC, such as {}. They stay in the counters and in \
                 first to solve, but cannot be imported again.",
                self.deleted_at_once,
                cutoff.format("%F %T"),
                list(&self.examples)
            ),
        }
    }
}
