//! Reports the requests that this replica refuses, with their causes: to the metrics, the status and the log.
//!
//! A replica that starts or shuts down is not ready, so its refusals show no fault, and do not reach the status.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::{Method, StatusCode};
use actix_web::middleware::Next;
use actix_web::web;
use judge_relay_base::telemetry::METRICS;
use judge_relay_operations::delivery::health;
use judge_relay_protocol::health::{HealthCause, StoreFault};
use judge_relay_store::StoreError;
use tokio::sync::Notify;

use super::limits::{lock, party};
use super::shared::actor::ActorLoops;
use super::{Api, ApiError};

/// The log has at most one line for each kind and cause in this time.
const SUM_UP_EVERY: Duration = Duration::from_secs(10);

tokio::task_local! {
    /// The answer to the caller does not carry the store's error, so it travels beside it.
    static STORE_ERROR: Cell<Option<StoreError>>;
}

/// The current request fails with this error. Does nothing outside a request.
pub(super) fn note_cause(error: &StoreError) {
    STORE_ERROR.try_with(|cause| cause.set(Some(error.clone()))).unwrap_or_default();
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum RequestKind {
    Submission,
    Other,
}

impl RequestKind {
    fn of(request: &ServiceRequest) -> RequestKind {
        let submits =
            request.method() == Method::POST && request.path().trim_end_matches(":batch").ends_with("/v1/submissions");
        if submits { RequestKind::Submission } else { RequestKind::Other }
    }

    const fn label(self) -> &'static str {
        match self {
            RequestKind::Submission => "submission",
            RequestKind::Other => "other",
        }
    }

    const fn plural(self) -> &'static str {
        match self {
            RequestKind::Submission => "submissions",
            RequestKind::Other => "requests other than submissions",
        }
    }
}

/// Calls the handler in the scope of its request, and reports how it has answered.
pub(super) async fn watch<Body: MessageBody>(
    request: ServiceRequest,
    next: Next<Body>,
) -> Result<ServiceResponse<Body>, actix_web::Error> {
    // The API below the dashboard passes here twice.
    let is_watched = STORE_ERROR.try_with(|_| ()).is_ok();
    let Some(api) = request.app_data::<web::Data<Api>>().filter(|_| !is_watched).cloned() else {
        return next.call(request).await;
    };
    let kind = RequestKind::of(&request);
    let was_starting = api.registry.on_hold().is_some();
    let call = async { (next.call(request).await, STORE_ERROR.with(Cell::take)) };
    let (response, store_error) = party::scope(STORE_ERROR.scope(Cell::new(None), call)).await;
    let (status, error) = match &response {
        Ok(response) => (response.status(), response.response().error()),
        Err(error) => (error.as_response_error().status_code(), Some(error)),
    };
    if status.is_success() && kind == RequestKind::Submission {
        api.health.accepted();
    }
    if !status.is_server_error() {
        return response;
    }
    let fault = match (error.and_then(|error| error.as_error()).and_then(ApiError::reached_limit), store_error) {
        (Some(limit), _) => Some(StoreFault { cause: HealthCause::Overloaded, detail: Some(limit.to_owned()) }),
        (None, error) => error.map(|error| health::of_postgres(&api.pool, &error)),
    };
    if let Some(fault) = fault.as_ref().filter(|_| status == StatusCode::SERVICE_UNAVAILABLE) {
        api.refusals.count(kind, fault);
    }
    if !was_starting && !api.registry.draining() {
        match (kind, fault) {
            (RequestKind::Submission, fault) => api.health.refused(fault.unwrap_or(HealthCause::Internal.into())),
            (RequestKind::Other, Some(StoreFault { cause: HealthCause::Overloaded, detail })) => {
                api.health.refused_read(detail);
            }
            (RequestKind::Other, _) => {}
        }
    }
    response
}

/// Counts the answers 503, and sums them up in the log. A line for each would add to the overload.
pub(super) struct RefusalLog {
    unlogged: Arc<Unlogged>,
}

#[derive(Default)]
struct Unlogged {
    sums: Mutex<BTreeMap<(RequestKind, HealthCause), Sum>>,
    added: Notify,
}

#[derive(Default)]
struct Sum {
    count: u64,
    last_detail: Option<String>,
}

impl RefusalLog {
    pub(super) fn new(actor: &mut ActorLoops) -> RefusalLog {
        let unlogged = Arc::new(Unlogged::default());
        let logged = Arc::clone(&unlogged);
        actor.add(async move |_| logged.log().await);
        RefusalLog { unlogged }
    }

    fn count(&self, kind: RequestKind, fault: &StoreFault) {
        METRICS.http_refused_total.with_label_values(&[kind.label(), &fault.cause.code()]).inc();
        let mut sums = lock(&self.unlogged.sums);
        let sum = sums.entry((kind, fault.cause)).or_default();
        sum.count += 1;
        sum.last_detail.clone_from(&fault.detail);
        self.unlogged.added.notify_one();
    }
}

impl Unlogged {
    async fn log(&self) -> Infallible {
        loop {
            self.added.notified().await;
            let sums = std::mem::take(&mut *lock(&self.sums));
            for ((kind, cause), Sum { count, last_detail }) in sums {
                let detail = last_detail.unwrap_or_default();
                log::warn!(
                    "{} answered with 503 in the last {SUM_UP_EVERY:?}: {count} ({}: {detail})",
                    kind.plural(),
                    cause.code()
                );
            }
            tokio::time::sleep(SUM_UP_EVERY).await;
        }
    }
}
