//! Keyset pagination by id, without counting or skipping rows.

use actix_web::HttpRequest;
pub use judge_relay_operations::common::cursor::{cursor_of, id_of_cursor};
use url::form_urlencoded;
use utoipa::IntoParams;
use uuid::Uuid;

use super::query::query;

/// The default page size.
pub(super) const LIMIT_DEFAULT: i64 = 50;
/// The maximum page size.
pub(super) const LIMIT_MAX: u16 = 200;

/// Which page of a list.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Paging {
    /// The page size, from 1 to 200. The default is 50
    #[param(value_type = Option<i64>)]
    pub limit: i64,
    /// The `next` value from the previous page
    #[param(value_type = Option<String>)]
    pub after: Option<Uuid>,
}

query! {
    impl Paging {
        after = cursor(),
        limit = page_size(),
    }
}

/// Declares the answer of a list, adding `next` and `next_url`. With one generic type, the schemas would lose the names
/// that generated clients use.
macro_rules! page {
    ($(#[$meta:meta])* pub struct $name:ident { $(#[$items_meta:meta])* items: Vec<$item:ident>, }) => {
        #[derive(serde::Serialize, utoipa::ToSchema)]
        $(#[$meta])*
        pub struct $name {
            $(#[$items_meta])*
            items: Vec<$item>,
            /// Pass this as `after` to get the next page. Null on the last page.
            next: Option<String>,
            /// The URL of the next page. Null on the last page.
            next_url: Option<String>,
        }

        impl<Row: Into<$item>> From<$crate::paging::Paged<Row>> for $name {
            fn from(page: $crate::paging::Paged<Row>) -> Self {
                let items = page.rows.into_iter().map(Into::into).collect();
                $name { items, next: page.next, next_url: page.next_url }
            }
        }
    };
}
pub(super) use page;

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

    /// The same for a cursor that is already encoded.
    pub fn at(request: &HttpRequest, rows: Vec<Row>, next: Option<String>) -> Paged<Row> {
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

/// The URL of the same list after a cursor.
fn address_after(path: &str, query: &str, cursor: &str) -> String {
    let kept = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "after");
    let query =
        form_urlencoded::Serializer::new(String::new()).extend_pairs(kept).append_pair("after", cursor).finish();
    format!("{path}?{query}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::query::{Parameters, Query, invalid_paths};

    #[test]
    fn the_next_page_keeps_the_conditions() {
        let id = Uuid::from_u128(9);
        let address = address_after("/v1/things", "user_id=a+b&after=old&limit=2", &cursor_of(id));
        let (path, query) = address.split_once('?').expect("a query");
        let query = Query::parse(query);
        let mut parameters = Parameters::of(&query);
        assert_eq!((path, parameters.id("user_id").as_deref()), ("/v1/things", Some("a b")));
        assert_eq!((parameters.cursor("after"), parameters.page_size("limit")), (Some(id), 2));
        assert!(parameters.check().is_ok());
    }

    #[test]
    fn a_limit_is_a_small_positive_number_and_a_time_has_an_offset() {
        for limit in ["0", "201", "-1", "x", "1.5", ""] {
            let query = Query::parse(&format!("limit={limit}"));
            assert_eq!(invalid_paths(query.read::<Paging>()), ["query limit"], "{limit}");
        }
        let query = Query::parse("since=2030-01-31T12:00:00&from=2030-01-31T12:00:00%2B01:00");
        let mut parameters = Parameters::of(&query);
        assert_eq!((parameters.time("since"), parameters.time("from").is_some()), (None, true));
        assert_eq!(invalid_paths(parameters.check()), ["query since"]);
    }
}
