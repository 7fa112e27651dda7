//! An endpoint's URL and its credentials for Basic authentication. They're stored apart, so that the URL can be shown.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;
use url::{Position, Url};

/// Stands for the stored credentials in a URL that's shown or sent back: `https://***@judge.example.org/webhook`.
pub const HIDDEN: &str = "***";

/// Where an endpoint's requests go. It has no `Debug`, so it can't reach a log.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Destination {
    /// The URL without a user or password.
    pub url: String,
    /// What follows `Basic` in the `Authorization` header.
    pub credentials: Option<String>,
}

/// A URL asks for the stored credentials, but they weren't given for its origin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the url contains ***, but no credentials are stored for its scheme, host and port; replace *** with \
     USER:PASSWORD, or remove ***@"
)]
pub struct NoCredentials;

impl Destination {
    /// The destination after saving a URL that [`parse_url`](super::parse_url) has accepted.
    pub fn changed_to(&self, text: &str) -> Result<Destination, NoCredentials> {
        let Some(url) = Url::parse(text).ok().filter(|url| !url.username().is_empty() || url.password().is_some())
        else {
            return Ok(Destination { url: text.to_owned(), credentials: None });
        };
        let credentials = if url.username() == HIDDEN {
            let is_same_origin = Url::parse(&self.url).is_ok_and(|stored| stored.origin() == url.origin());
            self.credentials.clone().filter(|_| is_same_origin).ok_or(NoCredentials)?
        } else {
            let pair = format!("{}:{}", url.username(), url.password().unwrap_or_default());
            STANDARD.encode(Vec::from_iter(percent_decode_str(&pair)))
        };
        let url = format!("{}://{}", url.scheme(), &url[Position::BeforeHost..]);
        Ok(Destination { url, credentials: Some(credentials) })
    }
}

/// The rule that a URL's user and password break. `url` was parsed from `text`.
pub(super) fn credentials_problem(text: &str, url: &Url) -> Option<&'static str> {
    if url.password().is_some_and(|password| [url.username(), password].contains(&HIDDEN)) {
        Some("must have either USER:PASSWORD or only *** before the @")
    } else if percent_decode_str(url.username()).any(|byte| byte == b':') {
        Some("must not have a colon in its user, because Basic authentication can't send one")
    } else if is_ambiguous(text, url) {
        Some(
            "must make clear where its host begins; write @ as %40 in its path and query, and write / as %2F and ? as \
             %3F in its user and password",
        )
    } else {
        None
    }
}

/// Whether an `@` in the path or query could be the end of credentials that contain a `/` or `?`. The host would then
/// really be a part of those credentials.
fn is_ambiguous(text: &str, url: &Url) -> bool {
    let Some((_, rest)) = url[Position::BeforePath..].split_once('@') else { return false };
    if !url.username().is_empty() || url.password().is_some() {
        return url.username() != HIDDEN;
    }
    let has_port = url.port().is_some() || text.split(['/', '?']).nth(2).is_some_and(|host| host.ends_with(':'));
    match url.domain() {
        None | Some("localhost") => false,
        // An email address is common after a real host, so the rest has to look like a host with a path.
        Some(name) if name.contains('.') => has_port && rest.contains('/'),
        Some(_) => rest.contains(['.', ':', '/']),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::webhook::parse_url;

    /// The URL and the decoded credentials after saving each of these URLs in turn.
    fn saved(urls: &[&str]) -> Result<String, NoCredentials> {
        let save = |stored: Destination, url: &&str| stored.changed_to(parse_url(url).unwrap().as_str());
        let Destination { url, credentials } = urls.iter().try_fold(Destination::default(), save)?;
        let pair = credentials.map(|encoded| String::from_utf8(STANDARD.decode(encoded).unwrap()).unwrap());
        Ok(format!("{url} {}", pair.as_deref().unwrap_or("none")))
    }

    #[test]
    fn credentials_are_decoded_and_taken_out_of_the_url() {
        for (url, expected) in [
            ("https://a.test/@me?to=a@b", "https://a.test/@me?to=a@b none"),
            ("https://me:p%40s%2Fs%25@a.test:8443/x?y", "https://a.test:8443/x?y me:p@s/s%"),
            ("http://me@a.test:p@s:s+密@[2001:db8::1]", "http://[2001:db8::1]/ me@a.test:p@s:s+密"),
            ("https://token@a.test", "https://a.test/ token:"),
            ("https://:token@a.test", "https://a.test/ :token"),
        ] {
            assert_eq!(saved(&[url]).unwrap(), expected);
        }
    }

    #[test]
    fn stored_credentials_are_only_kept_for_their_origin() {
        for (url, expected) in [
            ("https://***@a.test/old", Some("https://a.test/old me:pass")),
            ("https://***@A.test:443/new", Some("https://a.test/new me:pass")),
            ("https://you:word@b.test/", Some("https://b.test/ you:word")),
            ("https://a.test/old", Some("https://a.test/old none")),
            ("https://b.test/old", Some("https://b.test/old none")),
            ("https://***@b.test/old", None),
            ("https://***@sub.a.test/old", None),
            ("https://***@a.test:8443/old", None),
            ("http://***@a.test:443/old", None),
        ] {
            assert_eq!(saved(&["https://me:pass@a.test/old", url]).ok().as_deref(), expected, "{url}");
        }
        assert_eq!(saved(&["https://a.test/", "https://***@a.test/"]), Err(NoCredentials));
    }

    #[test]
    fn an_at_sign_after_the_host_is_only_rejected_if_it_could_end_credentials() {
        for login in ["me:p@ss/word", "me:p@s.s?word", "me:123/abc", "me:443?abc", "me:/abc", "tok/en", "m.e:/abc"] {
            let rule = parse_url(&format!("https://{login}@a.test/hook")).unwrap_err();
            assert!(rule.contains("%40") && rule.contains("%2F"), "{login}");
        }
        for url in [
            "https://a.test/hooks/a@b",
            "https://a.test/hooks/a@b.test/new",
            "https://a.test:8443/x?u=a@b.test",
            "http://127.0.0.1:8000/x?u=a@b",
            "http://localhost:8000/x?u=a@b.test",
            "http://backend:8000/x/a@b",
            "http://backend:8000/x/a%40b.test",
            "https://me:p%40ss%2Fword@a.test/a%40b",
            "https://***@a.test/a@b",
        ] {
            assert_eq!(parse_url(url).unwrap().as_str(), url);
        }
    }

    #[test]
    fn credentials_that_would_arrive_wrong_are_rejected() {
        for (login, rule) in [("***:new", "only ***"), ("me:***", "only ***"), ("m%3Ae:x", "colon"), ("me:a/b", "%2F")]
        {
            assert!(parse_url(&format!("https://{login}@a.test/")).unwrap_err().contains(rule), "{login}");
        }
    }
}
