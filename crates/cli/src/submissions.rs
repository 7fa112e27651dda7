//! `submissions`: lists, counts, finds, creates and shows submissions.

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use judge_relay_judging::problem::scoring::rounded;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::common::shell;
use judge_relay_operations::reports::submissions::SubmissionSummary;
use judge_relay_operations::reports::submissions::current_status::{CurrentStatus, current_status};
use judge_relay_operations::reports::submissions::history::{Happened, TimelineEvent, timeline};
use judge_relay_operations::reports::submissions::judgings::{self, Judging};
use judge_relay_operations::reports::submissions::selection::{filter, resolve, resolve_all};
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::request::Warning;
use judge_relay_protocol::states::DeliveryState;
use judge_relay_store::Pool;
use judge_relay_store::delivery::submissions::tenant_problem;
use judge_relay_store::events::webhooks::deliveries::{self, SubmissionWebhook};
use judge_relay_store::operator::rejudge;
use judge_relay_store::reports::journey;
use judge_relay_store::reports::search::{Search, Terms};
use judge_relay_store::reports::selection::{self, Selection};
use serde::Serialize;
use serde_json::json;
use uuid::Uuid;

use super::conditions::{self, Conditions, number};
use super::confirmation::Confirmation;
use super::operation::{self, CommandOutput, Operation, table, time};
use super::{details, scores, webhooks};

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
    /// List submissions, newest first.
    ///
    /// In a narrow terminal, the table leaves out some columns. If it still doesn't fit, it shows only the last 12
    /// digits of each ID. You can pass these short IDs to `show`.
    List {
        #[command(flatten)]
        conditions: Box<Conditions>,
        /// The maximum number of rows to show.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
        /// Continue after this submission. To get the next page, pass the last ID on the previous one.
        #[arg(long, value_name = "ID", value_parser = parse_id)]
        after: Option<String>,
    },
    /// Count submissions.
    ///
    /// Counts above 10,000 are estimates and are marked as such.
    Count(Box<Conditions>),
    /// Find submissions by an ID or part of one.
    ///
    /// You can search by a complete external ID, the last 12 digits of a submission ID, or the first six or more digits
    /// of a submission, attempt or event ID. The first digits encode a time, so they match many submissions.
    Find {
        /// The ID, or the part of it that you know.
        text: String,
        /// Continue a search that stopped at its limit.
        #[arg(long, value_name = "ID")]
        after: Option<Uuid>,
    },
    /// Submit a program, a folder of programs or an API request body.
    ///
    /// You can submit one program or a folder of users' programs for an uploaded problem. You can also submit the same
    /// body that you would send to POST /v1/submissions. The running replicas then pick up the work.
    Submit(Box<super::submit::Arguments>),
    /// Import submissions that another system has already judged.
    ///
    /// Imported submissions count just like live ones, but they don't produce events.
    #[command(after_help = super::import::help())]
    Import(Box<super::import::Arguments>),
    /// List the imports that added submissions, newest first.
    Imports,
    /// Remove the submissions that an import added.
    ///
    /// You can't undo an import if any of its submissions have changed or expired.
    UndoImport {
        /// The ID of the import run, as printed by the import itself and by `submissions imports`.
        run: Uuid,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Show a submission's verdict, status and history.
    ///
    /// The output also includes the submission's webhooks, each time it was judged, and its cases, with the reason for
    /// each failure.
    Show(Show),
}

#[derive(Args)]
struct Show {
    /// The submission's ID or external ID.
    #[arg(value_parser = parse_id)]
    id: String,
    /// Include leases and stream entries in the history. The JSON output always includes them.
    #[arg(long)]
    delivery: bool,
    /// Include the stored request, which contains the program's source code.
    #[arg(long)]
    request: bool,
    /// Include the judge's report for the current verdict.
    #[arg(long)]
    report: bool,
}

/// Runs the subcommand.
pub(super) fn submissions(arguments: &Arguments) -> ExitCode {
    if let Verb::Submit(submit) = &arguments.verb
        && let Err(error) = submit.check()
    {
        error.exit();
    }
    arguments.operation.operate(async |session @ Session { pool, tenant, .. }| match &arguments.verb {
        Verb::List { conditions, limit, after } => {
            let mut conditions = conditions.selection();
            // A list finds these two faster through the search index.
            let (text, language) = (conditions.search.take(), conditions.language.take());
            let terms = Terms { text: text.filter(|text| !text.is_empty()), language };
            let after = resolve_all(session, after.as_slice()).await?.pop();
            list(pool, tenant, &filter(session, conditions).await?, &terms, *limit, after).await
        }
        Verb::Count(conditions) => {
            let count = selection::count(pool, tenant, &filter(session, conditions.selection()).await?).await?;
            Ok(CommandOutput::of(&count, number(count), true))
        }
        Verb::Find { text, after } => find(pool, tenant, text, *after).await,
        Verb::Submit(submit) => match tenant_problem(tenant) {
            Some(rule) => Ok(operation::refused(format!("--tenant {rule}"))),
            None if submit.has_hand_ins() => super::submit_folder::submit(session, submit).await,
            None => super::submit::submit(session, submit).await,
        },
        Verb::Import(import) => Ok(super::import::import(pool, tenant, import).await?),
        Verb::Imports => Ok(super::import::runs(pool, tenant).await?),
        Verb::UndoImport { run, confirmation } => super::import::undo(session, *run, *confirmation).await,
        Verb::Show(options) => show(session, options).await,
    })
}

async fn find(pool: &Pool, tenant: &str, text: &str, after: Option<Uuid>) -> Outcome<CommandOutput> {
    let found = selection::look_up(pool, tenant, text, after).await?;
    if let Some(next) = found.next {
        err!("The search stopped at its limit. Continue it with --after {next}");
    }
    list(pool, tenant, &Selection { ids: Some(found.ids), ..Selection::default() }, &Terms::default(), FOUND_MAX, None)
        .await
}

/// Maximum number of search results.
const FOUND_MAX: i64 = 200;

/// Keeps reading when a page is short although more rows may match.
async fn list(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    terms: &Terms,
    limit: i64,
    before: Option<Uuid>,
) -> Outcome<CommandOutput> {
    let search = Search::start(pool, tenant, terms, Duration::MAX).await?;
    if search.is_indexing {
        err!("The running replicas are still building the search index, so matches may be missing.");
    }
    let rows = search.page(selection, before, limit, Duration::MAX).await?.rows;
    let text = conditions::submissions(&rows);
    let rows: Vec<SubmissionSummary> = rows.into_iter().map(SubmissionSummary::from).collect();
    Ok(CommandOutput::of(&rows, text, true))
}

/// A submission as the API shows it, and its webhooks.
#[derive(Serialize)]
struct Story {
    #[serde(flatten)]
    summary: SubmissionSummary,
    attempts_used: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem_version: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    newer_problem_version: Option<i32>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<Warning>,
    #[serde(rename = "where")]
    place: CurrentStatus,
    timeline: Vec<TimelineEvent>,
    judgings: Vec<Judging>,
    webhooks: Vec<SubmissionWebhook>,
}

async fn show(session: Session<'_>, options: &Show) -> Outcome<CommandOutput> {
    let Session { pool, tenant, .. } = session;
    let id = resolve(session, &options.id).await?.0;
    let journey = journey::journey(pool, tenant, id).await?.ok_or(OperationError::NotFound("submission"))?;
    let mut story = Story {
        summary: journey.submission.clone().into(),
        attempts_used: journey.submission.attempts_used,
        problem_version: journey.problem.as_ref().map(|version| version.number),
        newer_problem_version: journey.problem.as_ref().and_then(|version| version.newer_number),
        warnings: journey.warnings.clone(),
        place: current_status(&journey),
        timeline: timeline(&journey),
        judgings: judgings::list(session, id).await?,
        webhooks: deliveries::of_submission(pool, tenant, id).await?,
    };
    story.place.add_webhooks(&story.webhooks);
    let mut said = CommandOutput::of(&story, story.text(tenant), true);
    details::add(session, &journey, &mut said).await?;
    said.text += &format!("\n\n{}", history(&story.timeline, options.delivery));
    said.json["imported_at"] = json!(journey.imported_at);
    said.json["can_be_rejudged"] = json!(journey.has_request);
    if options.request
        && let Some((_, Some(text))) = rejudge::request(pool, tenant, SubmissionId(id)).await?
    {
        said.text.push_str(&format!("\n\nrequest:\n{text}"));
        said.json["request"] = serde_json::from_str(&text).unwrap_or_default();
    }
    if options.report {
        let stored_report = journey::report_text(pool, tenant, id).await?.unwrap_or_default();
        let stored_report: serde_json::Value = serde_json::from_str(&stored_report).unwrap_or_default();
        said.text.push_str(&format!("\n\nreport:\n{stored_report}"));
        said.json["report"] = stored_report;
    }
    Ok(said)
}

impl Story {
    fn text(&self, tenant: &str) -> String {
        let Story { summary, place, .. } = self;
        let mut verdict = summary.verdict.as_ref().map_or("none", |verdict| verdict.as_str()).to_owned();
        if let Some(groups) = &summary.groups {
            verdict += &format!(", score {}", scores::by_group(groups));
        } else if let Some((score, max_score)) = summary.score.zip(summary.max_score) {
            verdict += &format!(", score {} of {}", rounded(score), rounded(max_score));
        }
        if summary.disqualified {
            verdict += ", excluded: the user is disqualified";
        } else if summary.excluded_at.is_some() {
            verdict += &format!(", excluded: {}", summary.exclusion_reason.as_deref().unwrap_or("no reason given"));
        }
        let next_at = place.next_at.map(|at| format!(" (at the latest {})", time(at))).unwrap_or_default();
        let user = conditions::named(&summary.user_id, summary.user_name.as_deref());
        let problem = conditions::named(&summary.problem_id, summary.problem_name.as_deref());
        let version = self.problem_version.map(|number| format!(" in version {number}")).unwrap_or_default();
        let external_id = summary.external_id.as_ref().map(|id| format!("external id {id}"));
        let language = summary.language.as_ref().map(|name| format!(", language {name}")).unwrap_or_default();
        let facts = [
            ("submission", conditions::named(&summary.id.to_string(), external_id.as_deref())),
            ("of", format!("user {user}, problem {problem}{version}, lane {}{language}", summary.lane)),
            ("state", format!("{}, generation {}, verdict {verdict}", summary.state, summary.generation)),
            ("where", place.holder.to_string()),
            ("next", format!("{}{next_at}", place.next)),
        ];
        let warnings = self.warnings.iter().map(|warning| ("warning", format!("{} {}", warning.path, warning.message)));
        let changed = self.newer_problem_version.filter(|_| summary.verdict.is_some()).map(|number| {
            ("warning", format!("The problem has changed since this verdict. Its current version is {number}."))
        });
        let warnings = changed.into_iter().chain(warnings);
        let sent = self.webhooks.iter().map(|webhook| ("webhook", webhooks::of_submission(webhook)));
        let facts: Vec<Vec<String>> =
            facts.into_iter().chain(sent).chain(warnings).map(|(name, value)| vec![name.to_owned(), value]).collect();
        let mut tables = vec![table(&["", ""], &facts).trim_start().to_owned()];
        for webhook in self.webhooks.iter().filter(|webhook| webhook.state != DeliveryState::Delivered) {
            let id = summary.id;
            let command = shell::command(&format!("webhooks deliveries {} --aggregate {id}", webhook.endpoint), tenant);
            tables.push(format!("See the requests and their answers:\n{command}"));
        }
        if self.judgings.iter().any(|judging| judging.generation > 1) {
            let heads = ["generation", "verdict", "passed", "judged with", "by", "reason", "batch"];
            tables.push(table(&heads, &self.judgings.iter().map(judging_row).collect::<Vec<_>>()));
        }
        tables.join("\n\n")
    }
}

fn history(timeline: &[TimelineEvent], with_delivery: bool) -> String {
    const DELIVERY: [Happened; 3] = [Happened::Claimed, Happened::Published, Happened::EventPublished];
    let line = |event: &TimelineEvent| {
        let word = serde_json::to_value(event.event).unwrap_or_default();
        vec![time(event.at), word.as_str().unwrap_or_default().to_owned(), event.detail.to_string()]
    };
    let events = timeline.iter().filter(|event| with_delivery || !DELIVERY.contains(&event.event));
    table(&["at", "what happened", ""], &events.map(line).collect::<Vec<_>>())
}

fn judging_row(judging: &Judging) -> Vec<String> {
    let passed = judging.cases.iter().filter(|result| *result == "accepted").count();
    let patch = judging.is_patched.then(|| format!("patch {}", judging.patch_parts.join(", ")));
    let verdict = judging.verdict.as_ref().map(|verdict| scores::with_score(Some(verdict), judging.score.map(rounded)));
    let cells = [
        Some(judging.generation.to_string()),
        verdict.or_else(|| judging.state.as_ref().map(ToString::to_string)),
        (!judging.cases.is_empty()).then(|| format!("{passed}/{}", judging.cases.len())),
        judging.problem_version.map(|number| format!("version {number}")).or(patch),
        judging.ordered_by.clone(),
        judging.reason.clone(),
        judging.batch_id.map(|id| id.to_string()),
    ];
    cells.map(Option::unwrap_or_default).into()
}
