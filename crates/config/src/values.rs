//! Variables as people really set them: with the newline of a secret file, the quotes of an env file, or a typo in the name.

use strsim::normalized_damerau_levenshtein;

use super::known_variables;

const PREFIX: &str = "JUDGE_RELAY_";
/// With these two, an operator command calls the service instead of using the database.
pub const URL_VARIABLE: &str = "JUDGE_RELAY_URL";
pub const TOKEN_VARIABLE: &str = "JUDGE_RELAY_TOKEN";

/// A warning if the name resembles one of our variables but is unknown.
pub fn unknown_variable(name: &str, value: &str) -> Option<String> {
    let names = || known_variables().map(|variable| variable.name).chain(crate::up::VARIABLES);
    if !name.starts_with(PREFIX)
        || names()
            .chain([judge_relay_base::kill_point::VARIABLE, URL_VARIABLE, TOKEN_VARIABLE])
            .any(|known| known == name)
        || is_service_link(name, value)
    {
        return None;
    }
    let closest = closest_variable(name, names());
    Some(format!("{name} is not a known variable and is ignored; the closest is {closest}"))
}

/// The known name that was probably meant. A prefix only decides a tie, because it is long and easily confused.
pub fn closest_variable<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> &'a str {
    let name = name.to_uppercase();
    let likeness = |known: &str| {
        let of_rest = normalized_damerau_levenshtein(without_prefix(&name), without_prefix(known));
        of_rest + normalized_damerau_levenshtein(&name, known) / 1000.0
    };
    known.max_by(|one, other| likeness(one).total_cmp(&likeness(other))).unwrap_or_default()
}

fn without_prefix(name: &str) -> &str {
    [PREFIX, "JUDGER_", "JUDGE_"].iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name)
}

/// Kubernetes sets these for every Service whose name begins with `judge-relay`.
fn is_service_link(name: &str, value: &str) -> bool {
    let has_port_number = name.split("_PORT_").skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || has_port_number
        || name.ends_with("_PORT") && value.contains("://")
}
