//! Imports the history of another judging pipeline from a file, in batches of bounded size.
//!
//! There is no checkpoint. Each batch is atomic and each row is recognised by its external id, so running the import
//! again resumes it, even with a different export.

mod duplicates;
pub mod old_verdicts;
mod problems;
mod refused;
mod report;
mod rows;
mod scopes;
mod scores;
mod sources;
mod undo;
mod warnings;

use clap::Args;
use judge_relay_protocol::import::{ImportPolicy, OldSubmission, RowDecision};
use judge_relay_store::audit::{self, Action, DONE};
use judge_relay_store::cutover::imports;
use judge_relay_store::delivery::counters;
use judge_relay_store::problems::languages;
use judge_relay_store::reports::search::index;
use judge_relay_store::{Pool, StoreResult};
use judge_relay_tabular as tabular;
use judge_relay_tabular::{Reader, Row};
pub use refused::RefusedFile;
pub use report::ImportReport;
pub use rows::COLUMNS;
use serde_json::json;
pub use undo::undo;

use self::duplicates::{Duplicates, Occurrence};
use self::problems::UploadedProblems;
use self::report::NotRead;
use self::sources::{SourceOptions, SourceReader};
use self::warnings::{Warning, WarningKind};
use crate::delivery::languages::LanguageNames;

/// The most rows of one transaction.
pub const BATCH_ROWS: usize = 1_000;
/// A batch also ends after this much of the file.
const BATCH_BYTES: u64 = 2 << 20;
/// The import sums its own counter deltas after this many rows, because a backlog slows the `_now` views down.
const SUMMED_ROWS: u64 = 20_000;

/// The options of an import.
#[derive(Args, Clone, Debug)]
pub struct ImportOptions {
    /// Check every row against the database and print the report, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Add or replace the verdict, score, time, memory, source and request of submissions that you imported earlier,
    /// unless they've been rejudged here.
    #[arg(long)]
    update: bool,
    #[command(flatten)]
    sources: SourceOptions,
    /// The prefix that your backend puts before the external ID in its idempotency keys. It's used for rows that don't
    /// have an idempotency_key.
    #[arg(long, value_name = "TEXT")]
    key_prefix: Option<String>,
    /// If a row's request is invalid or too large, import the row without it. You won't be able to rejudge that
    /// submission.
    #[arg(long)]
    drop_invalid_requests: bool,
    /// Confirm that judge-relay never judged any of the rows. This is required to import rows from a period whose live
    /// submissions have expired.
    #[arg(long)]
    never_live: bool,
    /// The retention period to assume in the report, where 0 means forever [default: the replicas' setting]
    #[arg(long, env = "JUDGE_RELAY_KEEP_SUBMISSIONS_DAYS", value_name = "DAYS", value_parser = days)]
    keep_submissions_days: Option<u16>,
    /// How to read the file.
    #[command(flatten)]
    pub file: tabular::TableOptions,
}

/// Reads the variable as the service does, where an empty value means the default.
fn days(text: &str) -> Result<u16, String> {
    match &*judge_relay_base::environment::clean(text)? {
        "" => Ok(0),
        days => days.parse().map_err(|_| "must be a number of days".to_owned()),
    }
}

/// One run of the import.
pub struct Import<'a> {
    /// The database.
    pub pool: &'a Pool,
    /// Its id, tenant, file and operator.
    pub run: imports::Run<'a>,
    /// The options.
    pub options: &'a ImportOptions,
    /// Gets the bytes and rows so far, after each batch.
    pub progress: &'a dyn Fn(u64, u64),
}

struct ValidRow {
    item: OldSubmission,
    /// Is it the first row with its ids?
    is_first: bool,
    warnings: Vec<Warning>,
}

/// The error says why the row is refused.
type Checked = Result<ValidRow, String>;

impl Import<'_> {
    /// Imports all rows. An error after the start is part of the report, beside what was done until then.
    pub async fn run(&self, mut reader: Reader<'_>, mut refused: RefusedFile) -> StoreResult<ImportReport> {
        let options = self.options;
        let (keep_days, period) = imports::retention(self.pool, self.run.tenant).await?;
        let policy = ImportPolicy { update: options.update, expired_period: period.filter(|_| !options.never_live) };
        let mut report = ImportReport::new(
            self.run.tenant,
            options.dry_run,
            options.keep_submissions_days.map_or(keep_days, i32::from),
        );
        report.live_without_external_id = imports::has_live_without_external_id(self.pool, self.run.tenant).await?;
        let earlier_changes = index::QueueEnd::now(self.pool).await?;
        let mut uncounted = None;
        let ended = self.batches(&mut reader, &mut refused, &policy, &mut report, &mut uncounted).await;
        // Until the index catches up, filters go by the language of a source that was replaced. The rows are stored, so
        // an error doesn't fail the import.
        if !options.dry_run
            && report.counts.updated > 0
            && let Err(error) = index::catch_up_since(self.pool, earlier_changes).await
        {
            log::error!(
                "the rows are stored, but the search index wasn't updated: {error}. Filters may miss these rows until \
                 the service has indexed them, which it does while it's running"
            );
        }
        report.error = ended.err().map(|error| format!("{error:#}"));
        report.notes = reader.notes();
        report.run = (!options.dry_run && report.counts.imported > 0).then_some(self.run.id);
        report.not_read = uncounted
            .map(|first_line| NotRead { first_line, lines: (reader.last_line() + 1).saturating_sub(first_line) });
        Ok(report)
    }

    /// Keeps `uncounted` at the first line whose row is not in the report.
    async fn batches(
        &self,
        reader: &mut Reader<'_>,
        refused: &mut RefusedFile,
        policy: &ImportPolicy,
        report: &mut ImportReport,
        uncounted: &mut Option<u64>,
    ) -> anyhow::Result<()> {
        let (mut duplicates, mut summed, mut analysed) = (Duplicates::default(), 0, 0);
        let site = languages::of_site(self.pool).await?;
        let sources =
            SourceReader { options: &self.options.sources, offered: LanguageNames::read(self.pool).await?, site };
        let mut problems = UploadedProblems::default();
        loop {
            // A plain import finds the rows of earlier batches in the database, and needs no memory for them.
            if !self.options.dry_run && !self.options.update {
                duplicates = Duplicates::default();
            }
            let mut batch = Vec::new();
            let read = self.read_batch(reader, &mut duplicates, &mut batch);
            *uncounted = batch.first().map(|(row, _)| row.line);
            self.add_scores_and_sources(&mut batch, &mut problems, &sources).await?;
            let lines = self.store(&batch, policy, report).await?;
            *uncounted = reader.line();
            if !lines.is_empty() {
                report.refused_file = Some(refused.write(&lines)?.display().to_string());
            }
            read?;
            (self.progress)(reader.bytes_read(), report.counts.rows);
            let (written, is_end) = (self.written(report), batch.is_empty());
            if written >= analysed + BATCH_ROWS as u64 && (is_end || written >= analysed * 8) {
                imports::analyse(self.pool).await?;
                analysed = written;
            }
            if written >= summed + SUMMED_ROWS || is_end && written > summed {
                counters::sum(self.pool, i64::try_from(4 * SUMMED_ROWS)?).await?;
                summed = written;
            }
            if is_end {
                return Ok(self.record_end(report).await?);
            }
        }
    }

    fn written(&self, report: &ImportReport) -> u64 {
        if self.options.dry_run { 0 } else { report.counts.imported + report.counts.updated }
    }

    /// After an error, `batch` has the rows before it.
    fn read_batch(
        &self,
        reader: &mut Reader<'_>,
        duplicates: &mut Duplicates,
        batch: &mut Vec<(Row, Checked)>,
    ) -> Result<(), tabular::Error> {
        let end = reader.bytes_read() + BATCH_BYTES;
        while batch.len() < BATCH_ROWS
            && reader.bytes_read() < end
            && let Some(row) = reader.next().transpose()?
        {
            let checked = rows::read(&row, self.options).and_then(|item| {
                let occurrence = duplicates.occurrence(&item, &row)?;
                let mut warnings = Vec::new();
                if occurrence == Occurrence::Conflicting {
                    warnings.push(WarningKind::ConflictingDuplicate.with(&item.external_id));
                }
                Ok(ValidRow { item, is_first: occurrence == Occurrence::First, warnings })
            });
            batch.push((row, checked));
        }
        Ok(())
    }

    async fn add_scores_and_sources(
        &self,
        batch: &mut [(Row, Checked)],
        problems: &mut UploadedProblems,
        sources: &SourceReader<'_>,
    ) -> StoreResult<()> {
        let ids = batch.iter().flat_map(|(_, checked)| checked).map(|valid| &*valid.item.problem_id).collect();
        problems.load(self.pool, self.run.tenant, ids).await?;
        for (row, checked) in batch {
            if let Ok(ValidRow { item, is_first: true, warnings }) = checked {
                let problem = problems.get(&item.problem_id);
                warnings.extend(scores::add(item, row, problem));
                warnings.extend(sources.add(item, row, problem));
            }
        }
        Ok(())
    }

    /// Stores and counts the rows. Returns the lines for the file of refused rows.
    async fn store(
        &self,
        batch: &[(Row, Checked)],
        policy: &ImportPolicy,
        report: &mut ImportReport,
    ) -> StoreResult<String> {
        let valid = batch.iter().flat_map(|(_, checked)| checked);
        let items: Vec<&OldSubmission> = valid.filter(|valid| valid.is_first).map(|valid| &valid.item).collect();
        let decisions = if items.is_empty() {
            Vec::new()
        } else if self.options.dry_run {
            imports::plan(&mut *self.pool.get().await?, self.run.tenant, &items, policy).await?.0
        } else {
            // With the first rows, so that an import that is killed is in the audit log too.
            let start = (self.written(report) == 0).then(|| self.action("submission.import_start", json!({})));
            imports::import(self.pool, self.run, &items, policy, start.as_ref()).await?
        };
        let (mut decisions, mut lines) = (decisions.into_iter(), String::new());
        for (row, checked) in batch {
            report.counts.rows += 1;
            let counted = checked.as_ref().map_err(String::clone).and_then(|valid| {
                let decision = valid.is_first.then(|| decisions.next()).flatten();
                report.count(row.line, valid, decision.unwrap_or(RowDecision::Unchanged))
            });
            if let Err(reason) = &counted {
                report.count_refused(row.line, reason);
            }
            if let Err(reason) | Ok(Some(reason)) = counted {
                lines += &row.refused(&reason);
            }
        }
        Ok(lines)
    }

    async fn record_end(&self, report: &ImportReport) -> StoreResult<()> {
        if self.options.dry_run {
            return Ok(());
        }
        audit::record(&mut *self.pool.get().await?, &self.action("submission.import", json!(report.counts))).await
    }

    fn action(&self, action: &'static str, mut details: serde_json::Value) -> Action<'_> {
        details["tenant"] = self.run.tenant.into();
        details["run"] = json!(self.run.id);
        Action { actor: self.run.actor, action, target: self.run.source, outcome: DONE, details }
    }
}
