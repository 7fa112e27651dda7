//! libpq's two forms of connection strings, a URL and `name=value` pairs, as one set of parameters.
//!
//! tokio-postgres reads both too, but it stops at parameters that it does not know, and adds a `host` or `port` to the URL's own
//! where libpq replaces that. Errors continue a sentence that begins with the variable's name, and quote no value.

use std::collections::BTreeMap;

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// Values by name. They are bytes, because a password need not be UTF-8.
pub type Parameters = BTreeMap<String, Vec<u8>>;

const NO_VALUE: &str = "has a parameter without a value; write name=value";

/// An empty value stands for the default, and is left out.
pub fn parse(text: &str) -> Result<Parameters, &'static str> {
    let mut parameters = match text.strip_prefix("postgres://").or(text.strip_prefix("postgresql://")) {
        Some(rest) => of_url(rest)?,
        None if has_pairs(text) => of_pairs(text)?,
        None => return Err("must begin with postgres:// or postgresql://"),
    };
    if !parameters.keys().all(|name| is_name(name)) {
        return Err("has a parameter whose name is not a word; write name=value");
    }
    parameters.retain(|_, value| !value.is_empty());
    Ok(parameters)
}

/// `name='value'`, with escapes.
pub fn pair(name: &str, value: &str) -> String {
    format!("{name}='{}'", value.replace('\\', "\\\\").replace('\'', "\\'"))
}

/// Adds a parameter that the text does not have. It also works for the URLs of Redis.
pub fn with(text: &str, name: &str, value: &str) -> String {
    if has_pairs(text) {
        return format!("{} {text}", pair(name, value));
    }
    let separator =
        if split_credentials(text.split_once("://").unwrap_or_default().1).1.contains('?') { '&' } else { '?' };
    format!("{text}{separator}{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC))
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|character| character.is_ascii_alphabetic() || "_-.".contains(character))
}

fn has_pairs(text: &str) -> bool {
    text.split_once('=').is_some_and(|(name, _)| is_name(name.trim()))
}

/// Splits at the first `@`, unless that comes after the host. Unlike in libpq, a password may have a plain `/`.
fn split_credentials(url: &str) -> (&str, &str) {
    let is_past_host = |before: &str| {
        let query = before.split_once('/').and_then(|(_, path)| path.split_once('?'));
        before.split(':').next().is_some_and(|user| user.contains('/'))
            || query.is_some_and(|(_, query)| has_pairs(query))
    };
    url.split_once('@').filter(|(before, _)| !is_past_host(before)).unwrap_or(("", url))
}

fn of_url(url: &str) -> Result<Parameters, &'static str> {
    let (credentials, rest) = split_credentials(url);
    let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
    let (location, query) = rest.split_once('?').unwrap_or((rest, ""));
    let query = query.split('&').filter(|pair| !pair.is_empty());
    if query.clone().filter_map(|pair| pair.split('=').next()).chain([location]).any(|part| part.contains('@')) {
        return Err("has an @ in the user, password or database; write it as %40");
    }
    let (servers, database) = location.split_once('/').unwrap_or((location, ""));
    let (hosts, ports): (Vec<&str>, Vec<&str>) = servers.split(',').map(host_and_port).unzip();
    let (hosts, ports) = (hosts.join(","), if ports.concat().is_empty() { String::new() } else { ports.join(",") });
    let parts = [("user", user), ("password", password), ("host", &*hosts), ("port", &*ports), ("dbname", database)];
    let mut parameters = Parameters::new();
    for pair in query {
        let (name, value) = pair.split_once('=').ok_or(NO_VALUE)?;
        add(&mut parameters, &percent_decode_str(name).decode_utf8_lossy(), percent_decode_str(value).collect());
    }
    for (name, value) in parts {
        parameters.entry(name.to_owned()).or_insert_with(|| percent_decode_str(value).collect());
    }
    Ok(parameters)
}

/// Repeated hosts and ports are a list, as in tokio-postgres. Of other values, the last counts.
fn add(parameters: &mut Parameters, name: &str, value: Vec<u8>) {
    match parameters.get_mut(name) {
        Some(list) if matches!(name, "host" | "hostaddr" | "port") => list.extend(b",".iter().copied().chain(value)),
        _ => drop(parameters.insert(name.to_owned(), value)),
    }
}

/// An IPv6 address is in brackets.
fn host_and_port(server: &str) -> (&str, &str) {
    match server.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, rest)) => (host, rest.strip_prefix(':').unwrap_or(rest)),
        None => server.split_once(':').unwrap_or((server, "")),
    }
}

fn of_pairs(mut text: &str) -> Result<Parameters, &'static str> {
    let mut parameters = Parameters::new();
    while !text.trim().is_empty() {
        let (name, rest) = text.split_once('=').ok_or(NO_VALUE)?;
        let quoted = rest.trim_start().strip_prefix('\'');
        let (mut characters, mut value) = (quoted.unwrap_or(rest.trim_start()).chars(), String::new());
        loop {
            match (characters.next(), quoted.is_some()) {
                (None, true) => return Err("has a quote that is not closed; write a quote in a value as \\'"),
                (None, false) | (Some('\''), true) => break,
                (Some(character), false) if character.is_ascii_whitespace() => break,
                (Some('\\'), _) => value.extend(characters.next()),
                (Some(character), _) => value.push(character),
            }
        }
        add(&mut parameters, name.trim(), value.into_bytes());
        text = characters.as_str();
    }
    Ok(parameters)
}
