//! The refusal of a language that a problem does not take. The trigger `judge_requests_linked` raises the same text.

/// The rule for the field `language`. `languages` lists those of the problem.
pub fn rule(languages: &str) -> String {
    format!("must be one that the problem takes: {languages}")
}
