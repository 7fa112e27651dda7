//! Reads the values of query parameters, and collects their problems.

use std::str::FromStr;

use chrono::{DateTime, Utc};
use judge_relay_operations::InvalidField;
use judge_relay_operations::common::fields::{id_problem, parse_search};
use judge_relay_operations::reports::submissions::selection::SECONDS_RULE;
use uuid::Uuid;

use super::{FromQuery, Query, problem};
use crate::ApiError;
use crate::paging::{LIMIT_MAX, id_of_cursor};

/// A reader of one query. Its methods return `None` for a parameter that is missing or invalid.
pub struct Parameters<'a> {
    query: &'a Query,
    lanes: &'a [String],
    renamed: Option<(&'a str, &'a str)>,
    ignores_unknown: bool,
    takes_tenant: bool,
    /// The names that were read so far.
    known: Vec<&'a str>,
    problems: Vec<InvalidField>,
}

impl<'a> Parameters<'a> {
    /// Allows only `tenant` and the parameters that are read.
    pub fn of(query: &'a Query) -> Self {
        Parameters {
            query,
            lanes: &[],
            renamed: None,
            ignores_unknown: false,
            takes_tenant: true,
            known: Vec::new(),
            problems: Vec::new(),
        }
    }

    /// Ignores the parameters that are not read.
    pub fn lenient(query: &'a Query) -> Self {
        Parameters { ignores_unknown: true, ..Parameters::of(query) }
    }

    /// Sets the names that [`lane`](Self::lane) accepts.
    pub fn with_lanes(self, lanes: &'a [String]) -> Self {
        Parameters { lanes, ..self }
    }

    /// For a page that has its own name for a parameter of a route.
    pub fn renaming(self, declared: &'a str, own: &'a str) -> Self {
        Parameters { renamed: Some((declared, own)), ..self }
    }

    /// Reads and checks a declared query.
    pub fn read<Q: FromQuery>(mut self) -> Result<Q, ApiError> {
        self.takes_tenant = Q::TAKES_TENANT;
        let query = Q::from_parameters(&mut self);
        self.check()?;
        Ok(query)
    }

    /// Fails with all problems: first the unknown parameters, then the invalid ones in the order of reading.
    pub fn check(mut self) -> Result<(), ApiError> {
        self.known.extend(self.takes_tenant.then_some("tenant"));
        let mut problems = if self.ignores_unknown { Vec::new() } else { self.query.unknown_parameters(&self.known) };
        problems.extend(self.problems);
        if problems.is_empty() { Ok(()) } else { Err(ApiError::Invalid(problems)) }
    }

    /// `parse` returns the value, or the rule that the text breaks.
    fn value<'r, T>(&mut self, name: &'a str, parse: impl FnOnce(&str) -> Result<T, &'r str>) -> Option<T> {
        let name = match self.renamed {
            Some((declared, own)) if declared == name => own,
            _ => name,
        };
        self.known.push(name);
        let text = self.query.single(name).transpose()?;
        let value = text.and_then(|text| parse(text).map_err(|rule| problem(name, rule)));
        value.map_err(|problem| self.problems.push(problem)).ok()
    }

    /// A value that `parse` accepts; any other breaks `rule`.
    pub fn parsed<T>(&mut self, name: &'a str, rule: &str, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        self.value(name, |text| parse(text).ok_or(rule))
    }

    /// Any value of the type; other text breaks `rule`.
    pub fn typed<T: FromStr>(&mut self, name: &'a str, rule: &str) -> Option<T> {
        self.parsed(name, rule, |text| text.parse().ok())
    }

    /// Any whole number that fits the type.
    pub fn integer<T: FromStr>(&mut self, name: &'a str) -> Option<T> {
        self.parsed(name, "must be a whole number", whole_number)
    }

    /// A whole number within these bounds.
    pub fn number(&mut self, name: &'a str, least: u16, most: u16) -> Option<u16> {
        let rule = format!("must be a whole number between {least} and {most}");
        self.parsed(name, &rule, |text| whole_number(text).filter(|number| (least..=most).contains(number)))
    }

    pub fn seconds(&mut self, name: &'a str) -> Option<i32> {
        self.parsed(name, SECONDS_RULE, |text| whole_number(text).filter(|seconds| *seconds >= 0))
    }

    pub fn boolean(&mut self, name: &'a str) -> Option<bool> {
        self.typed(name, "must be true or false")
    }

    /// A boolean that is false by default.
    pub fn flag(&mut self, name: &'a str) -> bool {
        self.boolean(name).unwrap_or(false)
    }

    pub fn uuid(&mut self, name: &'a str) -> Option<Uuid> {
        self.typed(name, "must be a UUID")
    }

    pub fn time(&mut self, name: &'a str) -> Option<DateTime<Utc>> {
        self.parsed(name, "must be a time with its offset: 2030-01-31T12:00:00Z", time_of)
    }

    /// A text that follows the rules of an id.
    pub fn id(&mut self, name: &'a str) -> Option<String> {
        self.value(name, |text| id_problem(text).map_or_else(|| Ok(text.to_owned()), Err))
    }

    /// A short, non-empty text, without the spaces around it.
    pub fn text(&mut self, name: &'a str) -> Option<String> {
        self.value(name, parse_search)
    }

    /// Any text, as it was sent.
    pub fn verbatim(&mut self, name: &'a str) -> Option<String> {
        self.value(name, |text| Ok(text.to_owned()))
    }

    /// One of the given values.
    pub fn word(&mut self, name: &'a str, words: &[&str]) -> Option<String> {
        let rule = format!("must be one of: {}", words.join(", "));
        self.parsed(name, &rule, |text| words.contains(&text).then(|| text.to_owned()))
    }

    /// One of the names given to [`with_lanes`](Self::with_lanes).
    pub fn lane(&mut self, name: &'a str) -> Option<String> {
        let lanes: Vec<&str> = self.lanes.iter().map(String::as_str).collect();
        self.word(name, &lanes)
    }

    /// The id at which the previous page ended.
    pub fn cursor(&mut self, name: &'a str) -> Option<Uuid> {
        self.parsed(name, "must be the value of `next` of an earlier page", id_of_cursor)
    }

    pub fn page_size(&mut self, name: &'a str) -> i64 {
        self.number(name, 1, LIMIT_MAX).map_or(self.query.default_page_size, i64::from)
    }
}

/// Python writes a computed number as `1500.0`.
fn whole_number<T: FromStr>(text: &str) -> Option<T> {
    text.strip_suffix(".0").unwrap_or(text).parse().ok()
}

/// The unescaped plus sign of an offset such as `+08:00` arrives as a space.
pub fn time_of(text: &str) -> Option<DateTime<Utc>> {
    let with_plus = || text.rsplit_once(' ').and_then(|(time, offset)| format!("{time}+{offset}").parse().ok());
    text.parse().ok().or_else(with_plus)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_whole_number_may_have_a_point() {
        for (text, expected) in [("1500", Some(1500)), ("1500.0", Some(1500)), ("1500.5", None), (".0", None)] {
            let query = Query::parse(&format!("limit={text}"));
            assert_eq!(Parameters::of(&query).integer::<u32>("limit"), expected, "{text}");
            assert_eq!(Parameters::of(&query).number("limit", 1, 2000).map(u32::from), expected, "{text}");
        }
    }
}
