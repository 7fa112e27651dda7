//! `POST /v1/admin/submissions:redrive` and `:cancel`: bulk commands on a selection. Bulk rejudges take the same
//! selection; see `batches`.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::Answered;
use judge_relay_store::redrive::{self, TOGETHER_MAX};
use judge_relay_store::selection::Selection;
use judge_relay_store::{StoreResult, cancel, selection as store};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::selection_body::{PreviewAnswer, SelectionBody, preview, selection_of};
use super::{known_tenant, typed};
use crate::Api;
use crate::answers::{ForOperators, WithBody};
use crate::auth::{Caller, Permission, caller};
use crate::body::read_json;
use crate::error::{ApiError, ProblemDetails};

/// Many submissions.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ManyBody {
    /// Which submissions: all given conditions must match; at least one is required.
    pub selection: SelectionBody,
    /// Only show which submissions would be affected.
    pub dry_run: Option<bool>,
    /// `next` of the previous response.
    pub after: Option<Uuid>,
}

/// The outcome of a bulk command.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ManyAnswer {
    /// Always false.
    pub dry_run: bool,
    /// How many submissions were changed.
    pub done: usize,
    /// The submissions that were refused, with the reasons.
    pub refused: Vec<Refused>,
    /// To continue, repeat the request with this value as `after`. Null: none are left.
    pub next: Option<Uuid>,
}

/// A submission that was left as it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Refused {
    /// The submission.
    pub id: Uuid,
    /// The reason.
    pub reason: String,
}

/// The validated request.
struct Asked {
    selection: Selection,
    dry_run: bool,
    after: Option<Uuid>,
    reason: Option<String>,
}

fn checked(raw: &RawValue, lanes: &[String], takes_reason: bool) -> Result<Asked, Vec<InvalidField>> {
    let known: Vec<&str> =
        ["selection", "dry_run", "after"].into_iter().chain(takes_reason.then_some("reason")).collect();
    let mut fields = Fields::of(raw, "$", &known).map_err(|problem| vec![problem])?;
    let selection = selection_of(&mut fields, lanes);
    let dry_run = typed(&mut fields, "dry_run", "must be true or false").unwrap_or(false);
    let after = typed(&mut fields, "after", "must be the value of `next` of an earlier answer");
    let reason = fields.id("reason");
    let problems = fields.into_problems();
    match (problems.is_empty(), selection) {
        (true, Some(selection)) => Ok(Asked { selection, dry_run, after, reason }),
        _ => Err(problems),
    }
}

/// Applies the command to the next page of the selection, or previews the whole selection.
pub(super) async fn execute<T>(
    api: &Api,
    request: &HttpRequest,
    body: web::Payload,
    default_state: Option<&str>,
    takes_reason: bool,
    work: impl AsyncFnOnce(&Caller, &[SubmissionId], &str, Option<&str>) -> StoreResult<Vec<Answered<T>>>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(api, request, Permission::Operate).await?;
    let body = read_json(request, body, api.body_limits.single).await?;
    let lanes = api.lane_names().await?;
    let Asked { mut selection, dry_run, after, reason } =
        checked(&body, &lanes, takes_reason).map_err(ApiError::Invalid)?;
    known_tenant(api, &caller).await?;
    // By default, select the state that the command applies to.
    if selection.state.is_none() {
        selection.state = default_state.map(str::to_owned);
    }
    if dry_run {
        return Ok(HttpResponse::Ok().json(preview(api, &caller.tenant, &selection).await?));
    }
    let limit = i64::try_from(TOGETHER_MAX).unwrap_or(i64::MAX);
    let page = api.store(store::page(&api.pool, &caller.tenant, &selection, after, limit)).await?;
    let ids: Vec<SubmissionId> =
        page.rows.iter().filter(|row| selection.commands(&row.state)).map(|row| SubmissionId(row.id)).collect();
    let target = match &selection.ids {
        Some(ids) => format!("{} submissions", ids.len()),
        None => serde_json::to_string(&selection).unwrap_or_default(),
    };
    let answered =
        if ids.is_empty() { Vec::new() } else { api.store(work(&caller, &ids, &target, reason.as_deref())).await? };
    (api.wake)();
    let refused = |(id, answer): (&SubmissionId, &Answered<T>)| match answer {
        Answered::Refused(reason) => Some(Refused { id: id.0, reason: reason.clone() }),
        _ => None,
    };
    Ok(HttpResponse::Ok().json(ManyAnswer {
        dry_run: false,
        done: answered.iter().filter(|answer| matches!(answer, Answered::Done(_))).count(),
        refused: ids.iter().zip(&answered).filter_map(refused).collect(),
        next: page.next,
    }))
}

type Redriven = StoreResult<Vec<Answered<redrive::Redriven>>>;

async fn redrive_these(api: &Api, caller: &Caller, ids: &[SubmissionId], target: &str) -> Redriven {
    let command = redrive::Command { tenant: &caller.tenant, by: &caller.name, action: "submissions.redrive", target };
    redrive::redrive(&api.pool, ids, &command).await
}

type Withdrawn = StoreResult<Vec<Answered<cancel::Withdrawn>>>;

async fn cancel_these(api: &Api, caller: &Caller, ids: &[SubmissionId], target: &str) -> Withdrawn {
    cancel::cancel_many(&api.pool, &caller.tenant, ids, &caller.name, target).await
}

/// Defines the handler of one bulk command.
macro_rules! verbs {
    ($($(#[doc = $help:literal])+ $name:ident $path:literal $only:expr, $work:expr;)+) => {$(
        $(#[doc = $help])+
        #[utoipa::path(
            post, path = $path, tag = "operators", security(("bearer" = [])),
            params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
            request_body(content = ManyBody),
            responses(
                (status = 200, description = "The outcome, or the preview of a dry run", body = ManyOrPreview),
                (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
                ForOperators, WithBody,
            )
        )]
        pub async fn $name(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
            execute(&api, &request, body, Some($only), false, async |caller, ids, target, _| $work(&api, caller, ids, target).await).await
        }
    )+};
}

/// The two forms of an answer.
// Used only for the OpenAPI document.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub enum ManyOrPreview {
    /// It was done.
    Done(ManyAnswer),
    /// It was a dry run.
    Preview(PreviewAnswer),
}

verbs! {
    /// Sends the parked submissions of a selection again, 500 at a time, newest first.
    redrive "/v1/admin/submissions:redrive" "parked", redrive_these;
    /// Cancels the submissions of a selection before their verdict, 500 at a time, newest first.
    cancel "/v1/admin/submissions:cancel" "open", cancel_these;
}
