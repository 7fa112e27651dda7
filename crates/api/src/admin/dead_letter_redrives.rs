//! `POST /v1/admin/dead-letters:redrive`: redrives parked submissions, selected by dead letter or by cause.

use std::collections::{HashMap, HashSet};

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::Answered;
use judge_relay_store::redrive::{self, DeadLetterRef, Redriven, TOGETHER_MAX};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::submissions::outcome_name;
use super::typed;
use crate::Api;
use crate::answers::{ForOperators, WithBody};
use crate::auth::{Caller, Permission, caller};
use crate::body::read_json;
use crate::error::{ApiError, ProblemDetails};

/// Which dead letters. Either `ids` or `cause_class`.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LettersBody)]
pub struct DeadLettersBody {
    /// These dead letters, at most 500.
    #[schema(max_items = 500)]
    pub ids: Option<Vec<Uuid>>,
    /// The open dead letters of this cause whose submission is parked; at most 500 at a time, oldest first.
    pub cause_class: Option<String>,
    /// Only show which submissions would be affected.
    pub dry_run: Option<bool>,
}

/// The outcome for the dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = LettersAnswer)]
pub struct DeadLettersAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// How many dead letters of the cause there are; with `ids`: how many were named.
    pub matched: i64,
    /// How many submissions were redriven.
    pub redriven: usize,
    /// How many dead letters of the cause are left for another call.
    pub left: i64,
    /// Each dead letter.
    pub items: Vec<DeadLetterAnswer>,
}

/// The outcome for one dead letter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = LetterAnswer)]
pub struct DeadLetterAnswer {
    /// The dead letter.
    pub dead_letter_id: Uuid,
    /// Its submission.
    pub submission_id: Option<Uuid>,
    /// Why it was written.
    pub cause_class: Option<String>,
    /// `redriven`, `released` or `dismissed`, `refused`, `not_found`; in a dry run `found` instead of the first three.
    #[schema(example = "redriven")]
    pub outcome: String,
    /// Why it was refused.
    pub reason: Option<String>,
}

/// A selection of dead letters.
pub enum Which {
    Ids(Vec<Uuid>),
    Cause(String),
}

/// Redrives the submissions of dead letters. Repeat it until `left` is 0.
#[utoipa::path(
    post, path = "/v1/admin/dead-letters:redrive", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = DeadLettersBody),
    responses(
        (status = 200, description = "The outcome for each item", body = DeadLettersAnswer),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn redrive_dead_letters(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let (which, dry_run) = checked(&body).map_err(ApiError::Invalid)?;
    let (dead_letters, missing, matched, target) = match which {
        Which::Ids(ids) => {
            let dead_letters = api.store(redrive::dead_letters_by_id(&api.pool, &caller.tenant, &ids)).await?;
            let known: HashSet<Uuid> = dead_letters.iter().map(|dead_letter| dead_letter.id).collect();
            let missing: Vec<Uuid> = ids.iter().copied().filter(|id| !known.contains(id)).collect();
            let number = i64::try_from(ids.len()).unwrap_or(i64::MAX);
            (dead_letters, missing, number, format!("{number} dead letters"))
        }
        Which::Cause(cause) => {
            let limit = i32::try_from(TOGETHER_MAX).unwrap_or(i32::MAX);
            let page = redrive::dead_letters_by_cause(&api.pool, &caller.tenant, &cause, limit);
            let (dead_letters, number) = api.store(page).await?;
            (dead_letters, Vec::new(), number, format!("cause {cause}"))
        }
    };
    let left = matched - i64::try_from(dead_letters.len() + missing.len()).unwrap_or(i64::MAX);
    let answered = if dry_run { HashMap::new() } else { execute(&api, &caller, &dead_letters, &target).await? };
    let redriven = answered.values().filter(|one| matches!(one, Answered::Done(_))).count();
    let items = dead_letters
        .into_iter()
        .map(|dead_letter| answer(dead_letter, &answered))
        .chain(missing.into_iter().map(not_found));
    Ok(HttpResponse::Ok().json(DeadLettersAnswer { dry_run, matched, redriven, left, items: items.collect() }))
}

fn checked(raw: &RawValue) -> Result<(Which, bool), Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["ids", "cause_class", "dry_run"]).map_err(|problem| vec![problem])?;
    let which = which_of(&mut fields);
    let dry_run: Option<bool> = typed(&mut fields, "dry_run", "must be true or false");
    let problems = fields.into_problems();
    match (problems.is_empty(), which) {
        (true, Some(which)) => Ok((which, dry_run.unwrap_or(false))),
        _ => Err(problems),
    }
}

/// `ids` or `cause_class`, one of which must be there.
pub(super) fn which_of(fields: &mut Fields<'_>) -> Option<Which> {
    let ids: Option<Vec<Uuid>> = typed(fields, "ids", "must be a list of ids");
    if ids.as_ref().is_some_and(|ids| !(1..=TOGETHER_MAX).contains(&ids.len())) {
        fields.report("ids", format!("must have 1 to {TOGETHER_MAX} items"));
    }
    let cause = fields.id("cause_class");
    if fields.raw("ids").is_some() == fields.raw("cause_class").is_some() {
        fields.report("ids", "must be given, or cause_class, and not both");
    }
    ids.map(Which::Ids).or(cause.map(Which::Cause))
}

type AnsweredById = HashMap<SubmissionId, Answered<Redriven>>;

async fn execute(
    api: &Api,
    caller: &Caller,
    dead_letters: &[DeadLetterRef],
    target: &str,
) -> Result<AnsweredById, ApiError> {
    let open = dead_letters.iter().filter(|dead_letter| dead_letter.resolved_by.is_none());
    let ids: Vec<SubmissionId> =
        open.map(|dead_letter| dead_letter.submission).collect::<HashSet<_>>().into_iter().collect();
    if ids.is_empty() {
        return Ok(HashMap::new());
    }
    let command = redrive::Command { tenant: &caller.tenant, by: &caller.name, action: "dead_letters.redrive", target };
    let answered = api.store(redrive::redrive(&api.pool, &ids, &command)).await?;
    (api.wake)();
    Ok(ids.into_iter().zip(answered).collect())
}

fn answer(dead_letter: DeadLetterRef, answered: &AnsweredById) -> DeadLetterAnswer {
    let (outcome, reason) = match (&dead_letter.resolved_by, answered.get(&dead_letter.submission)) {
        (Some(who), _) => ("refused", Some(format!("it was resolved by {who} already"))),
        (None, Some(Answered::Done(redriven))) => (outcome_name(*redriven), None),
        (None, Some(Answered::Refused(reason))) => {
            ("refused", Some(format!("its submission cannot be redriven: {reason}")))
        }
        (None, Some(Answered::Missing)) => ("not_found", None),
        (None, None) => ("found", None),
    };
    DeadLetterAnswer {
        dead_letter_id: dead_letter.id,
        submission_id: Some(dead_letter.submission.0),
        cause_class: Some(dead_letter.cause_class),
        outcome: outcome.to_owned(),
        reason,
    }
}

fn not_found(id: Uuid) -> DeadLetterAnswer {
    let outcome = "not_found".to_owned();
    DeadLetterAnswer { dead_letter_id: id, submission_id: None, cause_class: None, outcome, reason: None }
}
