//! `rejudge`: rejudges one submission, or manages batches, which the running replicas execute.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_operations::rejudge_items;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::json::Problem;
use judge_relay_protocol::heng::request::Patch;
use judge_relay_store::operator::{Answered, Creation};
use judge_relay_store::rejudge::{Priority, RejudgeItem};
use judge_relay_store::rejudge_batches::differences::{self, Difference, Filter};
use judge_relay_store::rejudge_batches::repeats::REPEAT_MAX;
use judge_relay_store::rejudge_batches::{BatchRow, Control, NewBatch, patch_check};
use judge_relay_store::selection::{Selection, queued};
use judge_relay_store::{Pool, StoreResult, lanes, rejudge as single, rejudge_batches as batches};
use uuid::Uuid;

use super::conditions::{self, Conditions, NOTHING_NAMED};
use super::operation::{self, CommandOutput, Operation, actor, again, refused, table};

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
    /// Rejudge one submission. Its current verdict stays until the new one arrives.
    Submission {
        /// The submission.
        id: Uuid,
        #[command(flatten)]
        how: How,
        /// The same key with the same submission and options returns the same rejudge [default: a new key].
        #[arg(long, value_name = "KEY")]
        idempotency_key: Option<String>,
    },
    /// Rejudge all submissions that match the conditions. At least one condition is required.
    Batch(Box<BatchArguments>),
    /// List the newest batches.
    List,
    /// Show a batch with its progress, changes and failures.
    Show {
        /// The batch.
        id: Uuid,
    },
    /// Start no more rejudges of a batch until it is resumed.
    Pause {
        /// The batch.
        id: Uuid,
    },
    /// Resume a paused batch.
    Resume {
        /// The batch.
        id: Uuid,
    },
    /// Cancel the rejudges of a batch that have not started, or discard a shadow batch.
    Cancel {
        /// The batch.
        id: Uuid,
    },
    /// List the submissions whose verdict a batch changed, or a shadow batch would change or found to be unstable.
    Diff {
        /// The batch.
        id: Uuid,
        #[command(flatten)]
        filter: Filter,
    },
    /// Apply the verdicts of a compared shadow batch, each as a new generation.
    Apply {
        /// The batch.
        id: Uuid,
        /// Leave out this submission; may be given several times.
        #[arg(long = "except", value_name = "ID")]
        but: Vec<Uuid>,
    },
}

#[derive(Args)]
struct How {
    /// A JSON file whose fields replace those of the request: data, dynamicFiles, test, limits.
    #[arg(long, value_name = "FILE")]
    patch: Option<std::path::PathBuf>,
    /// The priority. It is never lowered for submissions that still wait for their first verdict.
    #[arg(long, value_enum, default_value_t = Priority::Low)]
    priority: Priority,
    /// The lane to wait in, instead of a priority.
    #[arg(long, conflicts_with = "priority")]
    lane: Option<String>,
}

impl How {
    fn lane(&self) -> &str {
        self.lane.as_deref().unwrap_or(self.priority.lane())
    }
}

#[derive(Args)]
struct BatchArguments {
    #[command(flatten)]
    how: How,
    /// These submissions; may be given several times.
    #[arg(long = "id", value_name = "ID")]
    ids: Vec<Uuid>,
    #[command(flatten)]
    conditions: Conditions,
    /// The reason, as free text.
    #[arg(long)]
    reason: Option<String>,
    /// The same key with the same conditions returns the same batch [default: a new key].
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// Maximum number of the batch's rejudges in progress at once.
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(i32).range(1..=100_000))]
    open_max: i32,
    /// Rejudge without changing the current verdicts. `diff` then shows what would change; finish with `apply` or `cancel`.
    #[arg(long)]
    shadow: bool,
    /// With --shadow: judge each submission N times, to find unstable verdicts. The last run's verdict is applied.
    #[arg(long, value_name = "N", requires = "shadow", value_parser = clap::value_parser!(i32).range(1..=i64::from(REPEAT_MAX)))]
    repeat: Option<i32>,
    /// With --verdict: also rejudge unfinished submissions that match the other conditions. True by default with --patch.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    include_queued: Option<bool>,
    /// Only show which submissions would be rejudged, and validate the patch.
    #[arg(long)]
    dry_run: bool,
}

impl BatchArguments {
    fn selection(&self) -> Selection {
        let ids = (!self.ids.is_empty()).then(|| self.ids.clone());
        Selection { ids, ..self.conditions.selection() }
    }
}

/// Runs the subcommand.
pub(super) fn rejudge(arguments: &Arguments) -> ExitCode {
    let tenant = &arguments.operation.tenant;
    arguments.operation.run(async |pool| match &arguments.verb {
        Verb::Submission { id, how, idempotency_key } => {
            one(pool, tenant, SubmissionId(*id), how, idempotency_key.as_deref()).await
        }
        Verb::Batch(batch) => make(pool, tenant, batch).await,
        Verb::List => {
            let rows = batches::list(pool, tenant, None, 100).await?;
            Ok(CommandOutput::of(&rows, batch_table(&rows), true))
        }
        Verb::Show { id } => show(pool, tenant, *id).await,
        Verb::Pause { id } => control(pool, tenant, *id, Control::Pause).await,
        Verb::Resume { id } => control(pool, tenant, *id, Control::Resume).await,
        Verb::Cancel { id } => control(pool, tenant, *id, Control::Cancel).await,
        Verb::Diff { id, filter } => diff(pool, tenant, *id, filter).await,
        Verb::Apply { id, but } => match batches::shadows::apply(pool, tenant, *id, but, &actor()).await? {
            Answered::Refused(why) => Ok(refused(why)),
            Answered::Done(()) | Answered::Missing => show(pool, tenant, *id).await,
        },
    })
}

fn in_words(problems: Vec<Problem>) -> String {
    problems.into_iter().map(|problem| format!("patch {problem}")).collect::<Vec<_>>().join("\n")
}

/// Reads the patch file, and validates the patch and the lane.
async fn checked(pool: &Pool, how: &How) -> StoreResult<Result<Option<Patch>, String>> {
    let lanes: Vec<String> = lanes::list(pool).await?.into_iter().map(|lane| lane.name).collect();
    if !lanes.iter().any(|lane| lane == how.lane()) {
        return Ok(Err(format!("there is no lane {}; the lanes are {}", how.lane(), lanes.join(", "))));
    }
    let Some(file) = &how.patch else { return Ok(Ok(None)) };
    Ok(match std::fs::read(file) {
        Ok(bytes) => Patch::parse(&bytes).map(Some).map_err(in_words),
        Err(error) => Err(format!("{} cannot be read: {error}", file.display())),
    })
}

async fn one(pool: &Pool, tenant: &str, id: SubmissionId, how: &How, key: Option<&str>) -> StoreResult<CommandOutput> {
    let patch = match checked(pool, how).await? {
        Ok(patch) => patch,
        Err(why) => return Ok(refused(why)),
    };
    let Some((from, text)) = single::request(pool, tenant, id).await? else {
        return Ok(refused(format!("tenant {tenant} has no submission {id}")));
    };
    let Some(text) = text else { return Ok(refused(format!("submission {id}: {}", single::NO_REQUEST))) };
    let request = match patch.as_ref().map(|patch| patch.apply(&text)).transpose() {
        Ok(request) => request,
        Err(problems) => return Ok(refused(in_words(problems))),
    };
    let by = actor();
    let command = single::Command { tenant, lane: how.lane(), by: &by };
    let item = RejudgeItem { submission: id, from, request };
    let key = key.map_or_else(|| Uuid::new_v4().to_string(), str::to_owned);
    let (made, answered) =
        again(async || single::rejudge_once(pool, item.clone(), &command, &key, patch.as_ref()).await).await?;
    if let Creation::KeyTaken(other) = made {
        return Ok(refused(format!("this key belongs to another rejudge, of submission {other}; use a new key")));
    }
    match answered {
        Answered::Done(generation) => {
            let json = serde_json::json!({ "id": id, "generation": generation });
            Ok(CommandOutput {
                json,
                text: format!("submission {id} is rejudged as generation {generation}"),
                is_done: true,
            })
        }
        Answered::Refused(why) => Ok(refused(why)),
        Answered::Missing => Ok(refused(format!("tenant {tenant} has no submission {id}"))),
    }
}

async fn make(pool: &Pool, tenant: &str, batch: &BatchArguments) -> StoreResult<CommandOutput> {
    let selection = batch.selection();
    if selection.is_everything() && !batch.dry_run {
        return Ok(refused(NOTHING_NAMED.to_owned()));
    }
    let patch = match checked(pool, &batch.how).await? {
        Ok(patch) => patch,
        Err(why) => return Ok(refused(why)),
    };
    if batch.dry_run {
        return preview(pool, tenant, &selection, queued::are_included(batch.include_queued, patch.is_some()), patch)
            .await;
    }
    let new = NewBatch {
        id: Uuid::now_v7(),
        tenant: tenant.to_owned(),
        reason: batch.reason.clone(),
        created_by: actor(),
        selection,
        patch: patch.map(|patch| patch.text),
        lane: batch.how.lane().to_owned(),
        open_max: batch.open_max,
        is_shadow: batch.shadow,
        repeat: batch.repeat.unwrap_or(1),
        include_queued: batch.include_queued,
        idempotency_key: Some(batch.idempotency_key.clone().unwrap_or_else(|| Uuid::new_v4().to_string())),
    };
    match again(async || batches::create(pool, &new).await).await? {
        Creation::New => {
            rejudge_items::start_queued(pool, &new).await;
            show(pool, tenant, new.id).await
        }
        Creation::Known(id) => show(pool, tenant, id).await,
        Creation::KeyTaken(id) => Ok(refused(format!("batch {id} was made with this key and other conditions"))),
    }
}

async fn preview(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    included: bool,
    patch: Option<Patch>,
) -> StoreResult<CommandOutput> {
    let (found, queued) = queued::preview_batch(pool, tenant, selection, included).await?;
    let mut said = conditions::preview(&found, "rejudged");
    said.json["cannot_be_rejudged"] = found.without_request.into();
    if let Some(count @ 1..) = found.without_request {
        let bound = if found.total.is_exact { "" } else { "At least " };
        said.text += &format!("\n{bound}{count} of them cannot be rejudged: they were imported without a request.");
    }
    if let Some(patch) = patch {
        let check = patch_check::check(pool, tenant, selection, queued.as_ref(), patch).await?;
        if check.fits_none() {
            return Ok(refused(in_words(check.problems)));
        }
        let problems: Vec<_> =
            check.problems.iter().map(|one| serde_json::json!({ "path": one.path, "rule": one.rule })).collect();
        said.json["patch"] =
            serde_json::json!({ "checked": check.checked, "failed": check.failed, "problems": problems });
        said.text +=
            &format!("\n\nThe patch fits {} of the {} newest requests.", check.checked - check.failed, check.checked);
        if check.failed > 0 {
            said.text += &format!(" The others would fail:\n{}", in_words(check.problems));
        }
    }
    let Some(queued) = queued else { return Ok(said) };
    let ids: Vec<Uuid> = queued.examples.iter().map(|row| row.id).collect();
    said.json["queued"] = serde_json::json!({
        "count": queued.total.count, "is_exact": queued.total.is_exact, "included": included, "examples": ids,
    });
    if queued.total.count > 0 {
        let effect = match included {
            true => "They are included; --include-queued=false leaves them out.",
            false => "They are not included; --include-queued rejudges them, too.",
        };
        let (count, list) = (conditions::number(queued.total), conditions::submissions(&queued.examples));
        said.text += &format!("\n\nStill queued with the old tests: {count}\n{effect}\n\n{list}");
    }
    Ok(said)
}

async fn control(pool: &Pool, tenant: &str, id: Uuid, what: Control) -> StoreResult<CommandOutput> {
    match batches::control(pool, tenant, id, what, &actor()).await? {
        Answered::Refused(why) => Ok(refused(why)),
        Answered::Done(()) | Answered::Missing => show(pool, tenant, id).await,
    }
}

/// Lists all differences, page by page.
async fn diff(pool: &Pool, tenant: &str, id: Uuid, filter: &Filter) -> StoreResult<CommandOutput> {
    const PAGE: i64 = 1_000;
    let mut found: Vec<Difference> = Vec::new();
    loop {
        let after = found.last().map(|row| row.submission_id);
        let page = differences::list(pool, tenant, id, filter, after, PAGE).await?;
        let is_last = page.len() < usize::try_from(PAGE).unwrap_or(usize::MAX);
        found.extend(page);
        if is_last {
            break;
        }
    }
    let row = |row: &Difference| {
        vec![
            row.submission_id.to_string(),
            row.before.as_ref().map(ToString::to_string).unwrap_or_default(),
            row.after.to_string(),
            row.state.to_string(),
            row.external_id.clone().unwrap_or_default(),
            conditions::named(row.user_id.as_deref().unwrap_or_default(), row.user_name.as_deref()),
            conditions::named(row.problem_id.as_deref().unwrap_or_default(), row.problem_name.as_deref()),
            row.language.clone().unwrap_or_default(),
            if row.unstable {
                row.runs.iter().map(|run| run.as_str()).collect::<Vec<_>>().join(", ")
            } else {
                String::new()
            },
        ]
    };
    let head = ["submission", "before", "after", "is", "external id", "user", "problem", "language", "unstable runs"];
    let text = table(&head, &found.iter().map(row).collect::<Vec<_>>());
    Ok(CommandOutput::of(&found, text, true))
}

async fn show(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<CommandOutput> {
    let Some(row) = batches::read(pool, tenant, id).await? else {
        return Ok(refused(format!("tenant {tenant} has no batch {id}")));
    };
    let mut text = batch_table(std::slice::from_ref(&row));
    if row.repeat > 1 {
        text += &format!("\n\nUnstable verdicts in {} runs: {}", row.repeat, row.unstable.unwrap_or(0));
    }
    if !row.changes.is_empty() {
        let changes = row.changes.iter().map(|change| {
            vec![change.before.clone().unwrap_or_default(), change.after.clone(), change.count.to_string()]
        });
        text += &format!("\n\n{}", table(&["before", "after", "submissions"], &changes.collect::<Vec<_>>()));
    }
    if !row.failures.is_empty() {
        let failures = row.failures.iter().map(|failed| vec![failed.submission_id.to_string(), failed.message.clone()]);
        text += &format!("\n\n{}", table(&["failed", "why"], &failures.collect::<Vec<_>>()));
    }
    Ok(CommandOutput::of(&row, text, true))
}

fn batch_table(rows: &[BatchRow]) -> String {
    let head = [
        "batch", "state", "selected", "waiting", "open", "judged", "applied", "parked", "other", "failed", "by",
        "reason",
    ];
    let row = |row: &BatchRow| {
        let selected =
            if row.selected_at.is_some() { row.item_count.to_string() } else { format!("{}…", row.item_count) };
        let items = &row.items;
        let other = items.cancelled + items.overtaken + items.excluded;
        let numbers = [items.waiting, items.begun, items.judged, items.applied, items.parked, other, items.failed];
        let mut cells = vec![row.id.to_string(), row.state.to_string(), selected];
        cells.extend(numbers.map(|number| number.to_string()));
        cells.extend([row.created_by.clone(), row.reason.clone().unwrap_or_default()]);
        cells
    };
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
