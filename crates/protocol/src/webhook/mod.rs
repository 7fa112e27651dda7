//! The rules of webhooks: valid settings, signatures, permitted addresses, the pace, and when a delivery is retried.

pub mod address;
pub mod delivery;
pub mod destination;
pub mod event_types;
pub mod pace;
pub mod secrets;

use url::Url;

/// The type of the event that an administrator sends to check an endpoint.
pub const TEST_EVENT: &str = "WebhookTest";

/// Checks the name of an endpoint. Like all errors here, the error is the rule that the value breaks.
pub fn parse_name(text: &str) -> Result<String, &'static str> {
    let is_valid = (1..=64).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
    is_valid.then(|| text.to_owned()).ok_or("must be 1 to 64 ASCII letters, digits, - or _, such as backend")
}

/// Checks and normalises the URL of an endpoint. IPv4 addresses in any notation become dotted decimal.
pub fn parse_url(text: &str) -> Result<Url, &'static str> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https") && url.port() != Some(0));
    let url = url.ok_or(if text.contains('@') {
        "must be an http or https URL; in its user and password, write / as %2F, ? as %3F and # as %23"
    } else {
        "must be an http or https URL, such as https://judge.example.org/webhook"
    })?;
    if text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        Err("must not contain spaces or control characters")
    } else if let Some(rule) = destination::credentials_problem(text, &url) {
        Err(rule)
    } else if url.fragment().is_some() {
        Err("must not contain a fragment; write # as %23")
    } else if url.as_str().len() > 2_000 {
        Err("must have at most 2,000 bytes")
    } else {
        Ok(url)
    }
}
