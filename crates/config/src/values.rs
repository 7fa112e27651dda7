//! Variables as people really set them: with the newline of a secret file, the quotes of an env file, or a typo in the name.

use super::VARIABLES;

const PREFIX: &str = "JUDGE_RELAY_";

/// A warning if the name resembles one of our variables but is unknown.
pub fn unknown_variable(name: &str, value: &str) -> Option<String> {
    let own = name.strip_prefix(PREFIX)?;
    let names = || VARIABLES.iter().map(|variable| variable.name);
    if names().chain([judge_relay_base::kill_point::VARIABLE]).any(|known| known == name)
        || is_service_link(name, value)
    {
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
