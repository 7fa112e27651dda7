//! The web interface for operators, served at `/dashboard`. See this crate's README.md.
//!
//! The dashboard calls the regular API, which is mounted a second time under `/dashboard/api`. As a result, every
//! action is authorized and audited in one place.

mod assets;
mod chart;
mod chooser;
mod context;
mod counts;
mod csv;
mod download;
mod labels;
mod layout;
mod live;
mod manual;
mod messages;
mod navigation;
mod pages;
mod palette;
mod panels;
mod parts;
mod phrases;
mod preferences;
mod session;
mod sign_in;
mod tenants;
mod translations;
mod zone;

use actix_web::http::StatusCode;
use actix_web::http::header::{ACCEPT, LOCATION};
use actix_web::middleware::from_fn;
use actix_web::{HttpRequest, HttpResponse, Scope, web};
use judge_relay_api::error::ApiError;
use judge_relay_api::query::Query;
use judge_relay_api::{Api, listing, routes};

use self::context::{PageContext, in_time, link, with_query};
use self::counts::Counts;
use self::layout::html_response;
pub use self::panels::Panels;
use self::tenants::Tenants;

/// Mounts the pages, their assets, and the API for their buttons. They need the data of `judge_relay_api::configure`.
pub fn configure(config: &mut web::ServiceConfig, panels: web::Data<Panels>) {
    config.app_data(panels);
    config.service(web::resource("/").route(web::get().to(to_the_dashboard)).route(web::head().to(to_the_dashboard)));
    // Mounted separately, because only assets may be cached.
    config.service(web::resource("/dashboard/assets/{name}").route(web::get().to(assets::asset)));
    config.service(pages_and_actions());
}

fn pages_and_actions() -> Scope<
    impl actix_web::dev::ServiceFactory<
        actix_web::dev::ServiceRequest,
        Config = (),
        Response = actix_web::dev::ServiceResponse<impl actix_web::body::MessageBody>,
        Error = actix_web::Error,
        InitError = (),
    >,
> {
    let actions = web::scope("/api").configure(routes::mount).wrap(from_fn(session::sent_by_our_pages));
    let page = || web::resource("/{page:.*}").route(web::get().to(show)).route(web::head().to(show));
    web::scope("/dashboard")
        .route("", web::get().to(to_the_first_page))
        .route("/sign-in", web::post().to(session::sign_in))
        .route("/sign-out", web::post().to(session::sign_out))
        .route("/look", web::get().to(choose_preferences))
        .route("/translate", web::post().to(messages::translate))
        .service(web::resource("/manual/{path:.*}").route(web::get().to(manual::file)))
        .service(actions)
        .service(page())
        .wrap(from_fn(session::as_bearer))
        .wrap(from_fn(layout::guarded))
        .wrap(from_fn(routes::add_common_headers))
}

/// Not permanent, because a browser would remember that for whatever uses the port later.
fn redirect(to: &str) -> HttpResponse {
    HttpResponse::Found().insert_header((LOCATION, to)).finish()
}

async fn to_the_dashboard() -> HttpResponse {
    redirect("dashboard/")
}

/// Relative links need the slash.
async fn to_the_first_page() -> HttpResponse {
    HttpResponse::PermanentRedirect().insert_header((LOCATION, "dashboard/")).finish()
}

/// The path below `/dashboard/`. It stays encoded, because relative links count its slashes, and an id may contain one.
fn page_of(request: &HttpRequest) -> &str {
    request.path().splitn(3, '/').nth(2).unwrap_or_default()
}

/// Serves a page, or its live updates if the browser asks for server-sent events.
async fn show(api: web::Data<Api>, request: HttpRequest) -> HttpResponse {
    let page = page_of(&request).to_owned();
    let follows =
        request.headers().get(ACCEPT).is_some_and(|accept| accept.as_bytes() == live::EVENT_STREAM.as_bytes());
    if follows {
        return live::follow(api, request, page).await;
    }
    match &*page {
        // This address stays in the browser after a wrong token.
        "sign-in" => return redirect("./"),
        "manual" => return redirect(&manual::address(&page, manual::INDEX)),
        _ => {}
    }
    if session::lost_its_cookie_on_the_way(&request) {
        return html_response(HttpResponse::Ok(), layout::reload_page().into_string());
    }
    let response = if download::is_requested(&request) {
        download::respond(&api, &request, &page).await
    } else if page == "choices" {
        chooser::choices(&api, &request).await
    } else if page == "places" {
        palette::places(&api, &request).await
    } else {
        whole_page(&api, &request, &page).await
    };
    match response {
        Ok(response) => response,
        Err(ApiError::Unauthenticated) => session::sign_in_page(&request, &page, None),
        Err(error) => error_page(&request, &page, &error),
    }
}

async fn whole_page(api: &web::Data<Api>, request: &HttpRequest, page: &str) -> Result<HttpResponse, ApiError> {
    let Rendered { context, page, counts } = rendered(api, request, page).await?;
    let document = layout::document(&context, &page, &counts, &Tenants::read(&context).await);
    Ok(html_response(HttpResponse::build(page.status), document.into_string()))
}

async fn choose_preferences(request: HttpRequest) -> HttpResponse {
    preferences::choose(&request).unwrap_or_else(|error| error_page(&request, "", &error))
}

fn error_page(request: &HttpRequest, page: &str, error: &ApiError) -> HttpResponse {
    let preferences = preferences::Preferences::of(request);
    // The Overview link keeps the tenant, unless that may be what was rejected.
    let query = Query::parse(request.query_string());
    let tenant = query.single("tenant").ok().flatten().filter(|_| error.status() != StatusCode::FORBIDDEN);
    let problem = pages::problem(&preferences, page, &link(page, "", tenant), error);
    let document = layout::plain(&preferences, page, &with_query(page, request.query_string()), &problem);
    html_response(HttpResponse::build(error.status()), document.into_string())
}

/// A page, with what its frame needs.
struct Rendered {
    context: PageContext,
    page: layout::Page,
    counts: Counts,
}

/// Renders a page. One that refuses the reader's request keeps its frame.
async fn rendered(api: &web::Data<Api>, request: &HttpRequest, page: &str) -> Result<Rendered, ApiError> {
    let context = PageContext::open(api, request, page).await?;
    let counts = Counts::read(&context, pages::urgent_notices(&context));
    let (content, counts) = tokio::join!(content(&context), counts);
    let mut content = match content {
        Err(error) if error.status().is_client_error() => pages::refusal(&context, &error).await,
        other => other?,
    };
    content.body = maud::html! { (content.body) (counts.for_updates()) };
    Ok(Rendered { context, page: content, counts })
}

async fn content(context: &PageContext) -> Result<layout::Page, ApiError> {
    context.check_zone()?;
    let api = &context.api;
    let content = Box::pin(pages::page(context));
    match &*context.page {
        // This page has the queue and the time limit of its route.
        "results" => content.await,
        "submissions" if listing::is_search(&context.query) => api.searches.run(api, in_time(api, content)).await,
        _ => in_time(api, content).await,
    }
}
