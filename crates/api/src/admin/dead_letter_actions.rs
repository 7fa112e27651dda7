//! `POST /v1/admin/dead-letters:redrive` and `:dismiss`.

use actix_web::{HttpResponse, web};
use judge_relay_operations::operator::dead_letters::{
    self, DeadLetterAnswer, DeadLetterPage, DismissDeadLetters, RedriveDeadLetters,
};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::dead_letter_reads::whose;
use crate::call::{Call, Operate, Reply};

/// The outcome for the dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = LettersAnswer)]
pub struct DeadLettersAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// The number of dead letters with this cause or, if you sent `ids`, the number that you listed.
    pub matched: i64,
    /// The number of submissions that were redriven.
    pub redriven: usize,
    /// The number of dead letters with this cause that are left for another request.
    pub left: i64,
    /// Only for a dry run by cause. To leave out dead letters that are written in the meantime, send this value as
    /// `before`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Uuid>,
    /// The outcome for each dead letter.
    pub items: Vec<DeadLetterAnswer>,
}

/// Redrives the submissions that the dead letters belong to. Resend the request until `left` is 0.
#[utoipa::path(
    post, path = "/v1/admin/dead-letters:redrive", tag = "operators",
    request_body(content = RedriveDeadLetters),
    responses((status = 200, description = "The outcome for each item", body = DeadLettersAnswer)),
)]
pub async fn redrive_dead_letters(call: Call<Operate>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    let page = dead_letters::redrive(call.session(), input).await?;
    (call.api.wake)();
    let (left, DeadLetterPage { dry_run, matched, done, items, before }) = (page.left(), page);
    Ok(HttpResponse::Ok().json(DeadLettersAnswer { dry_run, matched, redriven: done, left, before, items }))
}

/// The outcome for the dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DismissAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// The number of dead letters with this cause that can be dismissed or, if you sent `ids`, the number that you
    /// listed.
    pub matched: i64,
    /// The number of dead letters that were dismissed, or that would be in a dry run.
    pub dismissed: usize,
    /// The number of dead letters with this cause that are left for another request.
    pub left: i64,
    /// Only for a dry run by cause. To leave out dead letters that are written in the meantime, send this value as
    /// `before`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Uuid>,
    /// The outcome for each dead letter: `dismissed` (`found` in a dry run), `refused` or `not_found`.
    pub items: Vec<DeadLetterAnswer>,
}

/// Dismisses dead letters. You can't dismiss the dead letter of a parked submission, so redrive, rejudge or cancel the
/// submission instead.
#[utoipa::path(
    post, path = "/v1/admin/dead-letters:dismiss", tag = "operators",
    request_body(content = DismissDeadLetters),
    responses((status = 200, description = "The outcome for each item", body = DismissAnswer)),
)]
pub async fn dismiss(call: Call<Operate>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    let page = dead_letters::dismiss(call.session(), whose(&call.caller), input).await?;
    let (left, DeadLetterPage { dry_run, matched, done, items, before }) = (page.left(), page);
    Ok(HttpResponse::Ok().json(DismissAnswer { dry_run, matched, dismissed: done, left, before, items }))
}
