//! Finds the users whom an administrator may also mean, or may have meant instead.

use diesel_async::{AsyncConnection, RunQueryDsl};

use super::{STATEMENT_LIMIT, apply_settings};
use crate::db::sql::{row, sql, sql_file};
use crate::reports::search::index;
use crate::{Pool, StoreResult};

const CANDIDATES_MAX: i64 = 500;

row! {
    #[derive(Clone, Debug)]
    pub struct User {
        pub user_id: String,
        pub user_name: Option<String>,
    }
}

/// The ids that are this name, or this name with a number in parentheses.
pub async fn namesakes(pool: &Pool, tenant: &str, name: &str) -> StoreResult<Vec<String>> {
    let statement = sql!(
        "select user_id
         from (select tenant, user_id from submissions union all select tenant, user_id from user_stats) users
         where tenant = {tenant} and user_id >= {name} and user_id < {name} || ' )'
             and substr(user_id, length({name}) + 1) ~ '^( [(][0-9]+[)])?$'
         group by user_id
         order by user_id",
        tenant,
        name
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Users whose id or name contains one of these folded texts. Those who match the most come first.
pub async fn containing(pool: &Pool, tenant: &str, parts: &[String]) -> StoreResult<Vec<User>> {
    index::step(pool).await?;
    let statement = sql_file!("containing.sql", parts = parts.to_vec(), tenant, limit = CANDIDATES_MAX);
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(STATEMENT_LIMIT);
    connection
        .transaction(async |connection| {
            apply_settings(connection).await?;
            Ok(statement.load(connection).await?)
        })
        .await
}
