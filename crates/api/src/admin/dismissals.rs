//! `POST /v1/admin/dead-letters:dismiss`: closes dead letters that block no submission, and records a reason.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_store::dead_letters::{self, Dismissal, Handled, TOGETHER_MAX};
use judge_relay_store::operator::Answered;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::dead_letter_reads::whose;
use super::dead_letter_redrives::{DeadLetterAnswer, Which, which_of};
use super::typed;
use crate::Api;
use crate::answers::{ForOperators, WithBody};
use crate::auth::{Permission, caller};
use crate::body::read_json;
use crate::error::{ApiError, ProblemDetails};

/// Which dead letters. Either `ids` or `cause_class`.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DismissBody {
    /// These dead letters, at most 500.
    #[schema(max_items = 500)]
    pub ids: Option<Vec<Uuid>>,
    /// The open dead letters of this cause, except those of parked submissions; at most 500 at a time, oldest first.
    pub cause_class: Option<String>,
    /// The reason, as free text.
    pub reason: String,
    /// Only show the outcome for each, without changing anything.
    pub dry_run: Option<bool>,
}

/// The outcome for the dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DismissAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// How many dead letters of the cause can be dismissed; with `ids`: how many were named.
    pub matched: i64,
    /// How many were dismissed, or would be.
    pub dismissed: usize,
    /// How many dead letters of the cause are left for another call.
    pub left: i64,
    /// Each dead letter: `dismissed` (in a dry run `found`), `refused`, `not_found`.
    pub items: Vec<DeadLetterAnswer>,
}

/// Dismisses dead letters. Those of parked submissions are refused: redrive, rejudge or cancel the submission instead.
#[utoipa::path(
    post, path = "/v1/admin/dead-letters:dismiss", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = DismissBody),
    responses(
        (status = 200, description = "The outcome for each item", body = DismissAnswer),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn dismiss(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let asked = checked(&body).map_err(ApiError::Invalid)?;
    let whose = whose(&caller);
    let (ids, matched, target) = match asked.which {
        Which::Ids(ids) => {
            let number = i64::try_from(ids.len()).unwrap_or(i64::MAX);
            (ids, number, format!("{number} dead letters"))
        }
        Which::Cause(cause) => {
            let (ids, number) = api.store(dead_letters::dismissable(&api.pool, whose, &cause, TOGETHER_MAX)).await?;
            (ids, number, format!("cause {cause}"))
        }
    };
    let (by, reason, dry_run) = (&*caller.name, &*asked.reason, asked.dry_run);
    let dismissal = Dismissal { scope: whose, by, reason, target: &target, dry_run };
    let handled = api.store(dead_letters::dismiss(&api.pool, &ids, &dismissal)).await?;
    let left = matched - i64::try_from(handled.len()).unwrap_or(i64::MAX);
    let dismissed = handled.iter().filter(|one| one.answer == Answered::Done(())).count();
    let items = handled.into_iter().map(|one| answer(one, dry_run)).collect();
    Ok(HttpResponse::Ok().json(DismissAnswer { dry_run, matched, dismissed, left, items }))
}

struct Asked {
    which: Which,
    reason: String,
    dry_run: bool,
}

fn checked(raw: &RawValue) -> Result<Asked, Vec<InvalidField>> {
    let known = ["ids", "cause_class", "reason", "dry_run"];
    let mut fields = Fields::of(raw, "$", &known).map_err(|problem| vec![problem])?;
    let which = which_of(&mut fields);
    let reason = fields.required_id("reason");
    let dry_run = typed(&mut fields, "dry_run", "must be true or false").unwrap_or(false);
    let problems = fields.into_problems();
    match (problems.is_empty(), which, reason) {
        (true, Some(which), Some(reason)) => Ok(Asked { which, reason, dry_run }),
        _ => Err(problems),
    }
}

fn answer(handled: Handled, dry_run: bool) -> DeadLetterAnswer {
    let (outcome, reason) = match handled.answer {
        Answered::Done(()) if dry_run => ("found", None),
        Answered::Done(()) => ("dismissed", None),
        Answered::Refused(reason) => ("refused", Some(reason)),
        Answered::Missing => ("not_found", None),
    };
    let (submission_id, cause_class) = (handled.submission_id, handled.cause_class);
    DeadLetterAnswer { dead_letter_id: handled.id, submission_id, cause_class, outcome: outcome.to_owned(), reason }
}
