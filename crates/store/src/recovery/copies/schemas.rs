//! Finds an installation in another schema than the one that migrations would use. Another role or search path overlooks it.

use diesel_async::{AsyncPgConnection, RunQueryDsl};

use crate::StoreResult;
use crate::db::denied::unless_denied;
use crate::db::sql::sql_file;

/// Why migrating would build a second installation, and what to do. `None`: it would not.
pub async fn overlooked(connection: &mut AsyncPgConnection) -> StoreResult<Option<String>> {
    let found = sql_file!("schemas.sql").get_result::<(String, String, Option<String>)>(connection).await;
    let Some((role, database, Some(schema))) = unless_denied(found)? else { return Ok(None) };
    Ok(Some(format!(
        "judge-relay is installed in the schema {schema}, but the role {role} would build a second, empty installation in another \
         schema; nothing was changed. To use the existing one, put its owner into DATABASE_URL, or run: \
         GRANT USAGE, CREATE ON SCHEMA {schema} TO {role}; ALTER ROLE {role} IN DATABASE {database} SET search_path = {schema}; \
         Someone with access to the database can build a second one on purpose with `judge-relay migrate --second-installation`"
    )))
}
