//! The rules of webhooks: valid settings, signatures, permitted addresses, and when a delivery is retried.

pub mod address;
pub mod delivery;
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
    let url = url.ok_or("must be an http or https URL, such as https://judge.example.org/webhook")?;
    if text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        Err("must not contain spaces or control characters")
    } else if !url.username().is_empty() || url.password().is_some() {
        Err("must not contain a user or password; the signature authenticates each request")
    } else if url.fragment().is_some() {
        Err("must not contain a fragment; write # as %23")
    } else if url.as_str().len() > 2_000 {
        Err("must have at most 2,000 bytes")
    } else {
        Ok(url)
    }
}

/// Checks the event types of an endpoint. Names are free, because a judge can publish events of its own.
pub fn check_event_types(types: &[String]) -> Result<(), &'static str> {
    let is_name = |name: &String| (1..=128).contains(&name.chars().count()) && !name.contains(char::is_control);
    if !(1..=100).contains(&types.len()) || !types.iter().all(is_name) {
        Err("must be 1 to 100 names of 1 to 128 printable characters, such as SubmissionJudged, or * for all")
    } else if types.iter().any(|name| name != "*" && name.contains('*')) {
        Err("must be whole names or a single *; patterns are not supported")
    } else {
        Ok(())
    }
}
