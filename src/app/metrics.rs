//! The metrics of the process as a whole: its version, its actors and its HTTP responses.

use std::sync::Arc;

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::middleware::Next;
use judge_relay_base::telemetry::METRICS;
use judge_relay_supervision::Registry;

/// Middleware: counts responses. A path that no route has is never a label, because clients choose it.
pub(super) async fn count_response(
    request: ServiceRequest,
    next: Next<impl MessageBody>,
) -> Result<ServiceResponse<impl MessageBody>, actix_web::Error> {
    let outcome = next.call(request).await;
    let (route, status) = match &outcome {
        Ok(response) => (response.request().match_pattern(), response.status()),
        Err(error) => (None, error.as_response_error().status_code()),
    };
    METRICS.http_responses_total.with_label_values(&[route.as_deref().unwrap_or("other"), status.as_str()]).inc();
    outcome
}

/// Renders the metrics, adding the registry's current state on each request.
pub(super) fn renderer(registry: Registry) -> Arc<dyn Fn() -> String + Send + Sync> {
    METRICS.build_info.with_label_values(&[crate::VERSION]).set(1);
    Arc::new(move || {
        for actor in registry.snapshot() {
            let is_up = matches!(actor.state, judge_relay_supervision::ActorState::Running);
            METRICS.actor_up.with_label_values(&[&actor.name]).set(i64::from(is_up));
            METRICS
                .actor_restarts
                .with_label_values(&[&actor.name])
                .set(i64::try_from(actor.restarts).unwrap_or(i64::MAX));
            if let Some(pass) = &actor.last_pass {
                METRICS.actor_last_pass_seconds.with_label_values(&[&actor.name]).set(pass.age_ms as f64 / 1e3);
            }
        }
        METRICS.render()
    })
}
