//! `submissions import`, `imports` and `undo-import`: opens the files and shows the progress. The work is in `judge_relay_operations::cutover::import`.

use std::fs::{self, File};
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use clap::Args;
use indicatif::{HumanCount, ProgressBar, ProgressStyle};
use judge_relay_operations::cutover::import::{COLUMNS, Import, ImportOptions, RefusedFile};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::cutover::imports::{Run, undo};
use judge_relay_store::delivery::submissions;
use judge_relay_store::{Pool, StoreResult};
use judge_relay_tabular::Reader;
use uuid::Uuid;

use super::confirmation::Confirmation;
use super::operation::{CommandOutput, actor, refused, table, time};

#[derive(Args)]
pub struct Arguments {
    /// The file to import, or `-` for standard input. It can be CSV, other delimited text, JSON Lines or a JSON array.
    file: PathBuf,
    /// Where to write the rejected or incomplete rows and the reason for each [default: a new file next to FILE,
    /// called NAME.refused.csv or NAME.refused.jsonl]
    #[arg(long, value_name = "FILE")]
    refused: Option<PathBuf>,
    #[command(flatten)]
    options: ImportOptions,
}

/// The end of `--help`.
pub(super) fn help() -> String {
    let names = |required| {
        COLUMNS
            .iter()
            .filter(|column| column.required == required)
            .map(|column| column.name)
            .collect::<Vec<_>>()
            .join(", ")
    };
    format!(
        "Required columns: {}\nOptional columns: {}\n\nStart with --dry-run. To resume an import, rerun the same \
         command. To undo one, use `submissions undo-import`.\n\nExit codes: 0 if every row was accepted, 1 if any \
         rows were rejected, a score or source was left out, or the import stopped, 2 if the command line is invalid.",
        names(true),
        names(false)
    )
}

pub(super) async fn import(pool: &Pool, tenant: &str, arguments: &Arguments) -> StoreResult<CommandOutput> {
    if let Some(rule) = submissions::tenant_problem(tenant) {
        return Ok(refused(format!("--tenant {rule}")));
    }
    let source = arguments.file.display().to_string();
    let (reader, refused_file, bar) = match open(arguments) {
        Ok(opened) => opened,
        Err(error) => return Ok(refused(format!("{source}: {error:#}"))),
    };
    let progress = |bytes, rows| {
        bar.set_position(bytes);
        bar.set_message(format!("{} rows", HumanCount(rows)));
    };
    let (actor, options) = (actor(), &arguments.options);
    let run = Run { id: Uuid::now_v7(), tenant, source: &source, actor: &actor };
    let import = Import { pool, run, options, progress: &progress };
    let report = import.run(reader, refused_file).await?;
    bar.finish_and_clear();
    Ok(CommandOutput::of(&report, report.to_string().trim_end().to_owned(), report.is_complete()))
}

pub(super) async fn runs(pool: &Pool, tenant: &str) -> StoreResult<CommandOutput> {
    let runs = undo::runs(pool, tenant).await?;
    let line = |run: &undo::RunRow| {
        vec![
            run.id.to_string(),
            time(run.created_at),
            run.added.to_string(),
            run.created_by.clone(),
            run.source.clone(),
        ]
    };
    let text = table(&["run", "started", "added", "by", "file"], &runs.iter().map(line).collect::<Vec<_>>());
    Ok(CommandOutput::of(&runs, text, true))
}

pub(super) async fn undo(session: Session<'_>, run: Uuid, confirmation: Confirmation) -> Outcome<CommandOutput> {
    let dry_run = !confirmation.is_given();
    let removed = judge_relay_operations::cutover::import::undo(session, run, dry_run).await?;
    let text = format!(
        "Submissions that {} removed, with their counters: {removed}",
        if dry_run { "would be" } else { "were" }
    );
    let output =
        CommandOutput::of(&serde_json::json!({ "run": run, "dry_run": dry_run, "removed": removed }), text, true);
    Ok(if dry_run { confirmation.ask(output) } else { output })
}

fn open(arguments: &Arguments) -> anyhow::Result<(Reader<'static>, RefusedFile, ProgressBar)> {
    let is_stdin = arguments.file == Path::new("-");
    let file = if is_stdin {
        std::io::stdin().as_fd().try_clone_to_owned().map(File::from)
    } else {
        File::open(&arguments.file)
    };
    let file = file.context("the file cannot be read")?;
    let input = file.metadata()?;
    let reader = Reader::new(file, COLUMNS, &arguments.options.file)?;
    let refused_file = match &arguments.refused {
        Some(path)
            if fs::metadata(path).is_ok_and(|output| (output.dev(), output.ino()) == (input.dev(), input.ino())) =>
        {
            bail!("--refused must not be the file that is imported")
        }
        Some(path) => RefusedFile::at(path, &reader)?,
        None if input.is_file() && !is_stdin => RefusedFile::beside(&arguments.file, &reader),
        None => RefusedFile::beside(Path::new("import"), &reader),
    };
    let template =
        if input.is_file() { "{wide_bar} {percent}%, {msg}, {eta} left" } else { "{spinner} {bytes}, {msg}" };
    Ok((reader, refused_file, ProgressBar::new(input.len()).with_style(ProgressStyle::with_template(template)?)))
}
