//! The event types that an endpoint subscribes to. Names are free, because a judge can publish events of its own.

use super::TEST_EVENT;

/// The types that this service sends. No own event can have one of these names, in any case.
pub const BUILT_IN: [&str; 5] =
    ["SubmissionJudged", "SubmissionJudging", "SubmissionParked", "SubmissionCancelled", TEST_EVENT];
/// Reserved too, but never sent.
const INTERNAL: &str = "JudgeRequested";

/// The error is the rule that the list breaks.
pub fn check(types: &[String]) -> Result<(), String> {
    let is_name = |name: &String| (1..=128).contains(&name.chars().count()) && !name.contains(char::is_control);
    if !(1..=100).contains(&types.len()) || !types.iter().all(is_name) {
        let rule = "must be 1 to 100 names of 1 to 128 printable characters, such as SubmissionJudged, or * for all";
        return Err(rule.to_owned());
    }
    if types.iter().any(|name| name != "*" && name.contains('*')) {
        return Err("must be whole names or a single *; patterns are not supported".to_owned());
    }
    for reserved in BUILT_IN.into_iter().chain([INTERNAL]) {
        if let Some(name) = types.iter().find(|name| *name != reserved && name.eq_ignore_ascii_case(reserved)) {
            return Err(format!("must have the exact case; write {reserved} instead of {name}"));
        }
    }
    Ok(())
}

/// A warning for each type that is neither built in nor among those that the tenant has `published`.
pub fn warnings(types: &[String], published: &[String]) -> Vec<String> {
    let known = || BUILT_IN.into_iter().chain(published.iter().map(String::as_str));
    let warning = |name: &String| {
        let likeness =
            |known: &str| strsim::normalized_damerau_levenshtein(&name.to_lowercase(), &known.to_lowercase());
        let closest = known().max_by(|one, other| likeness(one).total_cmp(&likeness(other)))?;
        Some(format!("{name} is no built-in event type, and no recent event has it; the closest name is {closest}"))
    };
    types.iter().filter(|name| *name != "*" && known().all(|known| known != *name)).filter_map(warning).collect()
}
