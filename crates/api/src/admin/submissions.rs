//! `POST /v1/admin/submissions/{id}:redrive`, `:rejudge`, `:cancel`, and `POST /v1/submissions/{id}:cancel` for the site's backend.
//! `GET /v1/submissions:resolve` finds the IDs for them.

use actix_web::{HttpResponse, web};
use judge_relay_operations::common::fields::id_problem;
use judge_relay_operations::operator::rejudge::{self, Rejudge, Rejudged};
use judge_relay_operations::operator::submissions::single;
use judge_relay_operations::reports::submissions::selection::{RESOLVED_MAX, ResolvedIds, resolve_all};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::State;
use judge_relay_store::operator::cancel::Canceller;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::id_in;
use crate::auth::{Caller, Permission};
use crate::call::{Call, Operate, Read, Reply, Submit};
use crate::idempotency::{REPLAYED, optional_key};
use crate::openapi_routes::REPORT_REFUSED;
use crate::query::{QueryString, problem, query};
use crate::{Api, ApiError, reads};

/// The result of a redrive.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RedriveAnswer {
    /// The submission.
    pub id: Uuid,
    /// `redriven` means that the submission is pending again, with a fresh retry budget. `released` means that it
    /// wasn't parked, but its quarantined rows were requeued.
    #[schema(example = "redriven")]
    pub outcome: String,
    /// The URL of the submission.
    pub status_url: String,
}

/// The result of a rejudge request.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RejudgeAnswer {
    /// The submission.
    pub id: Uuid,
    /// The new generation. The previous verdict stays in place until the new one arrives.
    pub generation: i32,
    /// The URL of the submission.
    pub status_url: String,
}

/// The result of a cancellation.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct CancelAnswer {
    /// The submission.
    pub id: Uuid,
    /// The generation that won't be judged.
    pub cancelled_generation: i32,
    /// `cancelled`, or `judged` if a rejudge was canceled and the previous verdict still stands.
    #[schema(value_type = String, example = "cancelled")]
    pub state: State,
    /// The URL of the submission.
    pub status_url: String,
}

query! {
    /// Which submissions.
    pub struct ResolveQuery {
        /// A submission's ID, its external ID or the last 12 digits of its ID. You can give up to 20 by repeating the
        /// parameter
        #[param(value_type = Option<Vec<String>>)]
        id: Option<String> = id(),
    }
}

/// Returns the IDs of submissions that you name the way that commands accept. A complete ID is returned even if the
/// submission doesn't exist.
#[utoipa::path(
    get, path = "/v1/submissions:resolve", tag = "submissions",
    responses(
        (status = 200, description = "The IDs", body = ResolvedIds),
        (status = 409, description = "A value doesn't match exactly one submission"),
        (status = 503, description = REPORT_REFUSED),
    ),
)]
pub async fn resolve_ids(call: Call<Read>, query: QueryString<ResolveQuery>) -> Reply {
    let mut query = query.raw;
    let mut texts = query.take_repeated("id");
    texts.extend(query.read::<ResolveQuery>()?.id);
    let too_many = format!("must be given at most {RESOLVED_MAX} times; split the request");
    let broken = texts.iter().find_map(|text| id_problem(text));
    if let Some(rule) = broken.or((texts.len() > RESOLVED_MAX).then_some(&too_many)) {
        return Err(ApiError::Invalid(vec![problem("id", rule)]));
    }
    let answer = async { Ok(HttpResponse::Ok().json(ResolvedIds { ids: resolve_all(call.session(), &texts).await? })) };
    call.api.searches.run(&call.api, Box::pin(answer)).await
}

/// Retries a parked submission in the same generation, with a fresh retry budget. Any quarantined rows are requeued.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:redrive", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The submission was requeued", body = RedriveAnswer),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 409, description = "The submission isn't parked"),
    ),
)]
pub async fn redrive(call: Call<Operate>, id: web::Path<String>) -> Reply {
    let id = SubmissionId(id_in(&id, "submission")?);
    let outcome = single::redrive(call.session(), id).await?.outcome().to_owned();
    (call.api.wake)();
    Ok(HttpResponse::Ok().json(RedriveAnswer { id: id.0, outcome, status_url: reads::url_of(id) }))
}

/// Rejudges a submission in a new generation. The current verdict and the counters don't change until the new verdict
/// arrives.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:rejudge", tag = "operators",
    params(
        ("id" = Uuid, Path, description = "The submission's ID"),
        ("Idempotency-Key" = Option<String>, Header,
            description = "1 to 255 visible ASCII characters. If you resend the same key and body for the same \
                submission, you get the original rejudge"),
    ),
    request_body(content = Option<Rejudge>),
    responses(
        (status = 202,
         description = "The new generation is committed and queued for judging", body = RejudgeAnswer, headers(
            ("Idempotency-Replayed" = bool, description = "Present if an earlier request started the rejudge"),
        )),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 409,
            description = "The submission's request isn't stored, a concurrent rejudge came first, or the key was \
                already used for a different rejudge"),
        (status = 422, description = "The body or the patched request is invalid. The response lists every error"),
    ),
)]
pub async fn rejudge(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    let id = SubmissionId(id_in(&id, "submission")?);
    let input = call.optional_command(body).await?;
    let Rejudged { generation, is_new } =
        rejudge::rejudge(call.session(), id, input, optional_key(&call.request)).await?;
    (call.api.wake)();
    let mut response = HttpResponse::Accepted();
    if !is_new {
        response.insert_header((REPLAYED, "true"));
    }
    Ok(response.json(RejudgeAnswer { id: id.0, generation: generation.0, status_url: reads::url_of(id) }))
}

/// Cancels a submission or its rejudge before the verdict arrives. The counters and any previous verdict stay
/// unchanged.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:cancel", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The submission won't be judged", body = CancelAnswer),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 409, description = "The submission is already judged or canceled"),
    ),
)]
pub async fn cancel(call: Call<Operate>, id: web::Path<String>) -> Reply {
    withdraw(&call.api, &call.caller, &id, Canceller::Operator).await
}

query! {
    /// The condition of a cancel.
    pub struct CancelQuery {
        /// Reject the request if the submission has a verdict, so that a rejudge is never canceled. This is true by
        /// default, and only an operator or admin can set it to false
        only_unjudged: Option<bool> = boolean(),
    }
}

/// Cancels a submission in the token's tenant before its verdict arrives.
#[utoipa::path(
    post, path = "/v1/submissions/{id}:cancel", tag = "submissions",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The submission won't be judged", body = CancelAnswer),
        (status = 403, description = "The token's role can't submit, or can't set `only_unjudged` to false"),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 409, description = "The submission already has a verdict or has been canceled"),
    ),
)]
pub async fn cancel_own(call: Call<Submit>, id: web::Path<String>, query: QueryString<CancelQuery>) -> Reply {
    let CancelQuery { only_unjudged } = query.read_lenient()?;
    let canceller = if only_unjudged.unwrap_or(true) {
        Canceller::Client
    } else {
        call.caller.must(Permission::Operate)?;
        Canceller::Operator
    };
    withdraw(&call.api, &call.caller, &id, canceller).await
}

async fn withdraw(api: &Api, caller: &Caller, id: &str, canceller: Canceller) -> Reply {
    let id = SubmissionId(id_in(id, "submission")?);
    let withdrawn = single::cancel(api.session(caller), id, canceller).await?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(CancelAnswer {
        id: id.0,
        cancelled_generation: withdrawn.generation.0,
        state: withdrawn.left.state,
        status_url: reads::url_of(id),
    }))
}
