//! `/dashboard/manual/`: the manual that `build.rs` embeds. Its files keep their paths, so their relative links work.
//! Reading it takes neither a token nor PostgreSQL, because people need it most when one of those doesn't work.

mod links;
mod markdown;

use std::sync::OnceLock;

use actix_web::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use actix_web::{HttpRequest, HttpResponse, web};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use judge_relay_api::error::ApiError;
use maud::{Markup, html};
use sha2::{Digest, Sha256};

use crate::context::root;
use crate::layout::{self, POLICY, html_response};
use crate::parts::with_code;
use crate::preferences::Preferences;

/// The page that lists all others.
pub(crate) const INDEX: &str = "docs/README.md";

/// Each file's path in the repository, and its content.
const FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));
/// Anyone can ask for a page, so each is rendered only once.
static RENDERED: [OnceLock<Markup>; FILES.len()] = [const { OnceLock::new() }; FILES.len()];

fn position(path: &str) -> Option<usize> {
    FILES.iter().position(|(known, _)| *known == path)
}

fn text(position: usize) -> &'static str {
    str::from_utf8(FILES[position].1).unwrap_or_default()
}

fn title(position: usize) -> &'static str {
    text(position).lines().next().unwrap_or_default().trim_start_matches("# ")
}

/// The link from a page of the dashboard to a place in the manual, such as `docs/guides/api.md#submit`.
pub(crate) fn address(page: &str, place: &str) -> String {
    format!("{}manual/{place}", root(page))
}

/// Sends a page, a picture or an example.
pub(crate) async fn file(request: HttpRequest, path: web::Path<String>) -> HttpResponse {
    let page = crate::page_of(&request);
    if path.is_empty() {
        return crate::redirect(&address(page, INDEX));
    }
    let Some(position) = position(&path) else { return crate::error_page(&request, page, &ApiError::NoSuchRoute) };
    let mut response = HttpResponse::Ok();
    let content_type = match path.rsplit('.').next() {
        Some("md") => {
            let is_embedded = |path: &str| self::position(path).is_some();
            let content = RENDERED[position].get_or_init(|| markdown::render(&path, text(position), is_embedded));
            let document = layout::manual(&Preferences::of(&request), page, title(position), content);
            return html_response(response, document.into_string());
        }
        Some("svg") => {
            response.insert_header((CONTENT_SECURITY_POLICY, policy_of_diagram(text(position))));
            "image/svg+xml"
        }
        Some("png") => "image/png",
        _ => "text/plain; charset=utf-8",
    };
    response.insert_header((CONTENT_TYPE, content_type)).body(FILES[position].1)
}

/// A diagram may use its own style sheet, and no other.
fn policy_of_diagram(svg: &str) -> String {
    let styles = svg.split("<style>").nth(1).and_then(|rest| rest.split("</style>").next()).unwrap_or_default();
    POLICY.replace("style-src 'self'", &format!("style-src 'sha256-{}'", STANDARD.encode(Sha256::digest(styles))))
}

/// A message for this page of the dashboard. Where it gives the path of a page of the manual, that becomes a link.
pub(crate) fn with_links(page: &str, message: &str) -> Markup {
    let named = message.match_indices("docs/").find_map(|(start, _)| {
        let is_of_place = |letter: char| letter.is_ascii_alphanumeric() || "/.#-_".contains(letter);
        let place = message[start..].split(|letter| !is_of_place(letter)).next()?.trim_end_matches('.');
        let path = place.split('#').next().filter(|path| path.ends_with(".md"))?;
        Some((start, place, position(path)?))
    });
    let Some((start, place, position)) = named else { return with_code(message) };
    html! {
        (with_code(&message[..start]))
        a href=(address(page, place)) target="_blank" lang="en" { (title(position)) }
        (with_links(page, &message[start + place.len()..]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_links_to_the_pages_that_it_names() {
        let shown = with_links("a/b", "docs/<b> `x`（docs/reference/glossary.md#lane）, docs/reference/glossary.md.");
        let link = |anchor| {
            format!(r#"<a href="../manual/docs/reference/glossary.md{anchor}" target="_blank" lang="en">Glossary</a>"#)
        };
        assert_eq!(shown.0, format!("docs/&lt;b&gt; <code>x</code>（{}）, {}.", link("#lane"), link("")));
    }
}
