//! Parses a query string. Each parameter may appear once.
//!
//! `declaration` says how a route declares the parameters that it takes.

mod declaration;
mod parameters;

use std::collections::HashSet;

pub(crate) use declaration::query;
pub use declaration::{AllTenants, FromQuery, QueryString};
use judge_relay_operations::InvalidField;
pub use parameters::{Parameters, time_of};

use crate::ApiError;
use crate::paging::LIMIT_DEFAULT;

/// Maximum number of unknown parameters reported, so that the size of a response stays bounded.
const UNKNOWN_MAX: usize = 20;

/// The parameters as they were sent, decoded.
#[derive(Clone)]
pub struct Query {
    pairs: Vec<(String, String)>,
    /// The size of a list's page if there's no `limit`.
    default_page_size: i64,
}

impl Query {
    /// Removes a parameter that is given more than once, and returns its values.
    pub(super) fn take_repeated(&mut self, name: &str) -> Vec<String> {
        let is_repeated = self.single(name).is_err();
        self.pairs.extract_if(.., |(key, _)| is_repeated && key == name).map(|(_, value)| value).collect()
    }

    /// Removes a parameter.
    pub fn without(mut self, name: &str) -> Query {
        self.pairs.retain(|(key, _)| key != name);
        self
    }

    pub fn parse(text: &str) -> Query {
        let pairs = url::form_urlencoded::parse(text.as_bytes()).into_owned().collect();
        Query { pairs, default_page_size: LIMIT_DEFAULT }
    }

    /// For downloads, which read larger pages than a client can ask for.
    pub fn with_default_page_size(self, default_page_size: i64) -> Query {
        Query { default_page_size, ..self }
    }

    /// Reads a declared query, and refuses unknown parameters.
    pub fn read<Q: FromQuery>(&self) -> Result<Q, ApiError> {
        Parameters::of(self).read()
    }

    /// Every parameter that is not in `known`, each once.
    fn unknown_parameters(&self, known: &[&str]) -> Vec<InvalidField> {
        let mut problems = Vec::new();
        let mut seen = HashSet::new();
        for (name, _) in &self.pairs {
            if problems.len() < UNKNOWN_MAX && !known.contains(&&**name) && seen.insert(name) {
                let rule = format!("is not a parameter of this route; it takes {}", known.join(", "));
                problems.push(problem(name, rule));
            }
        }
        problems
    }

    /// The value of a parameter; a problem when it is there twice.
    pub fn single(&self, name: &str) -> Result<Option<&str>, InvalidField> {
        let mut values = self.pairs.iter().filter(|(key, _)| key == name).map(|(_, value)| &**value);
        match (values.next(), values.next()) {
            (_, Some(_)) => Err(problem(name, "must be given only once")),
            (value, None) => Ok(value),
        }
    }
}

/// A problem of the parameter `name`.
pub fn problem(name: &str, rule: impl Into<String>) -> InvalidField {
    let shown: String = name.chars().take(64).collect();
    InvalidField::new(format!("query {shown}"), rule)
}

/// The only parameter that is read, which follows the rules of an id.
pub(super) fn single_id(query: &Query, name: &str) -> Result<Option<String>, ApiError> {
    let mut parameters = Parameters::lenient(query);
    let id = parameters.id(name);
    parameters.check()?;
    Ok(id)
}

/// The paths of the problems that reading a query has found.
#[cfg(test)]
pub(crate) fn invalid_paths<Q>(read: Result<Q, ApiError>) -> Vec<String> {
    let Err(ApiError::Invalid(problems)) = read else { return Vec::new() };
    problems.into_iter().map(|problem| problem.path).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_parameter_is_reported_once() {
        let query = Query::parse("a=1&b=2&b=3");
        let named: Vec<String> = query.unknown_parameters(&["a"]).into_iter().map(|problem| problem.path).collect();
        assert_eq!(named, ["query b"]);
    }

    #[test]
    fn a_repeated_parameter_is_a_problem() {
        let query = Query::parse("a=1&a=1&c=x%20y");
        assert!(query.single("a").is_err());
        assert_eq!(query.single("b").expect("absent"), None);
        assert_eq!(query.single("c").expect("once"), Some("x y"));
    }

    #[test]
    fn ids_in_a_query_follow_the_rules_of_ids_in_a_body() {
        assert!(single_id(&Query::parse("user_id="), "user_id").is_err());
        assert!(single_id(&Query::parse("user_id=%00"), "user_id").is_err());
        assert_eq!(single_id(&Query::parse("user_id=u1"), "user_id").expect("sound"), Some("u1".to_owned()));
    }
}
