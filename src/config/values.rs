//! Variables as people really set them: with the newline of a secret file, the quotes of an env file, or a typo in the name.

use super::VARIABLES;

const PREFIX: &str = "JUDGE_RELAY_";

/// Removes whitespace, a byte order mark and pairs of quotes around a value. The error follows the variable's name.
pub fn clean(value: &str) -> Result<String, String> {
    let trimmed = |text| str::trim_matches(text, |c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '\u{200b}'));
    let quotes = [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')];
    let mut value = trimmed(value);
    while let Some(inner) = quotes.iter().find_map(|(open, close)| value.strip_prefix(*open)?.strip_suffix(*close)) {
        value = trimmed(inner);
    }
    if value.contains(char::REPLACEMENT_CHARACTER) {
        return Err("is not UTF-8 text; save it as UTF-8".to_owned());
    }
    // A list may have one item per line.
    if value.split(',').any(|item| item.trim().contains(char::is_control)) {
        return Err("has a line break or another control character inside; write it on one line".to_owned());
    }
    Ok(value.to_owned())
}

/// A variable of this process, also one that is not UTF-8.
pub fn from_process(name: &str) -> Option<String> {
    std::env::var_os(name).map(|value| value.to_string_lossy().into_owned())
}

/// A warning if the name resembles one of our variables but is unknown.
pub fn unknown_variable(name: &str, value: &str) -> Option<String> {
    let own = name.strip_prefix(PREFIX)?;
    let names = || VARIABLES.iter().map(|variable| variable.name);
    if names().chain([crate::kill_point::VARIABLE]).any(|known| known == name) || is_service_link(name, value) {
        return None;
    }
    let likeness =
        |known: &str| strsim::normalized_damerau_levenshtein(&own.to_uppercase(), known.trim_start_matches(PREFIX));
    let closest = names().max_by(|one, other| likeness(one).total_cmp(&likeness(other)))?;
    Some(format!("{name} is not a known variable and is ignored; the closest is {closest}"))
}

/// Kubernetes sets these for every Service whose name begins with `judge-relay`.
fn is_service_link(name: &str, value: &str) -> bool {
    let has_port_number = name.split("_PORT_").skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || has_port_number
        || name.ends_with("_PORT") && value.contains("://")
}
