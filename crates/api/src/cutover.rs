//! What a back end calls while it has two pipelines: it cancels a key, and reports the old pipeline's verdicts.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_operations::json_list::first_items;
use judge_relay_operations::submissions::body::key_problem;
use judge_relay_store::cutover::comparison::{self, ATTACH_MAX, Attachment, OldVerdict, old_verdict_name};
use judge_relay_store::cutover::keys::{self, CancelledKey};
use judge_relay_tabular as tabular;
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::Api;
use super::admin::{done, typed};
use super::answers::{WithBody, WithToken};
use super::auth::{Permission, caller};
use super::body::read_json;
use super::error::{ApiError, ProblemDetails};

/// The key to cancel.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, ToSchema)]
pub struct KeyBody {
    /// The key of the submission whose request got no answer.
    #[schema(min_length = 1, max_length = 255)]
    pub idempotency_key: String,
}

/// Cancels an idempotency key and its open submission, even if the key has not arrived. Later requests with it get 409.
#[utoipa::path(
    post, path = "/v1/keys:cancel", tag = "cutover", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = KeyBody),
    responses(
        (status = 200, description = "It gets no live verdict; the old pipeline may judge it", body = CancelledKey),
        (status = 403, description = "The role may not submit", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It has a live verdict; the old pipeline must not judge it", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken, WithBody,
    )
)]
pub async fn cancel_key(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let mut fields =
        Fields::of(&body, "$", &["idempotency_key"]).map_err(|problem| ApiError::Invalid(vec![problem]))?;
    let key = fields.required_raw("idempotency_key").and_then(|_| key(&mut fields));
    let key = fields.checked(key.unwrap_or_default()).map_err(ApiError::Invalid)?;
    let cancelled = done(api.store(keys::cancel(&api.pool, &caller.tenant, &key, &caller.name)).await?, "key")?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(cancelled))
}

fn key(fields: &mut Fields<'_>) -> Option<String> {
    fields.parsed("idempotency_key", |key| key_problem(key).map_or_else(|| Ok(key.to_owned()), Err))
}

/// Results of the old pipeline.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, ToSchema)]
pub struct OldVerdictsBody {
    /// 1 to 500 results. If one is invalid, none is stored.
    #[schema(min_items = 1, max_items = 500)]
    pub items: Vec<OldVerdict>,
}

/// What became of old verdicts.
#[derive(Debug, Serialize, ToSchema)]
pub struct OldVerdictsAnswer {
    /// In the order of the request.
    pub items: Vec<Attachment>,
}

/// Attaches the old pipeline's verdicts to shadow submissions. It can be repeated, and never changes a live submission.
#[utoipa::path(
    post, path = "/v1/old-verdicts", tag = "cutover", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = OldVerdictsBody),
    responses(
        (status = 200, description = "One outcome per item", body = OldVerdictsAnswer),
        (status = 403, description = "The role may not submit", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken, WithBody,
    )
)]
pub async fn attach(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let verdicts = old_verdicts(&body).map_err(ApiError::Invalid)?;
    let items = api.store(comparison::attach(&api.pool, &caller.tenant, &verdicts)).await?;
    Ok(HttpResponse::Ok().json(OldVerdictsAnswer { items }))
}

fn old_verdicts(raw: &RawValue) -> Result<Vec<OldVerdict>, Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["items"]).map_err(|problem| vec![problem])?;
    let Some(Ok((items, 1..=ATTACH_MAX))) = fields.raw("items").map(|raw| first_items(raw, ATTACH_MAX)) else {
        fields.report("items", format!("must be a list of 1 to {ATTACH_MAX} results"));
        return Err(fields.into_problems());
    };
    let mut verdicts = Vec::new();
    for (at, item) in items.into_iter().enumerate() {
        match old_verdict(item, &format!("$.items[{at}]")) {
            Ok(verdict) => verdicts.push(verdict),
            Err(problems) => fields.report_all(problems.into_iter().take(OLD_FIELDS.len()).collect()),
        }
    }
    fields.checked(verdicts)
}

const OLD_FIELDS: [&str; 6] = ["idempotency_key", "external_id", "verdict", "time_ms", "memory_bytes", "judged_at"];

fn old_verdict(raw: &RawValue, path: &str) -> Result<OldVerdict, Vec<InvalidField>> {
    let mut fields = Fields::of(raw, path, &OLD_FIELDS).map_err(|problem| vec![problem])?;
    if fields.raw("idempotency_key").is_none() && fields.raw("external_id").is_none() {
        fields.report("external_id", "must be given, unless idempotency_key is");
    }
    let name = |text: &str| {
        let name = tabular::Options::default().status(text).ok().and_then(old_verdict_name);
        name.ok_or("must be a verdict such as accepted or WA, or system_error")
    };
    let verdict = fields.required_raw("verdict").and_then(|_| fields.parsed("verdict", name));
    let mut amount = |name| {
        let number: u64 = typed(&mut fields, name, "must be a whole number, at least 0")?;
        Some(i64::try_from(number).unwrap_or(i64::MAX))
    };
    let verdict = OldVerdict {
        time_ms: amount("time_ms"),
        memory_bytes: amount("memory_bytes"),
        idempotency_key: key(&mut fields),
        external_id: fields.id("external_id"),
        verdict: verdict.unwrap_or_default().to_owned(),
        judged_at: fields.time("judged_at"),
    };
    fields.checked(verdict)
}
