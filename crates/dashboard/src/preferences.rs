//! Language, colour scheme and time zone, stored in cookies that hold nothing else.

use actix_web::http::header::{ACCEPT_LANGUAGE, COOKIE, LOCATION, SET_COOKIE};
use actix_web::{HttpRequest, HttpResponse};
use judge_relay_api::error::ApiError;
use judge_relay_api::query::{Query, problem};
use judge_relay_tabular::NamedZone;

use super::labels::{Label, Language};

const LANGUAGE: &str = "judge-relay-language";
const COLOURS: &str = "judge-relay-colours";
const ZONE: &str = "judge-relay-zone";

/// The display preferences of a browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Preferences {
    /// The labels' language.
    pub(super) language: Language,
    /// `dark` or `light`; `None` follows the system.
    pub(super) colours: Option<&'static str>,
    /// The zone in which times are shown and entered.
    pub(super) zone: NamedZone,
}

impl Preferences {
    #[cfg(test)]
    pub(super) const DEFAULT: Preferences =
        Preferences { language: Language::English, colours: None, zone: NamedZone::UTC };

    /// Reads the cookies, falling back to the browser's preferences.
    pub(super) fn of(request: &HttpRequest) -> Preferences {
        let chosen = cookie(request, LANGUAGE).and_then(|word| Language::of(&word));
        let preferred = || {
            let accepted = request.headers().get(ACCEPT_LANGUAGE)?.to_str().ok()?;
            Language::of(accepted.get(..2)?)
        };
        let colours = cookie(request, COLOURS).and_then(|word| colours_of(&word));
        let zone = cookie(request, ZONE).and_then(|name| name.parse().ok()).unwrap_or(NamedZone::UTC);
        Preferences { language: chosen.or_else(preferred).unwrap_or(Language::English), colours, zone }
    }

    /// A label in the language.
    pub(super) const fn label(self, label: Label) -> &'static str {
        label.text(self.language)
    }
}

fn colours_of(word: &str) -> Option<&'static str> {
    ["dark", "light"].into_iter().find(|colours| *colours == word)
}

/// Parses the parameter `zone`.
pub(super) fn zone_of(name: &str) -> Result<NamedZone, ApiError> {
    name.parse()
        .map_err(|_| ApiError::Invalid(vec![problem("zone", "must be a time zone, such as Asia/Shanghai or UTC")]))
}

/// The value of a cookie. The header also contains the cookies of other applications on the host, in any encoding.
pub(super) fn cookie(request: &HttpRequest, name: &str) -> Option<String> {
    let pairs = request.headers().get_all(COOKIE).flat_map(|header| header.as_bytes().split(|byte| *byte == b';'));
    let value = |pair: &str| Some(pair.trim().strip_prefix(name)?.strip_prefix('=')?.to_owned());
    pairs.filter_map(|pair| str::from_utf8(pair).ok()).find_map(value)
}

/// Stores the choice in cookies and redirects back.
pub(super) fn choose(request: &HttpRequest) -> Result<HttpResponse, ApiError> {
    let query = Query::parse(request.query_string());
    let asked = |name| query.single(name).ok().flatten();
    let mut response = HttpResponse::SeeOther();
    // Without `Path`, a cookie applies to this URL's directory as the browser sees it, including any proxy prefix.
    let mut keep = |name, word: &str| {
        response.append_header((SET_COOKIE, format!("{name}={word}; Max-Age=31536000; SameSite=Strict; HttpOnly")));
    };
    if let Some(language) = asked("language").and_then(Language::of) {
        keep(LANGUAGE, language.word());
    }
    if let Some(word) = asked("colours") {
        keep(COLOURS, colours_of(word).unwrap_or("system"));
    }
    if let Some(zone) = asked("zone") {
        keep(ZONE, zone_of(zone)?.name());
    }
    Ok(response.insert_header((LOCATION, return_path(asked("to").unwrap_or_default()))).finish())
}

/// A safe redirect target relative to `/dashboard/`. Anything outside the dashboard becomes the overview.
pub(super) fn return_path(to: &str) -> String {
    let path = to.split(['?', '#']).next().unwrap_or_default();
    // Browsers take %2e for a dot, and some proxies decode slashes, or decode twice.
    let path = percent_encoding::percent_decode_str(path).decode_utf8_lossy();
    let is_below = !path.starts_with('/')
        && !path.contains([':', '%', '\\'])
        && !path.contains("..")
        && to.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_below { format!("./{to}") } else { "./".to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_return_path_leaves_the_dashboard() {
        for to in ["//evil.test", "/v1", "https://evil.test", "../v1", "a/../../b", "a\\b", "a\r\nb", "javascript:x"] {
            assert_eq!(return_path(to), "./", "{to}");
        }
        assert_eq!(return_path("submissions?user_id=a:b%2Fc"), "./submissions?user_id=a:b%2Fc");
        assert_eq!(return_path(""), "./");
    }
}
