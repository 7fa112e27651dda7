//! Values that forms offer: languages, courses, and users, problems and contests with their names.

use diesel_async::RunQueryDsl;

use super::fold;
use super::words::{named, words_for_list, words_of};
use crate::db::sql::{Sql, row, sql, sql_file};
use crate::reports::names::NameKind;
use crate::{Pool, StoreResult};

/// Of each kind.
const CLOSEST_MAX: i64 = 4;
const LANGUAGES_MAX: i64 = 200;
/// How many contests, and how many courses, are found apart from those of the latest submissions.
pub const SCOPES_MAX: i64 = 500;

row! {
    /// A value for an exact filter.
    #[derive(Clone, Debug)]
    pub struct Choice {
        /// `user`, `problem`, `contest`, `course` or `external`: the filter's name without `_id`.
        pub kind: String,
        /// The filter's value.
        pub id: String,
        /// The display name.
        pub name: Option<String>,
    }
}

/// Up to `limit` users, problems or contests whose id or name has all words of a text. An equal id comes first, then the shortest.
pub async fn matching(pool: &Pool, tenant: &str, kind: NameKind, text: &str, limit: i64) -> StoreResult<Vec<Choice>> {
    let words = words_for_list(pool, Some(text)).await;
    with_words(pool, tenant, kind, text, &words, limit).await
}

async fn with_words(
    pool: &Pool,
    tenant: &str,
    kind: NameKind,
    text: &str,
    words: &[String],
    limit: i64,
) -> StoreResult<Vec<Choice>> {
    let kind = kind.as_str();
    let query = sql_file!("choose.sql", tenant, kind, words, text, limit, named = named(tenant, kind, words));
    Ok(query.load(&mut pool.get().await?).await?)
}

/// The few values that are closest to a search text: the external id that equals it, and some of each kind.
pub async fn closest(pool: &Pool, tenant: &str, text: &str) -> StoreResult<Vec<Choice>> {
    let equal = sql!(
        "select 'external' as kind, external_id as id, null as name
         from submissions where tenant = {tenant} and external_id = {text} limit 1",
        tenant,
        text
    );
    let mut found: Vec<Choice> = equal.load(&mut pool.get().await?).await?;
    let words = words_of(Some(text));
    for kind in NameKind::ALL {
        found.extend(with_words(pool, tenant, kind, text, &words, CLOSEST_MAX).await?);
    }
    Ok(found)
}

/// The values of the latest submissions.
pub async fn recent(pool: &Pool, tenant: &str) -> StoreResult<Vec<Choice>> {
    Ok(sql_file!("recent.sql", tenant).load(&mut pool.get().await?).await?)
}

/// The contests and the courses of a tenant, each by their newest submission.
#[derive(Clone, Debug, Default)]
pub struct Scopes {
    pub contests: Vec<Choice>,
    pub courses: Vec<Choice>,
}

/// Reads them in a time that does not grow with their submissions.
pub async fn scopes(pool: &Pool, tenant: &str) -> StoreResult<Scopes> {
    let mut connection = pool.get().await?;
    Ok(Scopes {
        contests: scopes_in(tenant, "contest", sql!("contest_id"), SCOPES_MAX).load(&mut connection).await?,
        courses: scopes_in(tenant, "course", sql!("course_id"), SCOPES_MAX).load(&mut connection).await?,
    })
}

/// Up to `limit` courses whose ID contains all words of a text, newest first. Courses aren't in the index of names, so
/// this costs one probe for each of the tenant's courses.
pub async fn matching_courses(pool: &Pool, tenant: &str, text: &str, limit: usize) -> StoreResult<Vec<Choice>> {
    let words = words_of(Some(text));
    let all: Vec<Choice> =
        scopes_in(tenant, "course", sql!("course_id"), i64::MAX).load(&mut pool.get().await?).await?;
    Ok(all.into_iter().filter(|one| words.iter().all(|word| fold(&one.id).contains(word))).take(limit).collect())
}

fn scopes_in<'a>(tenant: &'a str, kind: &'a str, column: Sql<'a>, probes_max: i64) -> Sql<'a> {
    sql_file!("scopes.sql", tenant, kind, column, probes_max)
}

/// The languages that the tenant has used, by their main names.
pub async fn languages(pool: &Pool, tenant: &str) -> StoreResult<Vec<String>> {
    let statement = sql!(
        "select distinct language_of(id)
         from (select id from names where tenant = {tenant} and kind = 'language' order by id limit {limit}) used
         order by 1",
        tenant,
        limit = LANGUAGES_MAX
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
