//! The browser session: an ordinary token in an `HttpOnly` cookie. It is checked on every request, so revoking the
//! token ends the session, and the server stores no sessions.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::header::{AUTHORIZATION, HOST, HeaderName, HeaderValue, LOCATION, ORIGIN, SET_COOKIE};
use actix_web::http::{Method, StatusCode};
use actix_web::middleware::Next;
use actix_web::{HttpRequest, HttpResponse, web};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use judge_relay_api::Api;
use judge_relay_api::auth::{Permission, holder};
use judge_relay_api::error::ApiError;
use judge_relay_config::host_of;
use serde::Deserialize;
use sha2::Sha256;
use subtle::ConstantTimeEq;

use super::context::with_query;
use super::labels::Label as L;
use super::layout::{self, html_response};
use super::preferences::{Preferences, cookie, return_path};
use super::sign_in;

const SESSION: &str = "judge-relay-session";
/// The CSRF header that every modifying request must carry. Only our own pages know its value.
pub(super) const FORM_HEADER: HeaderName = HeaderName::from_static("x-judge-relay-form");
const SEC_FETCH_SITE: &str = "sec-fetch-site";

/// The token of this browser's session.
fn token_of(request: &HttpRequest) -> Option<String> {
    let bytes = URL_SAFE_NO_PAD.decode(cookie(request, SESSION)?).ok()?;
    String::from_utf8(bytes).ok().filter(|token| !token.is_empty())
}

/// The CSRF token. It is derived from the session's token without revealing it, and is the same on every replica.
pub(super) fn form_token(request: &HttpRequest) -> Option<String> {
    let mut mac = Hmac::<Sha256>::new_from_slice(token_of(request)?.as_bytes()).ok()?;
    mac.update(b"judge-relay dashboard form");
    Some(hex::encode(mac.finalize().into_bytes()))
}

fn is_form_token(request: &HttpRequest, sent: Option<&[u8]>) -> bool {
    let expected = form_token(request);
    expected.is_some_and(|expected| sent.is_some_and(|sent| bool::from(expected.as_bytes().ct_eq(sent))))
}

/// Presents the session's token to the API as a bearer token. The request's own `Authorization` header is ignored,
/// because the dashboard serves only browsers.
pub(super) async fn as_bearer(
    mut request: ServiceRequest,
    next: Next<impl MessageBody>,
) -> Result<ServiceResponse<impl MessageBody>, actix_web::Error> {
    let token = token_of(request.request());
    request.headers_mut().remove(AUTHORIZATION);
    let header = token.and_then(|token| HeaderValue::from_str(&format!("Bearer {token}")).ok());
    if let Some(mut header) = header {
        header.set_sensitive(true);
        request.headers_mut().insert(AUTHORIZATION, header);
    }
    next.call(request).await
}

/// Refuses possible cross-site requests. A change must include a custom header, which another site can't send.
pub(super) async fn sent_by_our_pages(
    request: ServiceRequest,
    next: Next<impl MessageBody>,
) -> Result<ServiceResponse<impl MessageBody>, actix_web::Error> {
    let changes = !matches!(*request.method(), Method::GET | Method::HEAD);
    let sent = request.headers().get(FORM_HEADER).map(HeaderValue::as_bytes);
    if changes && token_of(request.request()).is_some() && !is_form_token(request.request(), sent) {
        return Err(ApiError::NotFromOurPages.into());
    }
    next.call(request).await
}

fn comes_from_elsewhere(request: &HttpRequest) -> bool {
    let site = request.headers().get(SEC_FETCH_SITE).map(HeaderValue::as_bytes);
    matches!(site, Some(b"cross-site" | b"same-site"))
}

/// Compares hosts only: proxies change the scheme and the port, and cookies ignore both.
fn has_foreign_origin(api: &Api, request: &HttpRequest) -> bool {
    let headers = request.headers();
    let host_in = |value: &HeaderValue| host_of(value.to_str().ok()?);
    let own = headers.get(HOST).and_then(host_in);
    headers.get_all(ORIGIN).any(|origin| match origin.as_bytes() {
        // Sent by sandboxed frames, but also by our own form if a proxy sets `Referrer-Policy: no-referrer`.
        b"null" => headers.get(SEC_FETCH_SITE).is_none_or(|site| site != "same-origin"),
        _ => !host_in(origin)
            .is_some_and(|host| own.as_ref() == Some(&host) || api.access.dashboard_hosts.contains(&host)),
    })
}

/// Browsers omit a `SameSite=Strict` cookie when following a link from a chat or mail. The page then reloads itself to get it.
pub(super) fn lost_its_cookie_on_the_way(request: &HttpRequest) -> bool {
    comes_from_elsewhere(request) && cookie(request, SESSION).is_none()
}

/// What the sign-in form sends.
#[derive(Deserialize)]
pub(super) struct SignIn {
    token: String,
    #[serde(default)]
    to: String,
}

/// Validates a token and stores it in the session cookie.
pub(super) async fn sign_in(api: web::Data<Api>, request: HttpRequest, form: web::Form<SignIn>) -> HttpResponse {
    if comes_from_elsewhere(&request) {
        return sign_in_page(&request, "", None);
    }
    if has_foreign_origin(&api, &request) {
        let mut page = sign_in_page(&request, "", Some(L::OriginIsForeign));
        *page.status_mut() = StatusCode::FORBIDDEN;
        return page;
    }
    let token = form.token.trim();
    // `to` is shown again if the token is refused.
    let refused = |problem| sign_in_page(&request, &form.to, Some(problem));
    match holder(&api, token).await {
        Ok(caller) if caller.may(Permission::ReadStatus) => {}
        Ok(_) => return refused(L::TokenIsAClients),
        Err(ApiError::Unauthenticated) => return refused(L::TokenIsUnknown),
        Err(_) => return refused(L::TokenCannotBeChecked),
    }
    let value = URL_SAFE_NO_PAD.encode(token);
    HttpResponse::SeeOther()
        .insert_header((SET_COOKIE, session_cookie(&api, &request, &value, "")))
        .insert_header((LOCATION, return_path(&form.to)))
        .finish()
}

/// Without `Path`, the cookie applies to this URL's directory as the browser sees it, including any proxy prefix.
fn session_cookie(api: &Api, request: &HttpRequest, value: &str, more: &str) -> String {
    let is_secure = api.secure_cookies || request.connection_info().scheme() == "https";
    let secure = if is_secure { "; Secure" } else { "" };
    format!("{SESSION}={value}; HttpOnly; SameSite=Strict{secure}{more}")
}

/// Forgets the token. It stays valid: revoke it if somebody else may have seen it.
///
/// This doesn't need the CSRF token, because that of an open page is out of date once another tab has signed in.
pub(super) async fn sign_out(api: web::Data<Api>, request: HttpRequest) -> HttpResponse {
    if comes_from_elsewhere(&request) || has_foreign_origin(&api, &request) {
        return super::error_page(&request, "", &ApiError::NotFromOurPages);
    }
    let mut response = HttpResponse::SeeOther();
    if cookie(&request, SESSION).is_some() {
        response.insert_header((SET_COOKIE, session_cookie(&api, &request, "", "; Max-Age=0")));
    }
    response.insert_header((LOCATION, "./")).finish()
}

/// Shows the sign-in form at the requested URL, and returns there afterwards.
pub(super) fn sign_in_page(request: &HttpRequest, page: &str, problem: Option<L>) -> HttpResponse {
    let preferences = Preferences::of(request);
    let is_page = request.method() != Method::POST;
    let to = with_query(page, if is_page { request.query_string() } else { "" });
    // The response to the form is served at `sign-in`, directly below the dashboard, whatever the target page is.
    let at = if is_page { page } else { "" };
    let document = layout::plain(&preferences, at, &to, &sign_in::form(&preferences, at, &to, problem));
    html_response(HttpResponse::Unauthorized(), document.into_string())
}
