//! The list of handlers, which gives both the router and the OpenAPI document. Method and path are in each handler's
//! `#[utoipa::path]`; the right and the query are in its arguments.
//!
//! The callback endpoint is mounted separately.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::header::{CACHE_CONTROL, HeaderValue};
use actix_web::http::{ConnectionType, Method};
use actix_web::middleware::{Next, from_fn};
use actix_web::{HttpRequest, HttpResponse, ResponseError, Route, web};
use utoipa::openapi::HttpMethod;

use super::error::ApiError;
use super::signature::Signature;
use super::{
    Api, Permission, admin, cutover, feed, languages, listing, live_status, monitoring, own_events, problem_files,
    problems, reads, results, runs, submissions, tokens,
};

/// Makes [`endpoints`] and [`Documented`] from a list of `module => handler`. An operator action adds `as` and its
/// name in the audit log.
macro_rules! routes {
    ($($($module:ident)::+ => $handler:ident $(as $action:literal)?,)+) => {
        /// All routes. GET routes also answer HEAD.
        pub fn endpoints() -> Vec<Endpoint> {
            vec![$({
                use $($module::)+$handler;
                type Annotation = pastey::paste!($($module::)+[<__path_ $handler>]);
                Endpoint::of::<Annotation>(|route| route.to($handler), || Signature::of($handler), &[$($action)?])
            }),+]
        }

        /// The routes as a part of the OpenAPI document.
        #[derive(utoipa::OpenApi)]
        #[openapi(paths($($($module::)+$handler),+))]
        pub(super) struct Documented;
    };
}

// The first path that matches wins. `{id}:cancel` must precede `{id}`, which would take the verb as part of the id.
routes! {
    submissions => submit,
    listing => list,
    listing => count,
    admin::submissions => resolve_ids,
    results => list_results,
    results => download_results,
    submissions => submit_batch,
    own_events => publish_event,
    admin::submissions => cancel_own,
    reads => read,
    feed => read_result,
    live_status => sign_url,
    live_status => follow,
    live_status => preflight,
    feed => list_events,
    languages => list_languages,
    problems => read_problem,
    runs => start_run,
    runs => cancel_run,
    runs => read_run,
    cutover => cancel_key as "key.cancel",
    cutover => attach,
    admin::cutover => read,
    admin::cutover => update as "cutover.change",
    admin::cutover => differences,
    admin::problems => list,
    admin::problems => upload as "problem.upload",
    admin::problems => read,
    admin::problem_actions => set_limits as "problem.upload",
    admin::problem_actions => restore as "problem.upload",
    admin::problem_actions => delete as "problem.delete",
    admin::problem_actions => preview_deletion,
    admin::problem_data => case,
    admin::problem_data => zip,
    admin::verifications => start_verification as "problem.verify",
    admin::verifications => stop_verification as "problem.stop_verification",
    admin::verifications => stop_verifications as "problem.stop_verification",
    admin::verifications => store_time_limit as "problem.upload",
    admin::verifications => read_verification,
    admin::gradings => grade as "problem.grade",
    admin::gradings::stored => list_gradings,
    admin::gradings::stored => read_grading,
    admin::gradings::stored => confirm_grading as "grading.confirm",
    admin::gradings::stored => rejudge_grading as "grading.rejudge",
    admin::gradings::stored => fill_gradebook,
    admin::gradings::stored => remove_student as "grading.remove",
    admin::gradings::stored => delete_grading as "grading.delete",
    admin::readers => list,
    admin::readers => forget as "reader.forget",
    admin::bulk => redrive as "submissions.redrive",
    admin::bulk => cancel as "submissions.cancel",
    admin::exclusions => exclude_submissions as "submission.exclude",
    admin::exclusions => include_submissions as "submission.include",
    admin::exclusions => exclude_submission as "submission.exclude",
    admin::exclusions => include_submission as "submission.include",
    admin::disqualifications => disqualify_user as "user.disqualify",
    admin::disqualifications => reinstate_user as "user.reinstate",
    admin::disqualifications => list,
    admin::submissions => redrive as "submission.redrive",
    admin::submissions => rejudge as "submission.rejudge",
    admin::submissions => cancel as "submission.cancel",
    admin::judgings => list,
    admin::submission_webhooks => list_submission_webhooks,
    admin::submission_texts => request,
    admin::submission_texts => source,
    admin::submission_texts => report,
    admin::sources => export as "sources.export",
    admin::dead_letter_actions => redrive_dead_letters as "dead_letters.redrive",
    admin::dead_letter_actions => dismiss as "dead_letters.dismiss",
    admin::dead_letter_reads => list,
    admin::dead_letter_reads => read,
    admin::dead_letter_reads => groups,
    admin::quarantine => list,
    admin::quarantine => skip as "outbox.skip",
    admin::quarantine => repair as "outbox.repair",
    admin::quarantine => read,
    admin::batches => make as "rejudge_batch.create",
    admin::batches => list,
    admin::batches => pause as "rejudge_batch.pause",
    admin::batches => resume as "rejudge_batch.resume",
    admin::batches => cancel as "rejudge_batch.cancel",
    admin::shadows => apply as "rejudge_batch.apply",
    admin::shadows => differences,
    admin::shadows => list_items,
    admin::shadows => cancel_items as "rejudge_batch.cancel_items",
    admin::batches => read,
    admin::replays => make as "event_replay.create",
    admin::replays => list,
    admin::replays => cancel as "event_replay.cancel",
    admin::replays => read,
    admin::statistics => read,
    admin::lanes => list,
    admin::lanes => pause as "lane.pause",
    admin::lanes => resume as "lane.resume",
    admin::lanes => set as "lane.set",
    admin::actors => restart as "actor.restart",
    admin::actors => crash as "actor.crash",
    admin::actors => list,
    admin::outbox => summary,
    admin::outbox => rows,
    admin::outbox => read,
    admin::streams => list,
    admin::streams => instances,
    admin::data_losses => list,
    admin::data_losses => missing,
    admin::audit => list,
    admin::erasure => erase as "user.erase",
    admin::webhooks => create as "webhook.create",
    admin::webhooks => list,
    admin::webhooks => enable as "webhook.enable",
    admin::webhooks => disable as "webhook.disable",
    admin::webhooks => send_test as "webhook.test",
    admin::webhooks => rotate as "webhook.rotate",
    admin::webhooks => repeat as "webhook.repeat",
    admin::webhooks => discard as "webhook.discard",
    admin::webhooks => list_deliveries,
    admin::webhooks => read,
    admin::webhooks => update as "webhook.update",
    admin::webhooks => delete as "webhook.delete",
    tokens => read_caller,
    tokens => make as "token.create",
    tokens => list,
    tokens => rotate as "token.rotate",
    tokens => set_token as "token.set",
    tokens => revoke as "token.revoke",
    problem_files => download_problem_file,
    monitoring => status,
    monitoring => healthz,
    monitoring => readyz,
    monitoring => metrics,
    monitoring => openapi_json,
}

/// One method on one path.
#[derive(Clone, Debug)]
pub struct Endpoint {
    pub method: Method,
    /// With parameters in braces.
    pub path: String,
    /// Its name in the audit log, if it's an operator action.
    pub action: Option<&'static str>,
    mount: fn(Route) -> Route,
    pub(super) signature: fn() -> Signature,
}

impl Endpoint {
    /// `P` is the type that `#[utoipa::path]` generates for the handler.
    fn of<P: utoipa::Path>(
        mount: fn(Route) -> Route,
        signature: fn() -> Signature,
        action: &[&'static str],
    ) -> Endpoint {
        let method = match P::methods().first() {
            Some(HttpMethod::Post) => Method::POST,
            Some(HttpMethod::Put) => Method::PUT,
            Some(HttpMethod::Patch) => Method::PATCH,
            Some(HttpMethod::Delete) => Method::DELETE,
            Some(HttpMethod::Options) => Method::OPTIONS,
            _ => Method::GET,
        };
        Endpoint { method, path: P::path(), action: action.first().copied(), mount, signature }
    }

    /// What the caller's token must allow; `None` if the route needs no token.
    pub fn permission(&self) -> Option<Permission> {
        (self.signature)().permission
    }
}

/// Mounts the API, with 404 for any other path.
pub fn configure(config: &mut web::ServiceConfig, api: web::Data<Api>) {
    config.app_data(api);
    mount(config);
    config.default_service(web::to(no_such_route));
}

/// Mounts only `/healthz`, `/readyz` and `/metrics`, none of which needs a token here.
pub fn configure_probes(config: &mut web::ServiceConfig, api: web::Data<Api>) {
    config.app_data(api);
    for endpoint in endpoints().iter().filter(|endpoint| ["/healthz", "/readyz"].contains(&&*endpoint.path)) {
        config.service(resource(&[endpoint]));
    }
    config.route("/metrics", web::get().to(monitoring::metrics_without_token));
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
    let path = endpoints.first().map_or("", |endpoint| &endpoint.path);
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
