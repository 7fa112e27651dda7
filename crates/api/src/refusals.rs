//! Notes every submission that is answered with 5xx, with its cause, wherever in the request it failed.
//!
//! A replica that starts or shuts down is not ready, so its refusals show no fault, and are not noted.

use std::cell::Cell;

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::{Method, StatusCode};
use actix_web::middleware::Next;
use actix_web::web;
use judge_relay_protocol::health::HealthCause;
use judge_relay_store::StoreError;

use super::Api;

tokio::task_local! {
    /// The answer to the caller does not carry the store's error, so it travels beside it.
    static STORE_ERROR: Cell<Option<StoreError>>;
}

/// The current request fails with this error. Does nothing outside a submission.
pub(super) fn note_cause(error: &StoreError) {
    STORE_ERROR.try_with(|cause| cause.set(Some(error.clone()))).unwrap_or_default();
}

/// Calls the handler, and notes how it has answered a submission.
pub(super) async fn watch<Body: MessageBody>(
    request: ServiceRequest,
    next: Next<Body>,
) -> Result<ServiceResponse<Body>, actix_web::Error> {
    let submits =
        request.method() == Method::POST && request.path().trim_end_matches(":batch").ends_with("/v1/submissions");
    let Some(api) = request.app_data::<web::Data<Api>>().filter(|_| submits).cloned() else {
        return next.call(request).await;
    };
    let was_starting = api.registry.on_hold().is_some();
    let call = async { (next.call(request).await, STORE_ERROR.with(Cell::take)) };
    let (response, error) = STORE_ERROR.scope(Cell::new(None), call).await;
    let status =
        response.as_ref().map_or_else(|error| error.as_response_error().status_code(), ServiceResponse::status);
    if status.is_success() {
        api.health.accepted();
    } else if status.is_server_error() && !was_starting && !api.registry.draining() {
        api.health.refused(match error {
            Some(error) => judge_relay_operations::delivery::health::of_postgres(&api.pool, &error),
            None if status == StatusCode::SERVICE_UNAVAILABLE => HealthCause::Overloaded.into(),
            None => HealthCause::Internal.into(),
        });
    }
    response
}
