//! The refusals for a language that a problem does not take. The trigger `judge_requests_linked` raises the same text.

const RULE: &str = "must be one that the problem takes: ";

/// The rule for the field `language`. `languages` lists those of the problem.
pub fn rule(languages: &str) -> String {
    format!("{RULE}{languages}")
}

/// The message without its code, if this error of PostgreSQL refuses a request because of its language.
pub fn refusal(error: &str) -> Option<&str> {
    error.split(" (").next().filter(|message| message.contains(RULE))
}
