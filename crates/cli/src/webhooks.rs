//! `webhooks`: a tenant's endpoints and their deliveries.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand};
use judge_relay_base::environment::from_process;
use judge_relay_base::visible;
use judge_relay_config as config;
use judge_relay_operations::common::fields::{parse_id, parse_search};
use judge_relay_operations::common::shell;
use judge_relay_operations::events::webhooks::{self, NewWebhook, WebhookRepeat, WebhookRotation};
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::webhook::parse_name;
use judge_relay_protocol::webhook::secrets::{OVERLAP_SECONDS, OVERLAP_SECONDS_MAX};
use judge_relay_store::events::webhooks::WebhookAttempt;
use judge_relay_store::events::webhooks::deliveries::{
    COUNT_MAX, DeliveryChange, DeliveryFilter, RepeatedDeliveries, STATES, SubmissionWebhook, WebhookDelivery,
};
use judge_relay_store::events::webhooks::endpoints::{self, WebhookEndpoint, WebhookSettings};
use uuid::Uuid;

use super::confirmation::{Confirmation, ask_in_terminal, end_advice};
use super::lanes::{Cap, cap};
use super::operation::{self, CommandOutput, Operation, table, time};
use super::values;

/// How long `test` waits for a replica to send the event.
const TEST_WAIT: Duration = Duration::from_secs(30);

const DISCARD_CONFIRM_HELP: &str = "Discard without asking. This can't be undone. Without this option, the command \
    shows a preview and asks. With --json or outside a terminal, it fails instead of asking";

/// What to do.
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
    /// List the endpoints with their state and lag.
    List,
    /// Show an endpoint.
    Show(Name),
    /// Create an endpoint and print its secret.
    ///
    /// The endpoint receives the events that happen after you create it.
    #[command(visible_alias = "make", mut_arg("url", |url| url.required(true)))]
    Create(Settings),
    /// Change an endpoint's settings.
    Set(Settings),
    /// Delete an endpoint and its deliveries.
    Delete {
        #[command(flatten)]
        endpoint: Name,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Resume sending, starting with the oldest pending delivery.
    ///
    /// Pending and parked deliveries don't wait for their next scheduled retry.
    Enable(Name),
    /// Stop sending to an endpoint.
    ///
    /// Its events wait until you enable it again, but they expire when they're older than
    /// JUDGE_RELAY_KEEP_EVENTS_DAYS.
    Disable(Name),
    /// Add a new secret and print it.
    ///
    /// Until the older secrets expire, every request carries one signature per secret.
    Rotate {
        #[command(flatten)]
        endpoint: Name,
        /// How long to keep signing with the older secrets. Use 0 to expire them immediately.
        #[arg(long, default_value_t = OVERLAP_SECONDS, value_parser = clap::value_parser!(u32).range(..=i64::from(OVERLAP_SECONDS_MAX)))]
        overlap_seconds: u32,
    },
    /// Send a WebhookTest event from a running replica and print the result.
    Test(Name),
    /// List deliveries, newest first.
    ///
    /// With --json, each delivery includes its last ten requests. To see the payload too, use --event or --position.
    Deliveries {
        #[command(flatten)]
        selection: Selection,
        /// Only deliveries before this position. Use this option to get the next page.
        #[arg(long, value_name = "POSITION")]
        before: Option<i64>,
        /// The maximum number of deliveries to show.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
    },
    /// Resend deliveries with their original event IDs.
    ///
    /// You must specify at least one condition.
    Repeat {
        #[command(flatten)]
        selection: Selection,
        /// Count the matching deliveries, up to 100,000, without resending them.
        #[arg(long)]
        dry_run: bool,
    },
    /// Stop sending pending or parked deliveries.
    ///
    /// You must specify at least one condition. A discarded delivery is deleted as soon as its event is older than
    /// JUDGE_RELAY_KEEP_EVENTS_DAYS.
    ///
    /// In a terminal, the command asks after the preview and only discards what it counted. With more than 5,000
    /// deliveries, it also discards older ones that start to match in the meantime. If the count reaches its limit of
    /// 100,000, the command discards those and exits with 1, so rerun it for the rest.
    #[command(mut_arg("confirm", |confirm| confirm.help(DISCARD_CONFIRM_HELP)))]
    Discard {
        #[command(flatten)]
        selection: Selection,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
struct Name {
    /// The endpoint's name.
    #[arg(value_parser = parse_name)]
    name: String,
}

#[derive(Args)]
struct Settings {
    #[command(flatten)]
    endpoint: Name,
    /// The URL to send events to. Set JUDGE_RELAY_WEBHOOK_ALLOW and JUDGE_RELAY_WEBHOOK_DENY to the same values for
    /// this command as for the service. For Basic authentication, put USER:PASSWORD@ before the host, or ***@ to keep
    /// the stored credentials.
    // No value parser: clap would print a refused URL, which may hold a password.
    #[arg(long)]
    url: Option<String>,
    /// The event types to send, separated by commas. A new endpoint defaults to '*', which means every type except
    /// SubmissionJudging.
    #[arg(long, value_delimiter = ',', value_name = "TYPES")]
    event_types: Option<Vec<String>>,
    /// Include the cases and the compiler's message with each verdict.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    details: Option<bool>,
    /// The maximum number of concurrent requests to this endpoint, up to 100. With `none`, only
    /// JUDGE_RELAY_WEBHOOK_CONCURRENCY applies.
    #[arg(long, value_name = "NUMBER|none", value_parser = cap)]
    concurrency_max: Option<Cap>,
}

#[derive(Args)]
struct Selection {
    #[command(flatten)]
    endpoint: Name,
    /// Only the deliveries at these positions, separated by commas.
    #[arg(long, value_delimiter = ',')]
    position: Vec<i64>,
    /// Only deliveries for submissions that have all of these words in their external ID, user, problem or contest.
    #[arg(long, value_name = "WORDS", value_parser = parse_search)]
    search: Option<String>,
    /// Only deliveries of this event.
    #[arg(long, value_name = "ID")]
    event: Option<Uuid>,
    /// Only deliveries for this submission or other aggregate.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    aggregate: Option<String>,
    /// Only deliveries in this state.
    #[arg(long, value_parser = STATES)]
    state: Option<String>,
    /// Only deliveries of events logged at or after this time, such as 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    from: Option<DateTime<Utc>>,
    /// Only deliveries of events logged before this time.
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    to: Option<DateTime<Utc>>,
}

impl Settings {
    fn settings(&self) -> WebhookSettings {
        let event_types =
            self.event_types.as_ref().map(|names| names.iter().map(|name| name.trim().to_owned()).collect());
        let concurrency_max = self.concurrency_max.map(|Cap(max)| max);
        WebhookSettings { url: self.url.clone(), event_types, details: self.details, concurrency_max, expected: None }
    }
}

impl Selection {
    fn filter(&self) -> DeliveryFilter {
        let (search, aggregate_id, state) = (self.search.clone(), self.aggregate.clone(), self.state.clone());
        let Selection { event: event_id, from, to, .. } = *self;
        let (position, positions) = match self.position[..] {
            [] => (None, None),
            [one] => (Some(one), None),
            _ => (None, Some(self.position.clone())),
        };
        DeliveryFilter { position, positions, event_id, search, aggregate_id, state, from, to }
    }

    /// A selection that names one event or delivery has to find it.
    fn is_met_by(&self, total: &RepeatedDeliveries) -> bool {
        total.count > 0 || (self.event.is_none() && self.position.is_empty())
    }
}

/// Runs the subcommand.
pub(super) fn webhooks(Arguments { operation, verb }: &Arguments) -> ExitCode {
    let command = shell::command("webhooks list", &operation.tenant);
    let missing = format!("the tenant has no such endpoint; `{command}` shows the names");
    operation
        .operate(async |session| run(session, verb, operation.json).await.map_err(|error| error.if_missing(missing)))
}

async fn run(session: Session<'_>, verb: &Verb, is_json: bool) -> Outcome<CommandOutput> {
    let policy = || config::webhook_addresses(&from_process).map_err(OperationError::NotNow);
    Ok(match verb {
        Verb::List => list(&endpoints::list(session.pool, Some(session.tenant)).await?),
        Verb::Show(Name { name }) => show(&webhooks::find(session, name).await?),
        Verb::Create(given) => {
            let WebhookSettings { url, event_types, details, concurrency_max, .. } = given.settings();
            let (name, url) = (given.endpoint.name.clone(), url.unwrap_or_default());
            let new = NewWebhook { name, url, event_types, details, concurrency_max: concurrency_max.flatten() };
            show(&webhooks::create(session, &policy()?, new.into()).await?)
        }
        Verb::Set(given) => {
            show(&webhooks::update(session, &policy()?, &given.endpoint.name, given.settings().into()).await?)
        }
        Verb::Delete { endpoint: Name { name }, confirmation } if confirmation.is_given() => {
            CommandOutput::of(&webhooks::delete(session, name).await?, format!("Deleted {name}."), true)
        }
        Verb::Delete { endpoint: Name { name }, confirmation } => {
            let endpoint = webhooks::find(session, name).await?;
            confirmation.ask(CommandOutput::of(&endpoint, deletion_preview(&endpoint), true))
        }
        Verb::Enable(Name { name }) => show(&webhooks::enable(session, name).await?),
        Verb::Disable(Name { name }) => show(&webhooks::disable(session, name).await?),
        Verb::Rotate { endpoint, overlap_seconds } => {
            let rotation = WebhookRotation { overlap_seconds: Some((*overlap_seconds).into()) };
            show(&webhooks::rotate(session, &endpoint.name, rotation.into()).await?)
        }
        Verb::Test(Name { name }) => test(session, name).await?,
        Verb::Deliveries { selection, before, limit } => {
            let events = config::events_config(&from_process).map_err(OperationError::NotNow)?;
            let (name, filter) = (&selection.endpoint.name, selection.filter());
            list_deliveries(&webhooks::deliveries(session, name, &filter, *before, *limit, events.details_bytes).await?)
        }
        Verb::Repeat { selection, dry_run } => repeat(session, selection, *dry_run).await?,
        Verb::Discard { selection, confirmation } => discard(session, selection, *confirmation, is_json).await?,
    })
}

async fn test(session: Session<'_>, name: &str) -> Outcome<CommandOutput> {
    webhooks::send_test(session, name).await?;
    let began = Instant::now();
    let poll = async || {
        let endpoint = webhooks::find(session, name).await?;
        match &endpoint.test_result {
            Some(result) => Ok(Some(CommandOutput::of(&endpoint, describe(result), result.error.is_none()))),
            None if began.elapsed() < TEST_WAIT => Ok(None),
            None => Err(OperationError::NotNow(format!(
                "no result after {TEST_WAIT:?}; check that a replica runs, then see `{}`",
                shell::command_on("webhooks show", name, session.tenant)
            ))),
        }
    };
    super::waiting::until(poll).await
}

fn deletion_preview(WebhookEndpoint { name, url, pending, parked, .. }: &WebhookEndpoint) -> String {
    format!(
        "To be deleted: the endpoint {name} at {}, with its secrets and deliveries.\n\
         Events that it would never receive: {pending} pending, {parked} parked.",
        visible::line(url)
    )
}

async fn repeat(session: Session<'_>, selection: &Selection, dry_run: bool) -> Outcome<CommandOutput> {
    let name = &selection.endpoint.name;
    let total = change_all(session, name, DeliveryChange::Repeat, &selection.filter(), dry_run).await?;
    let text = format!("Deliveries that {} be sent again: {}", if dry_run { "would" } else { "will" }, total.count);
    Ok(CommandOutput::of(&total, text + &caveats(&total) + &narrowing_advice(&total), selection.is_met_by(&total)))
}

async fn discard(
    session: Session<'_>,
    selection: &Selection,
    confirmation: Confirmation,
    is_json: bool,
) -> Outcome<CommandOutput> {
    let name = &selection.endpoint.name;
    let mut filter = selection.filter();
    let mut is_partial = false;
    if !confirmation.is_given() {
        let preview = change_all(session, name, DeliveryChange::Discard, &filter, true).await?;
        let text = format!("Deliveries to be discarded: {}{}", preview.count, caveats(&preview));
        let shown = preview.selection.as_ref().filter(|_| !is_json && !confirmation.is_dry_run());
        match shown.and_then(|shown| Some((shown, ask_in_terminal(&format!("{text}\n"))?))) {
            Some((shown, true)) => (filter, is_partial) = (shown.clone(), is_cut_off(&preview)),
            Some((_, false)) => return Ok(CommandOutput::of(&preview, "Nothing was changed.".to_owned(), false)),
            None => return Ok(confirmation.ask(CommandOutput::of(&preview, text + &narrowing_advice(&preview), true))),
        }
    }
    let total = change_all(session, name, DeliveryChange::Discard, &filter, false).await?;
    let advice = if is_partial { "\nMore may match. To discard them too, rerun the command." } else { "" };
    let text = format!("Discarded deliveries: {}{advice}", total.count);
    Ok(CommandOutput::of(&total, text, !is_partial && selection.is_met_by(&total)))
}

const fn is_cut_off(preview: &RepeatedDeliveries) -> bool {
    preview.count as i64 == COUNT_MAX
}

/// Additional lines for a preview that is too large to list its deliveries.
fn caveats(preview: &RepeatedDeliveries) -> String {
    let mut lines = String::new();
    if is_cut_off(preview) {
        lines.push_str("\nThe count stops here, so more may match.");
    }
    if preview.selection.as_ref().is_some_and(|narrowed| narrowed.positions.is_none()) {
        lines.push_str(
            "\nThere are too many to list, so the preview only sets an end time. Older deliveries that start to match \
             in the meantime are included too.",
        );
    }
    lines
}

/// An additional line for a preview, with the option that limits the command to what was counted.
fn narrowing_advice(preview: &RepeatedDeliveries) -> String {
    match &preview.selection {
        Some(DeliveryFilter { positions: Some(positions), .. }) => {
            let list = Vec::from_iter(positions.iter().map(i64::to_string)).join(",");
            format!("\nTo leave out any others, use --position {list}")
        }
        narrowed => narrowed.as_ref().and_then(|narrowed| narrowed.to).map(end_advice).unwrap_or_default(),
    }
}

async fn change_all(
    session: Session<'_>,
    name: &str,
    change: DeliveryChange,
    filter: &DeliveryFilter,
    dry_run: bool,
) -> Outcome<RepeatedDeliveries> {
    let mut total = RepeatedDeliveries { count: 0, next: Some(0), selection: None };
    while total.next.is_some() {
        let command = WebhookRepeat { selection: filter.clone(), dry_run: Some(dry_run), after: total.next };
        let batch = webhooks::change_deliveries(session, name, change, command.into()).await?;
        total = RepeatedDeliveries { count: total.count + batch.count, ..batch };
    }
    Ok(total)
}

fn describe(attempt: &WebhookAttempt) -> String {
    let answer =
        attempt.answer.as_deref().map(|answer| format!(": {}", visible::line(answer.trim()))).unwrap_or_default();
    let location = attempt.location.as_deref().map(|location| format!("; Location: {}", visible::line(location)));
    let location = location.unwrap_or_default();
    format!("{} ({} ms, {}){location}{answer}", attempt.summary(), attempt.duration_ms, time(attempt.at))
}

/// What became of a submission's events at one endpoint.
pub(super) fn of_submission(webhook: &SubmissionWebhook) -> String {
    let SubmissionWebhook { endpoint, event_type, state, .. } = webhook;
    let disabled = if webhook.endpoint_is_disabled { " (disabled)" } else { "" };
    let last = webhook.last_request.as_ref().map(|last| format!("; at {}: {}", time(last.at), last.summary()));
    let due = webhook.due_at.map(|at| format!("; due at {}", time(at)));
    format!("{endpoint}{disabled}: {event_type} is {state}{}{}", last.unwrap_or_default(), due.unwrap_or_default())
}

fn list(endpoints: &[WebhookEndpoint]) -> CommandOutput {
    let row = |one: &WebhookEndpoint| {
        let lag = format!("{:.0} s", one.lag_seconds);
        let pause = one.paused_until.map(|until| format!(" (Retry-After until {})", time(until)));
        vec![
            one.name.clone(),
            one.state.to_string() + &pause.unwrap_or_default(),
            one.pending.to_string(),
            lag,
            one.parked.to_string(),
            one.url.clone(),
        ]
    };
    let rows: Vec<_> = endpoints.iter().map(row).collect();
    CommandOutput::of(&endpoints, table(&["name", "state", "pending", "lag", "parked", "url"], &rows), true)
}

fn show(endpoint: &WebhookEndpoint) -> CommandOutput {
    let WebhookEndpoint { pending, parked, expired, lag_seconds, .. } = endpoint;
    let facts = [
        ("Name", Some(endpoint.name.clone())),
        ("URL", Some(endpoint.url.clone())),
        ("Event types", Some(endpoint.event_types.join(", "))),
        ("Details", Some(if endpoint.details { "yes" } else { "no" }.to_owned())),
        ("Most requests at once", endpoint.concurrency_max.map(|max| max.to_string())),
        ("Current limit", endpoint.concurrency.map(|limit| format!("{limit} at once"))),
        ("State", Some(endpoint.state.to_string())),
        ("Reason", endpoint.disabled_reason.clone()),
        ("Failing since", endpoint.failing_since.map(time)),
        ("Paused by Retry-After until", endpoint.paused_until.map(time)),
        ("Deliveries", Some(format!("{pending} pending (lag {lag_seconds:.0} s), {parked} parked, {expired} expired"))),
        ("Last request", endpoint.last_attempt.as_ref().map(describe)),
        ("Last test", endpoint.test_result.as_ref().map(describe)),
        ("Older secrets sign until", endpoint.old_secrets_expire_at.iter().copied().max().map(time)),
        ("Secret (not shown again)", endpoint.secret.clone()),
    ];
    let facts = facts.into_iter().chain(endpoint.warnings.iter().map(|warning| ("Warning", Some(warning.clone()))));
    let lines = facts.filter_map(|(name, value)| Some(format!("{name}: {}", visible::line(&value?))));
    CommandOutput::of(endpoint, lines.collect::<Vec<_>>().join("\n"), true)
}

fn list_deliveries(deliveries: &[WebhookDelivery]) -> CommandOutput {
    let row = |one: &WebhookDelivery| {
        let last = one.history.first().map(describe).unwrap_or_default();
        vec![
            one.position.to_string(),
            one.event_id.to_string(),
            one.event_type.clone(),
            one.state.to_string(),
            one.requests.to_string(),
            last,
        ]
    };
    let rows: Vec<_> = deliveries.iter().map(row).collect();
    let mut text = table(&["position", "event", "type", "state", "requests", "last request"], &rows);
    if let Some(payload) = deliveries.first().and_then(|one| one.payload.as_ref()) {
        text = format!("{text}\nPayload: {}", visible::line(payload.0.get()));
    }
    CommandOutput::of(&deliveries, text, true)
}
