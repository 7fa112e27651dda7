//! Finds the spellings of a language. The index has each submission's language as its client wrote it, because an
//! operator can add names later.

use crate::db::sql::{Sql, sql, sql_file};

/// The array of all spellings that the tenant's indexed submissions use for this language.
pub(crate) fn spellings_of<'a>(tenant: &'a str, language: Option<&'a str>) -> Sql<'a> {
    sql!(
        "array(select id from names
               where tenant = {tenant} and kind = 'language' and language_of(id) = (select language_of({language})))",
        tenant,
        language
    )
}

/// The condition that submission `s` is in this language, if one is given.
pub(crate) fn has_language<'a>(tenant: &'a str, language: Option<&'a str>) -> Sql<'a> {
    sql_file!("has_language.sql", tenant, language, spellings = spellings_of(tenant, language))
}

/// A query for submissions that [`has_language`] would reject, which cheaply finds most of those among `ids`. `ids` is
/// the name of a sorted array.
pub(crate) fn in_other_languages<'a>(tenant: &'a str, language: Option<&'a str>, ids: Sql<'a>) -> Sql<'a> {
    sql_file!("in_other_languages.sql", tenant, language, ids, spellings = spellings_of(tenant, language))
}
