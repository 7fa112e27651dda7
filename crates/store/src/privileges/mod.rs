//! Who else may create objects in our schema. Such a role could add a function or an operator that our statements then run with
//! our rights.

use diesel::sql_types::{Nullable, Text};
use diesel_async::RunQueryDsl;

use super::statement::statement;
use super::{Pool, StoreResult};

/// A warning that ends with the commands to run, if ordinary roles may create objects in our schema.
pub async fn schema_warning(pool: &Pool) -> StoreResult<Option<String>> {
    let mut rows: Vec<(String, String, Option<String>)> =
        statement::<(Text, Text, Nullable<Text>)>(include_str!("other_creators.sql"))
            .load(&mut pool.get().await?)
            .await?;
    let Some((schema, own, Some(others))) = rows.pop() else { return Ok(None) };
    // The GRANT keeps migrations working if our own right came through one of the revoked grants.
    Ok(Some(format!(
        "other roles ({others}) may create objects in schema {schema}, and could use that to act with judge-relay's rights; as the \
         schema's owner, run: GRANT CREATE ON SCHEMA {schema} TO {own}; REVOKE CREATE ON SCHEMA {schema} FROM {others};"
    )))
}
