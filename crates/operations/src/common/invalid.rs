//! What is wrong with one value of a command.

use judge_relay_protocol::heng::json;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One thing that's wrong with a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = InvalidMember)]
pub struct InvalidField {
    /// Where the error is: a JSON path into the body, `header Name` or `query name`.
    #[schema(example = "$.request.judge.user.limit.runtime.memory")]
    pub path: String,
    /// The rule that the value breaks.
    #[schema(example = "must not be less than 4194304")]
    pub rule: String,
}

impl InvalidField {
    /// A problem at `path`.
    pub fn new(path: impl Into<String>, rule: impl Into<String>) -> Self {
        Self { path: path.into(), rule: rule.into() }
    }

    /// A problem in a document that is nested at `prefix` of the body.
    pub fn below(prefix: &str, problem: json::Violation) -> Self {
        let inner = problem.path.strip_prefix('$').unwrap_or(&problem.path);
        Self { path: json::shortened_path(&format!("{prefix}{inner}")), rule: problem.rule }
    }
}
