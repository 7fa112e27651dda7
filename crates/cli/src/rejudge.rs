//! `rejudge`: rejudges one submission, or manages batches, which the running replicas execute.

use std::process::ExitCode;

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use judge_relay_base::visible;
use judge_relay_judging::problem::difference::Change;
use judge_relay_operations::common::creation::Created;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::operator::preview::PreviewAnswer;
use judge_relay_operations::operator::rejudge::Rejudge;
use judge_relay_operations::operator::rejudge_batches::{ApplyBatch, CancelItems, CreateBatch, OPEN_DEFAULT, OPEN_MAX};
use judge_relay_operations::{InvalidField, Outcome};
use judge_relay_store::operator::rejudge::Priority;
use judge_relay_store::operator::rejudge_batches::differences::{CHANGES, DifferenceFilter};
use judge_relay_store::operator::rejudge_batches::items::{self, Item, ItemFilter};
use judge_relay_store::operator::rejudge_batches::repeats::REPEAT_MAX;
use judge_relay_store::operator::rejudge_batches::{BatchRow, Control};
use judge_relay_store::reports::selection::{Count, Selection};
use uuid::Uuid;

use super::backend::Backend;
use super::conditions::{self, Conditions};
use super::operation::{self, CommandOutput, Operation, table};
use super::refusal::describe;
use super::scores::with_score;
use super::values::{self, VerdictName};
use super::{bulk, rejudge_wait, submit};

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Rejudge a single submission.
    ///
    /// The submission keeps its current verdict until the new one arrives. If it's for an uploaded problem, the rejudge
    /// uses the problem's current version.
    Submission {
        /// The submission's ID or external ID.
        #[arg(value_parser = parse_id)]
        id: String,
        #[command(flatten)]
        how: How,
        /// A key that makes the command safe to retry. Using the same key, submission and options again returns the
        /// original rejudge [default: a new key].
        #[arg(long, value_name = "KEY")]
        idempotency_key: Option<String>,
        /// Wait for the new verdict and print it. The exit code is 1 if the rejudge is parked or canceled.
        #[arg(long)]
        wait: bool,
    },
    /// Rejudge all submissions that match the conditions.
    ///
    /// You must specify at least one condition.
    Batch(Box<BatchArguments>),
    /// List the most recent batches.
    List,
    /// Show a batch's progress, changes and failures.
    Show {
        /// The batch's ID.
        id: Uuid,
        #[command(flatten)]
        report: Report,
    },
    /// Pause a batch so that it doesn't start any more rejudges until you resume it.
    Pause {
        /// The batch's ID.
        id: Uuid,
    },
    /// Resume a paused batch.
    Resume {
        /// The batch's ID.
        id: Uuid,
        #[command(flatten)]
        report: Report,
    },
    /// Cancel the rejudges in a batch that haven't started yet, or discard a comparison.
    Cancel {
        /// The batch's ID.
        id: Uuid,
    },
    /// List the submissions whose verdicts a batch changed.
    ///
    /// For a comparison, this lists the verdicts that would change or that turned out to be unstable.
    Diff {
        /// The batch's ID.
        id: Uuid,
        #[command(flatten)]
        filter: DifferenceConditions,
    },
    /// List the submissions in a batch, including unfinished and unchanged ones.
    Items {
        /// The batch's ID.
        id: Uuid,
        /// Only submissions in this state. `unfinished` covers both `waiting` and `begun`.
        #[arg(long, default_value = items::ALL, value_parser = PossibleValuesParser::new(items::state_filters()))]
        state: String,
        #[command(flatten)]
        filter: DifferenceConditions,
    },
    /// Give up on unfinished submissions in a comparison.
    ///
    /// These submissions keep their verdicts, and the batch continues without them.
    CancelItems {
        /// The batch's ID.
        id: Uuid,
        /// The submissions to give up on, by ID or external ID.
        #[arg(required = true, value_name = "SUBMISSION", value_parser = parse_id)]
        submissions: Vec<String>,
    },
    /// Apply a comparison's verdicts, each as a new generation of its submission.
    Apply {
        /// The batch's ID.
        id: Uuid,
        /// Leave out the submission with this ID or external ID. Repeat the option for several submissions.
        #[arg(long, value_name = "ID", value_parser = parse_id)]
        except: Vec<String>,
        /// Apply only this submission's verdict. Repeat the option for several submissions.
        #[arg(long, value_name = "ID", value_parser = parse_id, conflicts_with = "except")]
        only: Vec<String>,
        /// Don't wait for the comparison to finish. Submissions that it hasn't judged yet keep their verdicts.
        #[arg(long)]
        leave_out_unfinished: bool,
        #[command(flatten)]
        report: Report,
    },
}

#[derive(Args)]
struct How {
    /// A JSON file with fields that replace the same fields in the request. It can contain data, dynamicFiles, test,
    /// spj, interactor and limits.
    #[arg(long, value_name = "FILE")]
    patch: Option<std::path::PathBuf>,
    /// The priority of the rejudge. Submissions that are still waiting for their first verdict never have their
    /// priority lowered.
    #[arg(long, value_enum, default_value_t = Priority::Low)]
    priority: Priority,
    /// The lane to queue the rejudge in. Use this instead of --priority.
    #[arg(long, conflicts_with = "priority")]
    lane: Option<String>,
    /// Your reason, in your own words.
    #[arg(long)]
    reason: Option<String>,
}

impl How {
    /// Reads the patch file.
    fn command(&self) -> Outcome<Rejudge> {
        let read = |file: &std::path::PathBuf| {
            let bytes = std::fs::read(file).map_err(|error| format!("{} cannot be read: {error}", file.display()))?;
            let patch: Option<_> = serde_json::from_slice(super::without_byte_order_mark(&bytes))
                .map_err(|error| format!("must be JSON: {error}"))?;
            // A request would take null for no patch, and rejudge with the old tests.
            patch.ok_or_else(|| "must be a JSON object".to_owned())
        };
        let patch =
            self.patch.as_ref().map(read).transpose().map_err(|rule| vec![InvalidField::new("--patch", rule)])?;
        Ok(Rejudge {
            priority: self.lane.is_none().then_some(self.priority),
            lane: self.lane.clone(),
            patch,
            reason: self.reason.clone(),
        })
    }
}

#[derive(Args)]
struct BatchArguments {
    #[command(flatten)]
    how: How,
    /// Only the submission with this ID or external ID. Repeat the option for several submissions.
    #[arg(long = "id", value_name = "ID", value_parser = parse_id)]
    ids: Vec<String>,
    #[command(flatten)]
    conditions: Conditions,
    /// A key that makes the command safe to retry. Using the same key and conditions again returns the original batch
    /// [default: a new key].
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// The maximum number of rejudges that the batch can have in progress at a time.
    #[arg(long, default_value_t = OPEN_DEFAULT, value_parser = clap::value_parser!(i32).range(1..=i64::from(OPEN_MAX)))]
    open_max: i32,
    /// Run a comparison, which rejudges the submissions without changing their current verdicts. Use `diff` to see what
    /// would change, then finish with `apply` or `cancel`.
    #[arg(long)]
    shadow: bool,
    /// With --shadow, judge each submission N times to find unstable verdicts. Applying the comparison uses the verdict
    /// from the last run.
    #[arg(long, value_name = "N", requires = "shadow", value_parser = clap::value_parser!(i32).range(1..=i64::from(REPEAT_MAX)))]
    repeat: Option<i32>,
    /// With --verdict, also rejudge unfinished submissions that match the other conditions. Defaults to true if you use
    /// --patch or --outdated.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    include_queued: Option<bool>,
    /// Validate the patch and show which submissions would be rejudged, without rejudging them.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    report: Report,
}

#[derive(Args)]
struct Report {
    /// Wait until the batch is done or, for a comparison, ready for review. The exit code is 1 if the batch is paused
    /// or canceled, or if any rejudge failed or was parked.
    #[arg(long)]
    wait: bool,
}

impl Report {
    /// Shows the batch as it is now, or after the wait.
    async fn on(&self, backend: Backend<'_>, batch: BatchRow) -> Outcome<CommandOutput> {
        if !self.wait {
            return Ok(show(batch));
        }
        let batch = rejudge_wait::until_stopped(backend, batch.id).await?;
        let failure = rejudge_wait::failure(backend.tenant(), &batch);
        if let Some(why) = &failure {
            err!("judge-relay: {why}");
        }
        Ok(CommandOutput { is_done: failure.is_none(), ..show(batch) })
    }
}

#[derive(Args, Clone)]
struct DifferenceConditions {
    /// Only this kind of change: loses_accepted, gains_accepted, loses_points, gains_points or unstable. A verdict is
    /// unstable if it differs between runs.
    #[arg(long, value_parser = CHANGES, hide_possible_values = true)]
    change: Option<String>,
    /// Only submissions that had this verdict before the rejudge.
    #[arg(long, value_name = "VERDICT", value_parser = VerdictName)]
    old_verdict: Option<String>,
    /// Only submissions that got this verdict in the rejudge.
    #[arg(long, value_name = "VERDICT", value_parser = VerdictName)]
    new_verdict: Option<String>,
    /// Only submissions by this user.
    #[arg(long = "user", value_parser = parse_id)]
    user_id: Option<String>,
    /// Only submissions for this problem.
    #[arg(long = "problem", value_parser = parse_id)]
    problem_id: Option<String>,
    /// Only submissions in this language.
    #[arg(long, value_parser = parse_id)]
    language: Option<String>,
}

/// Runs the subcommand.
pub(super) fn rejudge(arguments: &Arguments) -> ExitCode {
    let list_items = async |backend: Backend<'_>, id, state, conditions: &DifferenceConditions| {
        let DifferenceConditions { change, old_verdict, new_verdict, user_id, problem_id, language } =
            conditions.clone();
        let conditions = DifferenceFilter { change, old_verdict, new_verdict, user_id, problem_id, language };
        let items = backend.batch_items(id, &ItemFilter { state, conditions }).await?;
        Ok(arguments.operation.long_list(&items, || item_table(&items)))
    };
    arguments.operation.operate_anywhere(async |backend| match &arguments.verb {
        Verb::Submission { id, how, idempotency_key, wait } => {
            one(backend, id, how, idempotency_key.as_deref(), *wait).await
        }
        Verb::Batch(batch) => create(backend, batch).await,
        Verb::List => {
            let rows = backend.batches(100).await?;
            Ok(CommandOutput::of(&rows, batch_table(&rows), true))
        }
        Verb::Show { id, report } => report.on(backend, backend.batch(*id).await?).await,
        Verb::Pause { id } => backend.control_batch(*id, Control::Pause).await.map(show),
        Verb::Resume { id, report } => report.on(backend, backend.control_batch(*id, Control::Resume).await?).await,
        Verb::Cancel { id } => backend.control_batch(*id, Control::Cancel).await.map(show),
        Verb::Diff { id, filter } => list_items(backend, *id, None, filter).await,
        Verb::Items { id, state, filter } => list_items(backend, *id, Some(state.clone()), filter).await,
        Verb::CancelItems { id, submissions } => {
            let ids = backend.resolve_all(submissions).await?;
            backend.cancel_batch_items(*id, CancelItems { ids }).await.map(show)
        }
        Verb::Apply { id, except, only, leave_out_unfinished, report } => {
            let except = Some(backend.resolve_all(except).await?).filter(|ids| !ids.is_empty());
            let only = Some(backend.resolve_all(only).await?).filter(|ids| !ids.is_empty());
            let command = ApplyBatch { except, only, leave_out_unfinished: Some(*leave_out_unfinished) };
            report.on(backend, backend.apply_batch(*id, command).await?).await
        }
    })
}

async fn one(backend: Backend<'_>, id: &str, how: &How, key: Option<&str>, wait: bool) -> Outcome<CommandOutput> {
    let id = backend.resolve(id).await?;
    let generation = backend.rejudge(id, &how.command()?, values::idempotency_key(key)).await?;
    let json = serde_json::json!({ "id": id, "generation": generation });
    let mut output = CommandOutput::of(&json, format!("submission {id} is rejudged as generation {generation}"), true);
    if wait {
        let submission = submit::wait(backend, id.0).await?;
        submit::add_outcome(&submission, &mut output);
        // A submission whose rejudge was cancelled is judged too, with its old verdict.
        if submission.summary.verdict_generation < Some(generation) {
            err!("judge-relay: the rejudge was parked or cancelled, so there is no new verdict");
            output.is_done = false;
        }
    }
    Ok(output)
}

async fn create(backend: Backend<'_>, batch: &BatchArguments) -> Outcome<CommandOutput> {
    let Rejudge { priority, lane, patch, reason } = batch.how.command()?;
    let ids = Some(backend.resolve_all(&batch.ids).await?).filter(|ids| !ids.is_empty());
    let command = CreateBatch {
        selection: Selection { ids, ..batch.conditions.selection() },
        patch,
        priority,
        lane,
        reason,
        open_max: Some(batch.open_max),
        shadow: Some(batch.shadow),
        repeat: batch.repeat,
        include_queued: batch.include_queued,
        dry_run: Some(batch.dry_run),
    };
    if !batch.dry_run && matches_nothing(backend, &command).await {
        err!("{}", conditions::NO_MATCH);
    }
    let key = values::idempotency_key(batch.idempotency_key.as_deref());
    Ok(match backend.create_batch(&command, key).await? {
        Created::DryRun(found) => preview(found),
        Created::Stored { row, .. } => batch.report.on(backend, row).await?,
    })
}

/// A replica selects the submissions of a batch later, so only a dry run can tell now. Its errors are left to the real
/// command.
async fn matches_nothing(backend: Backend<'_>, command: &CreateBatch) -> bool {
    let dry_run = CreateBatch { dry_run: Some(true), ..command.clone() };
    let Ok(Created::DryRun(found)) = backend.create_batch(&dry_run, Ok(None)).await else { return false };
    let has_queued = found.queued.is_some_and(|queued| queued.included && (queued.count > 0 || !queued.is_exact));
    found.count == 0 && found.is_exact && !has_queued
}

fn preview(found: PreviewAnswer) -> CommandOutput {
    let mut said = bulk::preview(&found, "rejudged");
    said.json["cannot_be_rejudged"] = found.cannot_be_rejudged.into();
    if let Some(count @ 1..) = found.cannot_be_rejudged {
        let bound = if found.is_exact { "" } else { "At least " };
        said.text += &format!("\n{bound}{count} of them cannot be rejudged: they were imported without a source.");
    }
    if let Some(check) = found.patch {
        let in_patch = |one: &InvalidField| InvalidField::new(one.path.replacen("$.patch", "$", 1), &one.rule);
        let problems: Vec<_> = check.problems.iter().map(in_patch).collect();
        said.json["patch"] =
            serde_json::json!({ "checked": check.checked, "failed": check.failed, "problems": problems });
        said.text +=
            &format!("\n\nThe patch fits {} of the {} newest requests.", check.checked - check.failed, check.checked);
        if check.failed > 0 {
            said.text += &format!(" The others would fail:\n{}", describe(&check.problems));
        }
    }
    let Some(queued) = found.queued else { return said };
    let ids: Vec<Uuid> = queued.examples.iter().map(|row| row.id).collect();
    said.json["queued"] = serde_json::json!({
        "count": queued.count, "is_exact": queued.is_exact, "included": queued.included, "examples": ids,
    });
    if queued.count > 0 {
        let effect = match queued.included {
            true => "They are included; --include-queued=false leaves them out.",
            false => "They are not included; --include-queued rejudges them, too.",
        };
        let count = conditions::number(Count { count: queued.count, is_exact: queued.is_exact });
        let list = conditions::submissions(&queued.examples);
        said.text += &format!("\n\nStill queued with the old tests: {count}\n{effect}\n\n{list}");
    }
    said
}

fn item_table(items: &[Item]) -> String {
    let row = |row: &Item| {
        vec![
            row.submission_id.to_string(),
            with_score(row.before.as_ref(), row.score_before),
            with_score(row.after.as_ref(), row.score_after),
            row.state.to_string(),
            row.external_id.clone().unwrap_or_default(),
            conditions::named(row.user_id.as_deref().unwrap_or_default(), row.user_name.as_deref()),
            conditions::named(row.problem_id.as_deref().unwrap_or_default(), row.problem_name.as_deref()),
            row.language.clone().unwrap_or_default(),
            if row.unstable {
                let run = |(index, verdict): (usize, _)| with_score(Some(verdict), row.run_scores.get(index).copied());
                row.runs.iter().enumerate().map(run).collect::<Vec<_>>().join(", ")
            } else {
                String::new()
            },
        ]
    };
    let head = ["submission", "before", "after", "is", "external id", "user", "problem", "language", "unstable runs"];
    table(&head, &items.iter().map(row).collect::<Vec<_>>())
}

fn show(row: BatchRow) -> CommandOutput {
    let mut text = batch_table(std::slice::from_ref(&row));
    for blocked in row.blocked.iter().flatten() {
        let cause = match &blocked.language {
            Some(language) => format!("no sandbox can judge {}", visible::line(language)),
            None => "the judger fails to get their test data".to_owned(),
        };
        text += &format!(
            "\n\nRejudges that wait because {cause}: {}\nThey count towards --open-max {}, and continue after the \
             repair; see `judge-relay status`.",
            blocked.count, row.open_max
        );
    }
    for problem in row.stale.iter().flatten() {
        text += &format!("\n\nIt can't be applied: {}.", visible::line(&problem.refusal()));
    }
    if row.repeat > 1 {
        text += &format!("\n\nUnstable verdicts in {} runs: {}", row.repeat, row.unstable.unwrap_or(0));
    }
    if let Some(replaces) = &row.replaces {
        let parts = replaces.parts.iter().map(|part| match part.limit {
            Some(limit) => format!("\n  {} = {limit}", part.name),
            None => format!("\n  {}", part.name),
        });
        let versions = replaces.versions.iter().map(|step| {
            let line = |change: &Change| format!("\n    {}", visible::line(&change.to_string()));
            let changes: String = step.changes.iter().flatten().map(line).collect();
            format!(
                "\n  problem {}: version {} by {}{changes}",
                step.problem_id, step.before.version, step.after.version
            )
        });
        let lines: String = parts.chain(versions).collect();
        if !lines.is_empty() {
            text += &format!("\n\nIt replaces:{lines}");
        }
    }
    if !row.changes.is_empty() {
        let changes = row.changes.iter().map(|change| {
            vec![change.before.clone().unwrap_or_default(), change.after.clone(), change.count.to_string()]
        });
        text += &format!("\n\n{}", table(&["before", "after", "submissions"], &changes.collect::<Vec<_>>()));
    }
    if let Some(scores) = row.score_changes.filter(|scores| scores.lower + scores.higher > 0) {
        text += &format!("\n\nLose points: {}. Gain points: {}.", scores.lower, scores.higher);
    }
    if !row.failures.is_empty() {
        let failures = row.failures.iter().map(|failed| vec![failed.submission_id.to_string(), failed.message.clone()]);
        text += &format!("\n\n{}", table(&["failed", "why"], &failures.collect::<Vec<_>>()));
    }
    let lines = |ids: &[Uuid]| ids.iter().map(|id| format!("\n  {id}")).collect::<String>();
    if row.items.overtaken > 0 {
        let (count, first) = (row.items.overtaken, lines(&row.overtaken));
        text += &format!("\n\nSkipped, because they were rejudged or cancelled meanwhile: {count}{first}");
    }
    if let Some(arrived) = row.arrived.as_ref().filter(|arrived| arrived.count > 0) {
        text += &format!(
            "\n\nArrived meanwhile, and keep the old tests: {}{}\nTo cover them, start a batch with the same patch and \
             conditions, and --from {}",
            conditions::number(Count { count: arrived.count, is_exact: arrived.is_exact }),
            lines(&arrived.examples),
            operation::time(row.created_at)
        );
    }
    if let Some(missed) = row.missed.as_ref().filter(|missed| missed.count > 0) {
        text += &format!(
            "\n\nCame too late for this batch, and still use an older version of the problem: {}{}\nTo cover them, \
             start a batch with the same conditions and --outdated",
            conditions::number(Count { count: missed.count, is_exact: missed.is_exact }),
            lines(&missed.examples)
        );
    }
    CommandOutput::of(&row, text, true)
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
