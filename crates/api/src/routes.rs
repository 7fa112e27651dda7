//! The route table. Routes are mounted from it, and the OpenAPI document is tested against it.
//!
//! The callback endpoint is mounted separately.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::header::{CACHE_CONTROL, HeaderValue};
use actix_web::http::{ConnectionType, Method};
use actix_web::middleware::{Next, from_fn};
use actix_web::{HttpRequest, HttpResponse, ResponseError, Route, web};

use super::error::ApiError;
use super::{Api, admin, feed, listing, live_status, ops, reads, submissions, tokens};

/// One method on one path.
#[derive(Clone, Debug)]
pub struct Endpoint {
    /// The method.
    pub method: Method,
    /// The path, with parameters in braces.
    pub path: &'static str,
    mount: fn(Route) -> Route,
}

/// All routes. GET routes also answer HEAD.
pub fn endpoints() -> Vec<Endpoint> {
    let get = |path, mount| Endpoint { method: Method::GET, path, mount };
    let post = |path, mount| Endpoint { method: Method::POST, path, mount };
    vec![
        post("/v1/submissions", |route| route.to(submissions::submit)),
        get("/v1/submissions", |route| route.to(listing::list)),
        get("/v1/submissions:count", |route| route.to(listing::count)),
        post("/v1/submissions:batch", |route| route.to(submissions::submit_batch)),
        post("/v1/events", |route| route.to(super::own_events::publish_event)),
        // Must precede the route without a verb, which would parse the verb as part of the id.
        post("/v1/submissions/{id}:cancel", |route| route.to(admin::submissions::cancel_own)),
        get("/v1/submissions/{id}", |route| route.to(reads::read)),
        get("/v1/submissions/{id}/results/{generation}", |route| route.to(feed::read_result)),
        get("/v1/submissions/{id}/live-url", |route| route.to(live_status::sign_url)),
        get("/v1/submissions/{id}/live", |route| route.to(live_status::follow)),
        Endpoint {
            method: Method::OPTIONS,
            path: "/v1/submissions/{id}/live",
            mount: |route| route.to(live_status::preflight),
        },
        get("/v1/events", |route| route.to(feed::list_events)),
        post("/v1/keys:cancel", |route| route.to(super::cutover::cancel_key)),
        post("/v1/old-verdicts", |route| route.to(super::cutover::attach)),
        get("/v1/admin/cutover", |route| route.to(admin::cutover::read)),
        Endpoint { method: Method::PATCH, path: "/v1/admin/cutover", mount: |route| route.to(admin::cutover::update) },
        get("/v1/admin/cutover/differences", |route| route.to(admin::cutover::differences)),
        get("/v1/admin/readers", |route| route.to(admin::readers::list)),
        Endpoint {
            method: Method::DELETE,
            path: "/v1/admin/readers/{name}",
            mount: |route| route.to(admin::readers::forget),
        },
        post("/v1/admin/submissions:redrive", |route| route.to(admin::many::redrive)),
        post("/v1/admin/submissions:cancel", |route| route.to(admin::many::cancel)),
        post("/v1/admin/submissions:exclude", |route| route.to(admin::exclusions::exclude_submissions)),
        post("/v1/admin/submissions:include", |route| route.to(admin::exclusions::include_submissions)),
        post("/v1/admin/submissions/{id}:exclude", |route| route.to(admin::exclusions::exclude_submission)),
        post("/v1/admin/submissions/{id}:include", |route| route.to(admin::exclusions::include_submission)),
        post("/v1/admin/submissions/{id}:redrive", |route| route.to(admin::submissions::redrive)),
        post("/v1/admin/submissions/{id}:rejudge", |route| route.to(admin::submissions::rejudge)),
        post("/v1/admin/submissions/{id}:cancel", |route| route.to(admin::submissions::cancel)),
        get("/v1/admin/submissions/{id}/request", |route| route.to(admin::texts::request)),
        get("/v1/admin/submissions/{id}/source", |route| route.to(admin::texts::source)),
        get("/v1/admin/submissions/{id}/report", |route| route.to(admin::texts::report)),
        post("/v1/admin/dead-letters:redrive", |route| route.to(admin::dead_letter_redrives::redrive_dead_letters)),
        post("/v1/admin/dead-letters:dismiss", |route| route.to(admin::dismissals::dismiss)),
        get("/v1/admin/dead-letters", |route| route.to(admin::dead_letter_reads::list)),
        get("/v1/admin/dead-letters/{id}", |route| route.to(admin::dead_letter_reads::read)),
        get("/v1/admin/dead-letter-groups", |route| route.to(admin::dead_letter_reads::groups)),
        get("/v1/admin/quarantine", |route| route.to(admin::quarantine::list)),
        post("/v1/admin/quarantine:skip", |route| route.to(admin::quarantine::skip)),
        post("/v1/admin/quarantine/{id}:repair", |route| route.to(admin::quarantine::repair)),
        get("/v1/admin/quarantine/{id}", |route| route.to(admin::quarantine::read)),
        post("/v1/admin/rejudge-batches", |route| route.to(admin::batches::make)),
        get("/v1/admin/rejudge-batches", |route| route.to(admin::batches::list)),
        post("/v1/admin/rejudge-batches/{id}:pause", |route| route.to(admin::batches::pause)),
        post("/v1/admin/rejudge-batches/{id}:resume", |route| route.to(admin::batches::resume)),
        post("/v1/admin/rejudge-batches/{id}:cancel", |route| route.to(admin::batches::cancel)),
        post("/v1/admin/rejudge-batches/{id}:apply", |route| route.to(admin::shadows::apply)),
        get("/v1/admin/rejudge-batches/{id}/differences", |route| route.to(admin::shadows::differences)),
        get("/v1/admin/rejudge-batches/{id}", |route| route.to(admin::batches::read)),
        post("/v1/admin/event-replays", |route| route.to(admin::replays::make)),
        get("/v1/admin/event-replays", |route| route.to(admin::replays::list)),
        post("/v1/admin/event-replays/{id}:cancel", |route| route.to(admin::replays::cancel)),
        get("/v1/admin/event-replays/{id}", |route| route.to(admin::replays::read)),
        get("/v1/admin/statistics", |route| route.to(admin::statistics::read)),
        get("/v1/admin/lanes", |route| route.to(admin::lanes::list)),
        post("/v1/admin/lanes/{name}:pause", |route| route.to(admin::lanes::pause)),
        post("/v1/admin/lanes/{name}:resume", |route| route.to(admin::lanes::resume)),
        Endpoint { method: Method::PATCH, path: "/v1/admin/lanes/{name}", mount: |route| route.to(admin::lanes::set) },
        post("/v1/admin/actors/{name}:restart", |route| route.to(admin::actors::restart)),
        post("/v1/admin/actors/{name}:crash", |route| route.to(admin::actors::crash)),
        get("/v1/admin/actors", |route| route.to(admin::actors::list)),
        get("/v1/admin/outbox", |route| route.to(admin::outbox::summary)),
        get("/v1/admin/outbox/rows", |route| route.to(admin::outbox::rows)),
        get("/v1/admin/outbox/rows/{id}", |route| route.to(admin::outbox::read)),
        get("/v1/admin/streams", |route| route.to(admin::streams::list)),
        get("/v1/admin/instances", |route| route.to(admin::streams::instances)),
        get("/v1/admin/data-losses", |route| route.to(admin::data_losses::list)),
        get("/v1/admin/data-losses/{id}/submissions", |route| route.to(admin::data_losses::missing)),
        get("/v1/admin/audit", |route| route.to(admin::audit::list)),
        post("/v1/admin/webhooks", |route| route.to(admin::webhooks::create)),
        get("/v1/admin/webhooks", |route| route.to(admin::webhooks::list)),
        post("/v1/admin/webhooks/{name}:enable", |route| route.to(admin::webhooks::enable)),
        post("/v1/admin/webhooks/{name}:disable", |route| route.to(admin::webhooks::disable)),
        post("/v1/admin/webhooks/{name}:test", |route| route.to(admin::webhooks::send_test)),
        post("/v1/admin/webhooks/{name}:rotate", |route| route.to(admin::webhooks::rotate)),
        post("/v1/admin/webhooks/{name}:repeat", |route| route.to(admin::webhooks::repeat)),
        get("/v1/admin/webhooks/{name}/deliveries", |route| route.to(admin::webhooks::list_deliveries)),
        get("/v1/admin/webhooks/{name}", |route| route.to(admin::webhooks::read)),
        Endpoint {
            method: Method::PATCH,
            path: "/v1/admin/webhooks/{name}",
            mount: |route| route.to(admin::webhooks::update),
        },
        Endpoint {
            method: Method::DELETE,
            path: "/v1/admin/webhooks/{name}",
            mount: |route| route.to(admin::webhooks::delete),
        },
        post("/v1/admin/tokens", |route| route.to(tokens::make)),
        get("/v1/admin/tokens", |route| route.to(tokens::list)),
        post("/v1/admin/tokens/{name}:rotate", |route| route.to(tokens::rotate)),
        Endpoint { method: Method::PATCH, path: "/v1/admin/tokens/{name}", mount: |route| route.to(tokens::set_token) },
        Endpoint { method: Method::DELETE, path: "/v1/admin/tokens/{name}", mount: |route| route.to(tokens::revoke) },
        get("/v1/status", |route| route.to(ops::status)),
        get("/healthz", |route| route.to(ops::healthz)),
        get("/readyz", |route| route.to(ops::readyz)),
        get("/metrics", |route| route.to(ops::metrics)),
        get("/openapi.json", |route| route.to(ops::openapi_json)),
    ]
}

/// Mounts the API, with 404 for any other path.
pub fn configure(config: &mut web::ServiceConfig, api: web::Data<Api>) {
    config.app_data(api);
    mount(config);
    config.default_service(web::to(no_such_route));
}

/// Mounts the API's routes.
pub fn mount(config: &mut web::ServiceConfig) {
    let endpoints = endpoints();
    for (at, endpoint) in endpoints.iter().enumerate() {
        if endpoints[..at].iter().all(|earlier| earlier.path != endpoint.path) {
            let same_path: Vec<&Endpoint> = endpoints.iter().filter(|other| other.path == endpoint.path).collect();
            config.service(resource(&same_path));
        }
    }
}

fn resource(endpoints: &[&Endpoint]) -> impl actix_web::dev::HttpServiceFactory + 'static {
    let path = endpoints.first().map_or("", |endpoint| endpoint.path);
    let mut resource = web::resource(path);
    let mut allowed = Vec::new();
    for endpoint in endpoints {
        resource = resource.route((endpoint.mount)(web::method(endpoint.method.clone())));
        allowed.push(endpoint.method.clone());
        if endpoint.method == Method::GET {
            resource = resource.route((endpoint.mount)(web::head()));
            allowed.push(Method::HEAD);
        }
    }
    let refuse = move || std::future::ready(ApiError::MethodNotAllowed(allowed.clone()).error_response());
    resource.default_service(web::to(refuse)).wrap(from_fn(add_common_headers))
}

async fn no_such_route(api: web::Data<Api>, _: HttpRequest) -> HttpResponse {
    let mut response = ApiError::NoSuchRoute.error_response();
    if api.registry.draining() {
        response.head_mut().set_connection_type(ConnectionType::Close);
    }
    response
}

/// Middleware: forbids caching, counts the request as in flight, and closes connections while draining so that callers
/// move to another replica.
pub async fn add_common_headers(
    request: ServiceRequest,
    next: Next<impl MessageBody>,
) -> Result<ServiceResponse<impl MessageBody>, actix_web::Error> {
    let api = request.app_data::<web::Data<Api>>().cloned();
    let _in_flight = api.as_ref().map(|api| api.in_flight.enter());
    let mut response = super::refusals::watch(request, next).await?;
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if api.is_some_and(|api| api.registry.draining()) {
        response.response_mut().head_mut().set_connection_type(ConnectionType::Close);
    }
    Ok(response)
}
