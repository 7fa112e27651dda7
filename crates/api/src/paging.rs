//! Keyset pagination by id, without counting or skipping rows.

use actix_web::HttpRequest;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{DateTime, Utc};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::parse_search;
use judge_relay_operations::submissions::selection::SECONDS_RULE;
use url::form_urlencoded;
use uuid::Uuid;

use super::query::{Query, problem};

/// The default page size.
pub(super) const LIMIT_DEFAULT: i64 = 50;
/// The maximum page size.
const LIMIT_MAX: i64 = 200;

/// A page and the cursor of the next one.
pub(super) struct Paged<Row> {
    pub(super) rows: Vec<Row>,
    /// The value of `after` for the next page; none on the last one.
    pub(super) next: Option<String>,
    /// The URL of the next page; none on the last one.
    pub(super) next_url: Option<String>,
}

impl<Row> Paged<Row> {
    /// Builds a page from up to `limit + 1` rows. The extra row shows that there is a next page.
    pub fn of(request: &HttpRequest, mut rows: Vec<Row>, limit: i64, id: impl Fn(&Row) -> Uuid) -> Paged<Row> {
        let next = next_cursor(&mut rows, limit, id);
        Paged::at(request, rows, next)
    }

    /// Builds a page whose next cursor is already known.
    pub fn until(request: &HttpRequest, rows: Vec<Row>, next: Option<Uuid>) -> Paged<Row> {
        Paged::at(request, rows, next.map(cursor_of))
    }

    fn at(request: &HttpRequest, rows: Vec<Row>, next: Option<String>) -> Paged<Row> {
        let next_url = next.as_deref().map(|cursor| address_after(request.path(), request.query_string(), cursor));
        Paged { rows, next, next_url }
    }
}

/// Truncates up to `limit + 1` rows to one page, and returns the next page's cursor, if any.
pub fn next_cursor<Row>(rows: &mut Vec<Row>, limit: i64, id: impl Fn(&Row) -> Uuid) -> Option<String> {
    let length = usize::try_from(limit).unwrap_or(usize::MAX);
    let has_next = rows.len() > length;
    rows.truncate(length);
    rows.last().filter(|_| has_next).map(|row| cursor_of(id(row)))
}

/// Parses the cursor and page size of a list without filters.
pub fn place_of(query: &Query) -> Result<(Option<Uuid>, i64), Vec<InvalidField>> {
    let mut parameters = Parameters::of(query, &["limit", "after", "tenant"]);
    let place = (parameters.after(), parameters.limit());
    parameters.checked(place)
}

/// The unescaped plus sign of an offset such as `+08:00` arrives as a space.
pub fn time_of(text: &str) -> Option<DateTime<Utc>> {
    let with_plus = || text.rsplit_once(' ').and_then(|(time, offset)| format!("{time}+{offset}").parse().ok());
    text.parse().ok().or_else(with_plus)
}

/// Parses query parameters and collects their problems.
pub struct Parameters<'a> {
    query: &'a Query,
    problems: Vec<InvalidField>,
}

impl<'a> Parameters<'a> {
    /// Only the `known` parameters are allowed.
    pub fn of(query: &'a Query, known: &[&str]) -> Parameters<'a> {
        Parameters { query, problems: query.unknown_parameters(known) }
    }

    fn kept<T>(&mut self, found: Result<Option<T>, InvalidField>) -> Option<T> {
        found.unwrap_or_else(|problem| {
            self.problems.push(problem);
            None
        })
    }

    /// For a route that ignores unknown parameters.
    pub fn lenient(query: &'a Query) -> Parameters<'a> {
        Parameters { query, problems: Vec::new() }
    }

    /// A value that `parse` accepts; any other breaks `rule`.
    pub(super) fn parsed<T>(&mut self, name: &str, rule: &str, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        let value = self.query.single(name);
        self.kept(value.and_then(|value| value.map(|text| parse(text).ok_or_else(|| problem(name, rule))).transpose()))
    }

    /// A whole number within these bounds.
    pub fn number(&mut self, name: &str, least: u16, most: u16) -> Option<u16> {
        let rule = format!("must be a whole number between {least} and {most}");
        self.parsed(name, &rule, |text| text.parse().ok().filter(|number| (least..=most).contains(number)))
    }

    /// `true` or `false`, which is the default.
    pub(super) fn flag(&mut self, name: &str) -> bool {
        self.parsed(name, "must be true or false", |text| text.parse().ok()).unwrap_or(false)
    }

    /// One that follows the rules of an id.
    pub fn id(&mut self, name: &str) -> Option<String> {
        self.kept(super::query::single_id(self.query, name))
    }

    /// One of the given values.
    pub fn word(&mut self, name: &str, words: &[&str]) -> Option<String> {
        let found = self.query.single(name).and_then(|value| match value {
            Some(value) if !words.contains(&value) => {
                Err(problem(name, format!("must be one of: {}", words.join(", "))))
            }
            value => Ok(value.map(str::to_owned)),
        });
        self.kept(found)
    }

    /// A UUID.
    pub fn uuid(&mut self, name: &str) -> Option<Uuid> {
        let found = self.query.single(name).and_then(|value| {
            value.map(|text| Uuid::parse_str(text).map_err(|_| problem(name, "must be a UUID"))).transpose()
        });
        self.kept(found)
    }

    /// A time with its offset.
    pub fn time(&mut self, name: &str) -> Option<DateTime<Utc>> {
        let rule = "must be a time with its offset: 2030-01-31T12:00:00Z";
        let found = self
            .query
            .single(name)
            .and_then(|value| value.map(|text| time_of(text).ok_or_else(|| problem(name, rule))).transpose());
        self.kept(found)
    }

    /// A number of seconds.
    pub fn seconds(&mut self, name: &str) -> Option<i32> {
        let found = self.query.single(name).and_then(|value| {
            let number = |text: &str| text.parse().ok().filter(|number| *number >= 0);
            value.map(|text| number(text).ok_or_else(|| problem(name, SECONDS_RULE))).transpose()
        });
        self.kept(found)
    }

    /// Any non-empty text.
    pub fn text(&mut self, name: &str) -> Option<String> {
        let parse = |text| parse_search(text).map_err(|rule| problem(name, rule));
        let found = self.query.single(name).and_then(|value| value.map(parse).transpose());
        self.kept(found)
    }

    /// `after`: where the previous page ended.
    pub fn after(&mut self) -> Option<Uuid> {
        let found = self.query.single("after").and_then(|value| {
            let id = |text| URL_SAFE_NO_PAD.decode(text).ok().and_then(|bytes| Uuid::from_slice(&bytes).ok());
            let rule = "must be the value of `next` of an earlier page";
            value.map(|text| id(text).ok_or_else(|| problem("after", rule))).transpose()
        });
        self.kept(found)
    }

    /// `limit`: the page size.
    pub fn limit(&mut self) -> i64 {
        let found = self.query.single("limit").and_then(|value| {
            let number = |text: &str| text.parse().ok().filter(|number| (1..=LIMIT_MAX).contains(number));
            let rule = || format!("must be a whole number between 1 and {LIMIT_MAX}");
            value.map(|text| number(text).ok_or_else(|| problem("limit", rule()))).transpose()
        });
        self.kept(found).unwrap_or(LIMIT_DEFAULT)
    }

    /// Returns the value unless a parameter was invalid.
    pub fn checked<T>(self, made: T) -> Result<T, Vec<InvalidField>> {
        if self.problems.is_empty() { Ok(made) } else { Err(self.problems) }
    }
}

/// Opaque, so that clients do not depend on its content.
pub fn cursor_of(id: Uuid) -> String {
    URL_SAFE_NO_PAD.encode(id.as_bytes())
}

/// The URL of the same list after a cursor.
pub(super) fn address_after(path: &str, query: &str, cursor: &str) -> String {
    let kept = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "after");
    let query =
        form_urlencoded::Serializer::new(String::new()).extend_pairs(kept).append_pair("after", cursor).finish();
    format!("{path}?{query}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_page_keeps_the_conditions() {
        let id = Uuid::from_u128(9);
        let address = address_after("/v1/things", "user_id=a+b&after=old&limit=2", &cursor_of(id));
        let (path, query) = address.split_once('?').expect("a query");
        let query = Query::parse(query);
        let mut parameters = Parameters::of(&query, &["user_id", "after", "limit"]);
        assert_eq!((path, parameters.id("user_id").as_deref()), ("/v1/things", Some("a b")));
        assert_eq!((parameters.after(), parameters.limit()), (Some(id), 2));
        assert!(parameters.checked(()).is_ok());
    }

    #[test]
    fn a_limit_is_a_small_positive_number_and_a_time_has_an_offset() {
        for limit in ["0", "201", "-1", "x", "1.5", ""] {
            let query = Query::parse(&format!("limit={limit}"));
            let mut parameters = Parameters::of(&query, &["limit"]);
            parameters.limit();
            assert_eq!(parameters.checked(()).expect_err("refused")[0].path, "query limit", "{limit}");
        }
        let query = Query::parse("since=2030-01-31T12:00:00&from=2030-01-31T12:00:00%2B01:00");
        let mut parameters = Parameters::of(&query, &["since", "from"]);
        assert_eq!((parameters.time("since"), parameters.time("from").is_some()), (None, true));
        assert_eq!(parameters.checked(()).expect_err("refused")[0].path, "query since");
    }
}
