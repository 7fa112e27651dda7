//! The routes for the judge's callbacks. CallbackVerifier decides, and this module turns its decision into HTTP.
//!
//! 2xx: stored. 404: not authentic, for whatever reason. 503: not stored, and the judge retries. It never
//! redirects. A refusal closes the connection.

use actix_web::http::header;
use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_protocol::CallbackKind;
use judge_relay_protocol::link::{NO_SUCH_CALLBACK, NOT_STORED};
use uuid::Uuid;

use crate::actors::NotStored;
use crate::actors::delivery::callback_verifier::CallbackCheck;

/// Mounts the two callback routes and the route of the self-test.
pub fn configure(service: &mut web::ServiceConfig, check: web::Data<CallbackCheck>) {
    service
        .app_data(check)
        .route("/heng/update/{submission_id}/{judge_id}", web::post().to(update))
        .route("/heng/finish/{submission_id}/{judge_id}", web::post().to(finish))
        .route("/heng/proof/{key_id}/{question}", web::post().to(prove));
}

async fn prove(path: web::Path<(String, Uuid)>, check: web::Data<CallbackCheck>) -> HttpResponse {
    let (key_id, question) = path.into_inner();
    match check.proof(&key_id, question) {
        Some(proof) => HttpResponse::Ok().body(proof),
        None => HttpResponse::NotFound().body("no such key"),
    }
}

async fn update(
    request: HttpRequest,
    path: web::Path<(String, String)>,
    payload: web::Payload,
    check: web::Data<CallbackCheck>,
) -> HttpResponse {
    receive(&check, CallbackKind::Update, &request, &path, payload).await
}

async fn finish(
    request: HttpRequest,
    path: web::Path<(String, String)>,
    payload: web::Payload,
    check: web::Data<CallbackCheck>,
) -> HttpResponse {
    receive(&check, CallbackKind::Finish, &request, &path, payload).await
}

async fn receive(
    check: &CallbackCheck,
    kind: CallbackKind,
    request: &HttpRequest,
    (submission, judge_id): &(String, String),
    payload: web::Payload,
) -> HttpResponse {
    let Ok(callback) = check.authenticate(kind, submission, judge_id, request.query_string()) else {
        return HttpResponse::NotFound().force_close().body(NO_SUCH_CALLBACK);
    };
    judge_relay_api::limits::connections::authenticated(request);
    let length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    match check.store(callback, length, payload).await {
        Ok(_) => HttpResponse::Ok().finish(),
        // heng-controller sends the callback again after 30 to 70 seconds, whatever the response says.
        Err(NotStored) => {
            HttpResponse::ServiceUnavailable().force_close().insert_header((header::RETRY_AFTER, "30")).body(NOT_STORED)
        }
    }
}
