//! Events as the feed and webhooks deliver them, with the details of a verdict on request.

use chrono::{DateTime, Utc};
use judge_relay_store::events::event_log::reports::{self, VerdictKey};
use judge_relay_store::events::event_log::{LoggedEvent, Payload};
use judge_relay_store::{Pool, StoreResult};
use judge_relay_supervision::catch_item;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

pub use crate::reports::submissions::details::Details;

/// A report also holds fields that are no details. It is not even read if it exceeds the limit for details by this factor.
const REPORT_FACTOR: usize = 4;

/// One event.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Event {
    /// The event's ID, which is the same every time the event is delivered.
    pub id: Uuid,
    /// What happened. Ignore any types that you don't recognize.
    #[serde(rename = "type")]
    #[schema(example = "SubmissionJudged")]
    pub event_type: String,
    /// When the event happened, according to the database's clock.
    pub timestamp: DateTime<Utc>,
    /// Its tenant.
    pub tenant: String,
    /// The kind of object that the event is about.
    #[schema(example = "submission")]
    pub aggregate_type: String,
    /// The ID of the object that the event is about.
    pub aggregate_id: String,
    /// The event's position among that object's events.
    pub sequence: i64,
    /// The version of the format of `data`.
    pub schema_version: i32,
    /// The payload. Each built-in event type has its own schema, such as `SubmissionJudgedData`.
    #[schema(value_type = Object)]
    pub data: Payload,
    /// A verdict's cases, explanations and compiler message. They're included if you asked for them and they're small
    /// enough.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub details: Option<Details>,
    /// The path of the details in this API, which requires a token. It's sent instead of `details` if they're too large
    /// or have expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub details_url: Option<String>,
}

impl From<LoggedEvent> for Event {
    fn from(event: LoggedEvent) -> Self {
        Event {
            id: event.id,
            event_type: event.event_type,
            timestamp: event.occurred_at,
            tenant: event.tenant,
            aggregate_type: event.aggregate_type,
            aggregate_id: event.aggregate_id,
            sequence: event.sequence,
            schema_version: event.schema_version,
            data: event.payload,
            details: None,
            details_url: None,
        }
    }
}

impl Event {
    fn verdict(&self) -> Option<VerdictKey<'_>> {
        if self.event_type != "SubmissionJudged" {
            return None;
        }
        let data: serde_json::Value = serde_json::from_str(self.data.0.get()).ok()?;
        let generation = data["generation"].as_i64()?.try_into().ok()?;
        Some(VerdictKey { tenant: &self.tenant, submission: self.aggregate_id.parse().ok()?, generation })
    }
}

/// Prepares events for delivery. With `details_bytes`, each verdict gets its details up to that size as JSON, or else a link.
pub async fn render(pool: &Pool, events: Vec<LoggedEvent>, details_bytes: Option<usize>) -> StoreResult<Vec<Event>> {
    let mut events: Vec<Event> = events.into_iter().map(Event::from).collect();
    let Some(limit) = details_bytes else { return Ok(events) };
    let verdicts: Vec<VerdictKey<'_>> = events.iter().filter_map(Event::verdict).collect();
    let mut reports = reports::of(pool, &verdicts, limit.saturating_mul(REPORT_FACTOR)).await?.into_iter();
    let fits = |details: &Details| serde_json::to_vec(details).is_ok_and(|json| json.len() <= limit);
    for event in &mut events {
        let Some(VerdictKey { submission, generation, .. }) = event.verdict() else { continue };
        let report = reports.next().flatten();
        event.details = catch_item(async { report.as_ref().map(Details::of).filter(fits) }).await.unwrap_or_default();
        if event.details.is_none() {
            event.details_url = Some(format!("/v1/submissions/{submission}/results/{generation}"));
        }
    }
    Ok(events)
}
