//! Managing a tenant's webhook endpoints, and repeating or discarding their deliveries. An action on an endpoint returns it as it is now.

use judge_relay_protocol::webhook::address::{AddressPolicy, ByTenant};
use judge_relay_protocol::webhook::secrets::{OVERLAP_SECONDS, OVERLAP_SECONDS_MAX};
use judge_relay_protocol::webhook::{event_types, parse_name};
use judge_relay_store::events::event_log::{self, Payload};
use judge_relay_store::events::webhooks::deliveries::{
    self, DeliveryChange, DeliveryFilter, RepeatedDeliveries, STATES, WebhookDelivery,
};
use judge_relay_store::events::webhooks::endpoints::{self, EndpointChange, Target, WebhookEndpoint, WebhookSettings};
use judge_relay_store::reports::selection::IDS_MAX;

use crate::common::command::{Command, Field, Input, Nullable, Validation, typed};
use crate::common::fields::{Fields, parse_search};
use crate::events::payloads;
use crate::{OperationError, Outcome, Session, command, done};

const ENDPOINT: &str = "webhook endpoint";

command! {
    /// A new endpoint.
    pub struct NewWebhook {
        /// A name that's unique within the tenant. It can contain 1 to 64 ASCII letters, digits, `-` or `_`.
        pub name: String,
        /// The URL that events are sent to. A `USER:PASSWORD@` in it is sent as Basic authentication and never shown again.
        pub url: String,
        /// The event types that the endpoint receives. The default is `*`, which means every type except
        /// `SubmissionJudging`.
        pub event_types: Option<Vec<String>>,
        /// Include the cases and the compiler's message with each verdict. The default is false.
        pub details: Option<bool>,
        /// The maximum number of concurrent requests to the endpoint. By default, only the service's limit applies.
        #[schema(minimum = 1, maximum = 100)]
        pub concurrency_max: Option<i32>,
    }
}

impl Command for WebhookSettings {
    const FIELDS: &[&str] = &["url", "event_types", "details", "concurrency_max", "expected"];

    fn from_fields(fields: &mut Fields<'_>) -> Self {
        WebhookSettings {
            url: Field::read_field(fields, "url"),
            event_types: Field::read_field(fields, "event_types"),
            details: Field::read_field(fields, "details"),
            concurrency_max: Nullable::read_field(fields, "concurrency_max").0,
            expected: Field::read_field(fields, "expected"),
        }
    }
}

command! {
    /// The options for rotating a secret.
    pub struct WebhookRotation {
        /// How long the older secrets are still used for signing. The default is one day, and the maximum is 30 days.
        /// Use 0 to expire them immediately.
        #[schema(value_type = Option<u32>)]
        pub overlap_seconds: Option<i64>,
    }
}

command! {
    /// The deliveries to resend or discard.
    pub struct WebhookRepeat {
        /// You must specify at least one condition.
        pub selection: DeliveryFilter,
        /// Count the deliveries without changing them.
        pub dry_run: Option<bool>,
        /// The `next` value from the previous response.
        pub after: Option<i64>,
    }
}

/// Unlike other times, the bounds may lie before 1970.
impl Command for DeliveryFilter {
    const FIELDS: &[&str] = &["position", "positions", "event_id", "search", "aggregate_id", "state", "from", "to"];

    fn from_fields(fields: &mut Fields<'_>) -> Self {
        let position = typed(fields, "position", "must be a whole number");
        let positions = typed(fields, "positions", "must be a list of whole numbers");
        let search = fields.parsed("search", parse_search);
        let event_id = typed(fields, "event_id", "must be a UUID");
        let (aggregate_id, state) = (fields.text("aggregate_id"), fields.text("state"));
        let [from, to] =
            ["from", "to"].map(|name| typed(fields, name, "must be a time with its offset: 2030-01-31T12:00:00Z"));
        DeliveryFilter { position, positions, event_id, search, aggregate_id, state, from, to }
    }
}

fn validate(settings: WebhookSettings, policy: &AddressPolicy, validation: &mut Validation) -> WebhookSettings {
    let url = settings.url.and_then(|url| validation.parsed("$.url", policy.parse_url(&url)));
    validation.parsed("$.event_types", settings.event_types.as_deref().map_or(Ok(()), event_types::check));
    validation.range("$.concurrency_max", settings.concurrency_max.flatten(), 1, 100);
    if let Some(expected) = &settings.expected {
        validation.expected(expected, &["url", "event_types", "details", "concurrency_max"]);
    }
    WebhookSettings { url, ..settings }
}

/// Creates an endpoint. The result has its secret.
pub async fn create(
    session: Session<'_>,
    policies: &ByTenant<AddressPolicy>,
    input: Input<NewWebhook>,
) -> Outcome<WebhookEndpoint> {
    let policy = policies.of(session.tenant);
    let (name, settings) = input.validated(|new, validation| {
        let NewWebhook { name, url, event_types, details, concurrency_max } = new;
        validation.check("$.name", parse_name(&name).err());
        let concurrency_max = concurrency_max.map(Some);
        let settings = WebhookSettings { url: Some(url), event_types, details, concurrency_max, expected: None };
        (name, validate(settings, policy, validation))
    })?;
    let warnings = warnings(session, &settings).await?;
    Ok(WebhookEndpoint { warnings, ..change(session, &name, EndpointChange::Create(settings)).await? })
}

/// Changes the settings that are given.
pub async fn update(
    session: Session<'_>,
    policies: &ByTenant<AddressPolicy>,
    name: &str,
    input: Input<WebhookSettings>,
) -> Outcome<WebhookEndpoint> {
    let policy = policies.of(session.tenant);
    let settings = input.validated(|settings, validation| validate(settings, policy, validation))?;
    let warnings = warnings(session, &settings).await?;
    Ok(WebhookEndpoint { warnings, ..change(session, name, EndpointChange::Update(settings)).await? })
}

async fn warnings(session: Session<'_>, settings: &WebhookSettings) -> Outcome<Vec<String>> {
    let Some(types) = &settings.event_types else { return Ok(Vec::new()) };
    Ok(event_types::warnings(types, &session.store(event_log::recent_types(session.pool, session.tenant)).await?))
}

/// Adds a secret, which the result has.
pub async fn rotate(session: Session<'_>, name: &str, input: Input<WebhookRotation>) -> Outcome<WebhookEndpoint> {
    let overlap = input.validated(|rotation, validation| {
        let overlap = rotation.overlap_seconds.map_or(Ok(OVERLAP_SECONDS), u32::try_from).unwrap_or(u32::MAX);
        if overlap > OVERLAP_SECONDS_MAX {
            validation.report(
                "$.overlap_seconds",
                format!("must be a whole number of seconds from 0 to {OVERLAP_SECONDS_MAX}"),
            );
        }
        overlap
    })?;
    change(session, name, EndpointChange::Rotate(overlap)).await
}

/// Sends what is pending or parked now, also during a backoff or a pause.
pub async fn enable(session: Session<'_>, name: &str) -> Outcome<WebhookEndpoint> {
    change(session, name, EndpointChange::Enable).await
}

/// Stops sending, and keeps what is pending.
pub async fn disable(session: Session<'_>, name: &str) -> Outcome<WebhookEndpoint> {
    change(session, name, EndpointChange::Disable).await
}

/// Has a replica send one `WebhookTest` event.
pub async fn send_test(session: Session<'_>, name: &str) -> Outcome<WebhookEndpoint> {
    change(session, name, EndpointChange::Test).await
}

/// Deletes an endpoint with its deliveries.
pub async fn delete(session: Session<'_>, name: &str) -> Outcome<WebhookEndpoint> {
    change(session, name, EndpointChange::Delete).await
}

/// Resends or discards one batch of deliveries.
pub async fn change_deliveries(
    session: Session<'_>,
    name: &str,
    change: DeliveryChange,
    input: Input<WebhookRepeat>,
) -> Outcome<RepeatedDeliveries> {
    let WebhookRepeat { selection, dry_run, after } = input.validated(|command, validation| {
        let selection = &command.selection;
        validation.count("$.selection.positions", selection.positions.as_deref(), IDS_MAX);
        validation.id("$.selection.aggregate_id", selection.aggregate_id.as_deref());
        if selection.state.as_deref().is_some_and(|state| !STATES.contains(&state)) {
            validation.report("$.selection.state", format!("must be one of: {}", STATES.join(", ")));
        }
        validation.check("$.selection", selection.selection_problem());
        command
    })?;
    let target = target(session, name)?;
    let changing =
        deliveries::change(session.pool, target, change, &selection, after.unwrap_or(0), dry_run == Some(true));
    session.store(changing).await?.ok_or(OperationError::NotFound(ENDPOINT))
}

pub async fn find(session: Session<'_>, name: &str) -> Outcome<WebhookEndpoint> {
    let Target { tenant, name, .. } = target(session, name)?;
    session.store(endpoints::read(session.pool, tenant, name)).await?.ok_or(OperationError::NotFound(ENDPOINT))
}

/// An endpoint's deliveries before a position, the newest first. Those of one event come with their payloads.
pub async fn deliveries(
    session: Session<'_>,
    name: &str,
    filter: &DeliveryFilter,
    before: Option<i64>,
    limit: i64,
    details_bytes: usize,
) -> Outcome<Vec<WebhookDelivery>> {
    let list = deliveries::list(session.pool, target(session, name)?, filter, before, limit);
    let mut rows = session.store(list).await?.ok_or(OperationError::NotFound(ENDPOINT))?;
    if filter.position.is_some() || filter.event_id.is_some() {
        let details_bytes = find(session, name).await?.details.then_some(details_bytes);
        for row in &mut rows {
            let logged = session.store(event_log::at(session.pool, &[row.position])).await?;
            let event = session.store(payloads::render(session.pool, logged, details_bytes)).await?.pop();
            row.payload = event.and_then(|event| serde_json::value::to_raw_value(&event).ok()).map(Payload);
        }
    }
    Ok(rows)
}

fn target<'a>(session: Session<'a>, name: &'a str) -> Outcome<Target<'a>> {
    parse_name(name).map_err(|_| OperationError::NotFound(ENDPOINT))?;
    Ok(Target { tenant: session.tenant, name, by: session.by })
}

async fn change(session: Session<'_>, name: &str, change: EndpointChange) -> Outcome<WebhookEndpoint> {
    done(session.store(endpoints::change(session.pool, target(session, name)?, &change)).await?, ENDPOINT)
}
