//! Values that forms offer: languages, and users, problems and contests with their names.

use diesel::sql_types::{Nullable, Text};
use diesel::{ExpressionMethods, QueryDsl, Queryable};
use diesel_async::RunQueryDsl;

use super::fold;
use crate::schema::names;
use crate::statement::statement;
use crate::{Pool, StoreResult};

const LANGUAGES_MAX: i64 = 200;

/// A value for an exact filter.
#[derive(Clone, Debug, Queryable)]
pub struct Choice {
    /// `user`, `problem`, `contest` or `external`: the filter's name without `_id`.
    pub kind: String,
    /// The filter's value.
    pub id: String,
    /// The display name.
    pub name: Option<String>,
}

type Types = (Text, Text, Nullable<Text>);

/// The few values that are closest to a search text.
pub async fn closest(pool: &Pool, tenant: &str, text: &str) -> StoreResult<Vec<Choice>> {
    let query = statement::<Types>(include_str!("suggest.sql")).bind::<Text, _>(tenant).bind::<Text, _>(fold(text));
    Ok(query.bind::<Text, _>(text).load(&mut pool.get().await?).await?)
}

/// The values of the latest submissions.
pub async fn recent(pool: &Pool, tenant: &str) -> StoreResult<Vec<Choice>> {
    Ok(statement::<Types>(include_str!("recent.sql")).bind::<Text, _>(tenant).load(&mut pool.get().await?).await?)
}

/// The languages that the tenant has used.
pub async fn languages(pool: &Pool, tenant: &str) -> StoreResult<Vec<String>> {
    let used = names::table.filter(names::tenant.eq(tenant)).filter(names::kind.eq("language"));
    Ok(used.select(names::id).order(names::id).limit(LANGUAGES_MAX).load(&mut pool.get().await?).await?)
}
