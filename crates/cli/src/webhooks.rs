//! `webhooks`: a tenant's endpoints and their deliveries.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand};
use judge_relay_base::visible;
use judge_relay_config as config;
use judge_relay_protocol::webhook::secrets::{OVERLAP_SECONDS, OVERLAP_SECONDS_MAX};
use judge_relay_protocol::webhook::{check_event_types, parse_name};
use judge_relay_store::operator::Answered;
use judge_relay_store::webhooks::WebhookAttempt;
use judge_relay_store::webhooks::deliveries::{self, DeliveryFilter, RepeatedDeliveries, STATES, WebhookDelivery};
use judge_relay_store::webhooks::endpoints::{self, Change, Target, WebhookEndpoint, WebhookSettings};
use judge_relay_store::{Pool, StoreResult};
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, actor, refused, table, time};

/// How long `test` waits for a replica to send the event.
const TEST_WAIT: Duration = Duration::from_secs(30);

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
    /// Show one endpoint.
    Show(Name),
    /// Create an endpoint and print its secret. It gets the events from now on.
    #[command(mut_arg("url", |url| url.required(true)))]
    Create(Settings),
    /// Change an endpoint.
    Set(Settings),
    /// Delete an endpoint with its deliveries.
    Delete(Name),
    /// Continue with the oldest pending delivery, without waiting for the next retry.
    Enable(Name),
    /// Stop sending. Events wait until retention deletes them.
    Disable(Name),
    /// Add a secret and print it. Until the older ones expire, each request has a signature for each secret.
    Rotate {
        #[command(flatten)]
        endpoint: Name,
        /// How long the older secrets keep signing; 0 ends them now.
        #[arg(long, default_value_t = OVERLAP_SECONDS, value_parser = clap::value_parser!(u32).range(..=i64::from(OVERLAP_SECONDS_MAX)))]
        overlap_seconds: u32,
    },
    /// Have a running replica send a WebhookTest event, and print the result.
    Test(Name),
    /// List deliveries, the newest first. With --json, each has its last ten requests.
    Deliveries {
        #[command(flatten)]
        selection: Selection,
        /// Only before this position, for the next page.
        #[arg(long, value_name = "POSITION")]
        before: Option<i64>,
        /// How many.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i64).range(1..=10_000))]
        limit: i64,
    },
    /// Send deliveries again with the same event ids. Needs at least one condition.
    Repeat {
        #[command(flatten)]
        selection: Selection,
        /// Only count them, up to 100,000.
        #[arg(long)]
        dry_run: bool,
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
    /// Where events are sent. Set JUDGE_RELAY_WEBHOOK_ALLOW and JUDGE_RELAY_WEBHOOK_DENY here as for the service.
    #[arg(long)]
    url: Option<String>,
    /// The types that it gets, comma-separated. A new endpoint has '*': every type but SubmissionJudging.
    #[arg(long, value_delimiter = ',', value_name = "TYPES")]
    event_types: Option<Vec<String>>,
    /// Include cases and compiler message in verdicts.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    details: Option<bool>,
}

#[derive(Args)]
struct Selection {
    #[command(flatten)]
    endpoint: Name,
    /// Of this event.
    #[arg(long, value_name = "ID")]
    event: Option<Uuid>,
    /// Of this submission or other aggregate.
    #[arg(long, value_name = "ID")]
    aggregate: Option<String>,
    /// In this state.
    #[arg(long, value_parser = STATES)]
    state: Option<String>,
    /// Of events logged at this time or later: 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME")]
    from: Option<DateTime<Utc>>,
    /// Of events logged before this time.
    #[arg(long, value_name = "TIME")]
    to: Option<DateTime<Utc>>,
}

impl Settings {
    /// Not a value parser: clap would print a refused URL, which may hold a password.
    fn checked(&self) -> Result<WebhookSettings, String> {
        let policy = config::webhook_addresses(&judge_relay_base::environment::from_process)?;
        let url =
            self.url.as_deref().map(|url| policy.parse_url(url)).transpose().map_err(|rule| format!("--url {rule}"))?;
        let event_types: Option<Vec<_>> =
            self.event_types.as_ref().map(|names| names.iter().map(|name| name.trim().to_owned()).collect());
        event_types.as_deref().map(check_event_types).transpose().map_err(|rule| format!("--event-types {rule}"))?;
        Ok(WebhookSettings { url, event_types, details: self.details })
    }
}

impl Selection {
    fn filter(&self) -> DeliveryFilter {
        let (aggregate_id, state) = (self.aggregate.clone(), self.state.clone());
        DeliveryFilter { event_id: self.event, aggregate_id, state, from: self.from, to: self.to }
    }
}

/// Runs the subcommand.
pub(super) fn webhooks(arguments: &Arguments) -> ExitCode {
    let missing = || refused("the tenant has no such endpoint; `judge-relay webhooks list` shows the names".to_owned());
    let Arguments { operation, verb } = arguments;
    operation.run(async |pool| Ok(run(pool, &operation.tenant, &actor(), verb).await?.unwrap_or_else(missing)))
}

/// `None`: there is no such endpoint.
async fn run<'a>(pool: &Pool, tenant: &'a str, by: &'a str, verb: &'a Verb) -> StoreResult<Option<CommandOutput>> {
    let target = |endpoint: &'a Name| Target { tenant, name: &endpoint.name, by };
    let (endpoint, change) = match verb {
        Verb::List => return Ok(Some(list(&endpoints::list(pool, Some(tenant)).await?))),
        Verb::Show(endpoint) => return Ok(endpoints::read(pool, tenant, &endpoint.name).await?.as_ref().map(show)),
        Verb::Deliveries { selection, before, limit } => {
            let found =
                deliveries::list(pool, target(&selection.endpoint), &selection.filter(), *before, *limit).await?;
            return Ok(found.as_deref().map(list_deliveries));
        }
        Verb::Repeat { selection, dry_run } => {
            return repeat(pool, target(&selection.endpoint), &selection.filter(), *dry_run).await;
        }
        Verb::Create(settings) | Verb::Set(settings) => match settings.checked() {
            Ok(checked) if matches!(verb, Verb::Create(_)) => (&settings.endpoint, Change::Create(checked)),
            Ok(checked) => (&settings.endpoint, Change::Update(checked)),
            Err(problem) => return Ok(Some(refused(problem))),
        },
        Verb::Delete(endpoint) => (endpoint, Change::Delete),
        Verb::Enable(endpoint) => (endpoint, Change::Enable),
        Verb::Disable(endpoint) => (endpoint, Change::Disable),
        Verb::Rotate { endpoint, overlap_seconds } => (endpoint, Change::Rotate(*overlap_seconds)),
        Verb::Test(endpoint) => (endpoint, Change::Test),
    };
    Ok(match (endpoints::change(pool, target(endpoint), &change).await?, change) {
        (Answered::Done(_), Change::Test) => test_result(pool, target(endpoint)).await?,
        (Answered::Done(done), Change::Delete) => {
            Some(CommandOutput::of(&done, format!("Deleted {}.", done.name), true))
        }
        (Answered::Done(done), _) => Some(show(&done)),
        (Answered::Refused(reason), _) => Some(refused(reason)),
        (Answered::Missing, _) => None,
    })
}

async fn test_result(pool: &Pool, target: Target<'_>) -> StoreResult<Option<CommandOutput>> {
    let began = Instant::now();
    while began.elapsed() < TEST_WAIT {
        let Some(endpoint) = endpoints::read(pool, target.tenant, target.name).await? else { return Ok(None) };
        if let Some(result) = &endpoint.test_result {
            return Ok(Some(CommandOutput::of(&endpoint, describe(result), result.error.is_none())));
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(Some(refused(format!("no result after {TEST_WAIT:?}; check that a replica runs, then see `webhooks show`"))))
}

async fn repeat(
    pool: &Pool,
    target: Target<'_>,
    filter: &DeliveryFilter,
    dry_run: bool,
) -> StoreResult<Option<CommandOutput>> {
    if let Some(rule) = filter.repeat_problem() {
        return Ok(Some(refused(format!("the conditions {rule}; see --help"))));
    }
    let mut total = RepeatedDeliveries { count: 0, next: Some(0) };
    while let Some(after) = total.next {
        let Some(batch) = deliveries::repeat(pool, target, filter, after, dry_run).await? else { return Ok(None) };
        total = RepeatedDeliveries { count: total.count + batch.count, next: batch.next };
    }
    let text = format!("Deliveries that {} be sent again: {}", if dry_run { "would" } else { "will" }, total.count);
    Ok(Some(CommandOutput::of(&total, text, total.count > 0 || filter.event_id.is_none())))
}

fn describe(attempt: &WebhookAttempt) -> String {
    format!("{} ({} ms, {})", attempt.summary(), attempt.duration_ms, time(attempt.at))
}

fn list(endpoints: &[WebhookEndpoint]) -> CommandOutput {
    let row = |one: &WebhookEndpoint| {
        let lag = format!("{:.0} s", one.lag_seconds);
        vec![
            one.name.clone(),
            one.state.to_string(),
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
        ("State", Some(endpoint.state.to_string())),
        ("Reason", endpoint.disabled_reason.clone()),
        ("Failing since", endpoint.failing_since.map(time)),
        ("Paused until", endpoint.paused_until.map(time)),
        ("Deliveries", Some(format!("{pending} pending (lag {lag_seconds:.0} s), {parked} parked, {expired} expired"))),
        ("Last request", endpoint.last_attempt.as_ref().map(describe)),
        ("Last test", endpoint.test_result.as_ref().map(describe)),
        ("Older secrets sign until", endpoint.old_secrets_expire_at.iter().copied().max().map(time)),
        ("Secret (not shown again)", endpoint.secret.clone()),
    ];
    let lines = facts.into_iter().filter_map(|(name, value)| Some(format!("{name}: {}", visible::line(&value?))));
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
    CommandOutput::of(
        &deliveries,
        table(&["position", "event", "type", "state", "requests", "last request"], &rows),
        true,
    )
}
