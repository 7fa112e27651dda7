//! `JUDGE_RELAY_URL` and `JUDGE_RELAY_TOKEN`. No message quotes either, because they may have been swapped.

use judge_relay_base::environment::{clean, from_process};
use judge_relay_config::{TOKEN_VARIABLE, URL_VARIABLE};
use url::Url;

/// Where the service is, and who calls it.
pub(crate) struct Address {
    pub(super) url: Url,
    pub(super) token: String,
}

/// Whether the commands are meant to call the service. CI systems pass an empty value for one that isn't set.
pub fn is_set() -> bool {
    from_process(URL_VARIABLE).is_some_and(|url| clean(&url) != Ok(String::new()))
}

impl Address {
    pub(crate) fn from_process() -> Result<Address, String> {
        let read = |name| clean(&from_process(name).unwrap_or_default()).map_err(|rule| format!("{name} {rule}"));
        Address::of(&read(URL_VARIABLE)?, read(TOKEN_VARIABLE)?)
    }

    fn of(url: &str, token: String) -> Result<Address, String> {
        let url = Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
        let url =
            url.ok_or(format!("{URL_VARIABLE} must be the service's address, such as https://relay.example.org"))?;
        if !url.username().is_empty() || url.password().is_some() || url.query().is_some() || url.fragment().is_some() {
            return Err(format!("{URL_VARIABLE} must not contain a user name, a password, a query or a fragment"));
        }
        if token.is_empty() {
            return Err(format!(
                "{URL_VARIABLE} is set, but {TOKEN_VARIABLE} is missing or empty; set it to your token"
            ));
        }
        if !token.chars().all(|character| character.is_ascii_graphic()) {
            return Err(format!("{TOKEN_VARIABLE} must contain only the token, without spaces or the word Bearer"));
        }
        Ok(Address { url, token })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_is_named_without_quoting_a_secret() {
        for (url, token, variable) in [
            ("jr_secret", "https://relay.example.org", URL_VARIABLE),
            ("relay.example.org:8080", "jr_secret", URL_VARIABLE),
            ("postgres://ann:secret@db/relay", "jr_secret", URL_VARIABLE),
            ("https://ann:secret@relay.example.org", "jr_secret", URL_VARIABLE),
            ("https://relay.example.org/?token=secret", "jr_secret", URL_VARIABLE),
            ("https://relay.example.org", "", TOKEN_VARIABLE),
            ("https://relay.example.org", "Bearer jr_secret", TOKEN_VARIABLE),
        ] {
            let message = Address::of(url, token.to_owned()).err().unwrap_or_default();
            assert!(message.contains(variable) && !message.contains("secret"), "{url}: {message}");
        }
        assert!(Address::of("https://example.org/relay/", "jr_secret".to_owned()).is_ok());
    }
}
