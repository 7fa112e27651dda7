//! The layout around every page, and the security headers.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::StatusCode;
use actix_web::http::header::{
    CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use actix_web::middleware::Next;
use actix_web::{HttpResponse, HttpResponseBuilder};
use maud::{DOCTYPE, Markup, html};
use url::form_urlencoded::byte_serialize;

use super::assets::address;
use super::context::{PageContext, root, with_query};
use super::counts::Counts;
use super::labels::{Label as L, Language, script_labels};
use super::manual;
use super::navigation::{self, icon};
use super::parts::verbatim;
use super::preferences::Preferences;
use super::tenants::Tenants;

/// The content security policy: no inline code, no other origins, no framing.
pub(super) const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The content of a page.
pub(super) struct Page {
    /// The title.
    pub(super) title: String,
    /// The main content.
    pub(super) body: Markup,
    /// Whether the page gets live updates. Lists do not, so that rows do not move under the pointer.
    pub(super) is_live: bool,
    /// Not 200 if the page explains a refusal.
    pub(super) status: StatusCode,
}

impl Page {
    /// A static page.
    pub(super) fn still(title: impl Into<String>, body: Markup) -> Page {
        Page { title: title.into(), body, is_live: false, status: StatusCode::OK }
    }

    /// A page with live updates.
    pub(super) fn live(title: impl Into<String>, body: Markup) -> Page {
        Page { title: title.into(), body, is_live: true, status: StatusCode::OK }
    }
}

/// The security headers of everything below `/dashboard`.
pub(super) async fn guarded(
    request: ServiceRequest,
    next: Next<impl MessageBody>,
) -> Result<ServiceResponse<impl MessageBody>, actix_web::Error> {
    let mut response = next.call(request).await?;
    let headers = response.headers_mut();
    // Only the manual's diagrams have their own.
    if !headers.contains_key(CONTENT_SECURITY_POLICY) {
        headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    }
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    headers.insert(VARY, HeaderValue::from_static("Accept, Cookie"));
    Ok(response)
}

fn head(preferences: Preferences, page: &str, title: &str) -> Markup {
    let root = root(page);
    html! {
        head {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width, initial-scale=1";
            title { (title) " · judge-relay" }
            link rel="icon" href={ (root) (address("icon.svg")) };
            link rel="stylesheet" href={ (root) (address("desk.css")) };
            script src={ (root) (address("desk.js")) } defer data-words=(script_labels(preferences.language)) {}
        }
    }
}

/// The full document for a signed-in user. The wall screen has no navigation.
pub(super) fn document(context: &PageContext, page: &Page, counts: &Counts, tenants: &Tenants) -> Markup {
    let (preferences, is_wall) = (context.preferences, context.page == "wall");
    html! {
        (DOCTYPE)
        html lang=(preferences.language.word()) data-wall[is_wall] data-colours=[preferences.colours] {
            (head(preferences, &context.page, &page.title))
            body.frame data-form=(context.form_token) data-root=(root(&context.page)) data-offsets=(preferences.script_offsets())
                data-now=(context.now.timestamp_millis()) {
                a.skip href="#main" { (context.label(L::SkipToContent)) }
                header.top {
                    @if !is_wall { button.plain.menu popovertarget="menu" aria-label=(context.label(L::Menu)) { (icon("menu")) } }
                    a.brand href=(context.to("")) { img src={ (root(&context.page)) (address("icon.svg")) } alt="" width="22" height="22"; "judge-relay" }
                    @if !is_wall {
                        a #palette href=(context.to("submissions")) data-audit=(context.to("audit")) data-places=(context.to("places"))
                            aria-keyshortcuts="Control+K Meta+K" {
                            (icon("search")) span { (context.label(L::PaletteTitle)) } kbd aria-hidden="true" { "Ctrl K" }
                        }
                        a.badge.bad #urgent-count href={ (context.to("")) "#notices" } data-poll=(context.to("counts")) { (counts.urgent) }
                    }
                    (status(context, page))
                    @if !is_wall {
                        a #help href=(manual::address(&context.page, navigation::help(context))) target="_blank" data-command=(context.label(L::Manual)) {
                            (icon("help")) span { (context.label(L::Help)) }
                        }
                    }
                }
                @if !is_wall {
                    aside.side #menu popover aria-label=(context.label(L::Menu)) {
                        (navigation::links(context, counts)) (account(context, tenants))
                    }
                }
                div.work {
                    (tenants.warning(context))
                    main #main tabindex="-1" data-live=[page.is_live.then_some("")] { (page.body) }
                    @if !is_wall { (foot(preferences, &context.page, &here(context))) }
                }
                div #outdated role="alert" {}
                div #said role="status" {}
            }
        }
    }
}

/// How fresh the page is, and the time zone.
fn status(context: &PageContext, page: &Page) -> Markup {
    let preferences = context.preferences;
    let settings = context.to(&format!("settings?back={}", encoded(&here(context))));
    html! {
        p.live #live data-state=(if page.is_live { "on" } else { "still" }) {
            @if page.is_live { (context.label(L::Live)) } @else { (context.named(L::LoadedAt, &preferences.time_as(context.now, "%H:%M:%S"))) }
        }
        a #zone href=(settings) data-command=(context.label(L::DisplaySettings)) title=(context.label(L::DisplaySettings)) {
            (icon("clock")) span.skip { (context.label(L::TimeZone)) " " } (preferences.offset(context.now))
        }
    }
}

fn account(context: &PageContext, tenants: &Tenants) -> Markup {
    html! {
        div.account {
            div.who { b { (verbatim(&context.caller.name)) } span { (context.message(context.caller.role.as_str())) " · " (verbatim(&context.caller.tenant)) } }
            (tenants.chooser(context))
            form method="post" action={ (root(&context.page)) "sign-out" } {
                button.plain data-command=(context.label(L::Actions)) { (context.label(L::SignOut)) }
            }
        }
    }
}

/// The document for signing in, and for errors that leave no reader or no database for the menu. Choosing a
/// language or a theme leads `back` to that address.
pub(super) fn plain(preferences: &Preferences, page: &str, back: &str, body: &Markup) -> Markup {
    without_menu(preferences, page, back, preferences.label(L::DashboardTitle), body)
}

/// The document for a page of the manual, which is only in English.
pub(super) fn manual(preferences: &Preferences, page: &str, title: &str, content: &Markup) -> Markup {
    let body = html! {
        nav.tabs {
            a href=(root(page)) { (preferences.label(L::DashboardTitle)) }
            a href=(manual::address(page, manual::INDEX)) aria-current="true" { (preferences.label(L::Manual)) }
        }
        article.sheet.manual lang="en" { (content) }
    };
    without_menu(preferences, page, page, title, &body)
}

fn without_menu(preferences: &Preferences, page: &str, back: &str, title: &str, body: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang=(preferences.language.word()) data-colours=[preferences.colours] {
            (head(*preferences, page, title))
            body { div.alone { main #main { (body) } (foot(*preferences, page, back)) } }
        }
    }
}

fn here(context: &PageContext) -> String {
    with_query(&context.page, &context.query_text)
}

/// An address, encoded as the value of a parameter.
fn encoded(address: &str) -> String {
    byte_serialize(address.as_bytes()).collect()
}

fn foot(preferences: Preferences, page: &str, back: &str) -> Markup {
    let back = encoded(back);
    let to = |choice: &str| format!("{}look?{choice}&to={back}", root(page));
    html! {
        footer {
            span translate="no" { "judge-relay " (judge_relay_base::version::get()) }
            a href=(manual::address(page, manual::INDEX)) { (preferences.label(L::Manual)) }
            span {
                @for language in Language::ALL {
                    @if language == preferences.language { b { (language.name()) } } @else {
                        a href=(to(&format!("language={}", language.word()))) lang=(language.word()) data-command=(preferences.label(L::DisplayLanguage)) { (language.name()) }
                    }
                    " "
                }
            }
            span {
                @for (word, label) in [("light", L::Light), ("dark", L::Dark), ("system", L::AsTheSystem)] {
                    @if preferences.colours.unwrap_or("system") == word { b { (preferences.label(label)) } } @else {
                        a href=(to(&format!("colours={word}"))) data-command=(preferences.label(L::Theme)) { (preferences.label(label)) }
                    }
                    " "
                }
            }
        }
    }
}

/// A page that reloads itself. The second request is same-site, so the browser sends its cookies.
pub(super) fn reload_page() -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" { head { meta charset="utf-8"; meta http-equiv="refresh" content="0"; title { "judge-relay" } } body {} }
    }
}

pub(super) fn html_response(mut response: HttpResponseBuilder, document: String) -> HttpResponse {
    response.insert_header((CONTENT_TYPE, "text/html; charset=utf-8")).body(document)
}
