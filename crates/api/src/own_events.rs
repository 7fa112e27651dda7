//! `POST /v1/events`: `publish()` over HTTP. Both use the rules of the SQL function `write_own_event`.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_store::own_events::{self, NewEvent, Written};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::sync::Semaphore;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Api;
use super::answers::WithBody;
use super::auth::{Permission, caller};
use super::body::read_json;
use super::error::{ApiError, ProblemDetails};
use super::idempotency::{REPLAYED, required_key};

/// Concurrent writes. They share their few connections with all reads and the dashboard.
static WRITE_SLOTS: Semaphore = Semaphore::const_new(2);

/// An own event.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OwnEventBody {
    /// The kind of object that changed. `submission` is reserved.
    #[schema(example = "contest", min_length = 1, max_length = 128)]
    pub aggregate_type: String,
    /// That object's id.
    #[schema(example = "42", min_length = 1, max_length = 128)]
    pub aggregate_id: String,
    /// What happened. The names of this service's event types are reserved.
    #[schema(example = "RegistrationClosed", min_length = 1, max_length = 128)]
    pub event_type: String,
    /// A JSON object of at most 65,536 bytes and 32 levels.
    pub payload: std::collections::BTreeMap<String, serde_json::Value>,
    /// The version of the payload's format; 1 if it is not given.
    #[schema(minimum = 1, maximum = 32767)]
    pub schema_version: Option<i32>,
}

/// A committed own event.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AcceptedEvent {
    /// The id that consumers see.
    pub id: Uuid,
    /// Its number within its aggregate, from 1.
    pub sequence: i64,
}

/// Publishes an event of your own. It is committed before this answers 202.
#[utoipa::path(
    post, path = "/v1/events", tag = "events", security(("bearer" = [])),
    params(
        ("Idempotency-Key" = String, Header, description = "1 to 255 visible ASCII characters; the same key with the same content is the same event"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = OwnEventBody),
    responses(
        (status = 202, description = "Committed, now or by an earlier request with this key", body = AcceptedEvent, headers(
            ("Idempotency-Replayed" = bool, description = "Present when an earlier request created it"),
        )),
        (status = 401, description = "No valid token", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 403, description = "The role may not publish", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "The key belongs to another event", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The problems of the body", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 503, description = "PostgreSQL does not answer, or the aggregate is locked; send it again", body = ProblemDetails, content_type = "application/problem+json"),
        WithBody,
    )
)]
pub async fn publish_event(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let event = parse(&request, &body).map_err(ApiError::Invalid)?;
    let mut response = HttpResponse::Accepted();
    let write = async {
        let _slot = WRITE_SLOTS.acquire().await;
        own_events::write(&api.pool, &caller.tenant, &event).await
    };
    let committed = match api.store(write).await? {
        Written::New(event) => event,
        Written::Repeated(event) => {
            response.insert_header((REPLAYED, "true"));
            event
        }
        Written::KeyTaken(other) => return Err(ApiError::CommandKeyTaken("Event", other.event_id)),
        Written::Invalid { problems } => {
            let path = |name| if name == "tenant" { "query tenant".to_owned() } else { format!("$.{name}") };
            let invalid = |(name, rule): (String, String)| InvalidField::new(path(name), rule);
            return Err(ApiError::Invalid(problems.into_iter().map(invalid).collect()));
        }
    };
    Ok(response.json(AcceptedEvent { id: committed.event_id, sequence: committed.sequence }))
}

fn parse<'a>(request: &HttpRequest, body: &'a RawValue) -> Result<NewEvent<'a>, Vec<InvalidField>> {
    let known = ["aggregate_type", "aggregate_id", "event_type", "payload", "schema_version"];
    let mut fields = Fields::of(body, "$", &known).map_err(|problem| vec![problem])?;
    let event = NewEvent {
        idempotency_key: required_key(request).map_err(|problem| fields.report_all(vec![problem])).unwrap_or_default(),
        aggregate_type: fields.required_id("aggregate_type").unwrap_or_default(),
        aggregate_id: fields.required_id("aggregate_id").unwrap_or_default(),
        event_type: fields.required_id("event_type").unwrap_or_default(),
        payload: fields.required_raw("payload").map_or("", RawValue::get),
        // The store refuses 0 with the rule for versions.
        schema_version: fields.raw("schema_version").map_or(1, |raw| raw.get().parse().unwrap_or(0)),
    };
    let problems = fields.into_problems();
    if problems.is_empty() { Ok(event) } else { Err(problems) }
}
