//! Who else may create objects in our schema. Such a role could add a function or an operator that our statements then run with
//! our rights.

use diesel::sql_types::{Nullable, Text};
use diesel_async::RunQueryDsl;

use super::statement::statement;
use super::{Pool, StoreResult};

/// Superusers, the schema's owner and roles that can act as ours gain nothing by it. The GRANT keeps migrations working if our own
/// right came through one of the revoked grants.
const OTHER_CREATORS: &str = "
    select pg_catalog.quote_ident(n.nspname::text), pg_catalog.quote_ident(current_user::text), (
        select pg_catalog.string_agg(distinct coalesce(pg_catalog.quote_ident(r.rolname::text), 'PUBLIC'), ', ')
        from pg_catalog.aclexplode(n.nspacl) a left join pg_catalog.pg_roles r on r.oid = a.grantee
        where a.privilege_type = 'CREATE' and a.grantee <> n.nspowner
          and pg_catalog.pg_has_role(r.oid, current_user, 'MEMBER') is not true)
    from pg_catalog.pg_namespace n where n.nspname = pg_catalog.current_schema()";

/// A warning that ends with the commands to run, if ordinary roles may create objects in our schema.
pub async fn schema_warning(pool: &Pool) -> StoreResult<Option<String>> {
    let mut rows: Vec<(String, String, Option<String>)> =
        statement::<(Text, Text, Nullable<Text>)>(OTHER_CREATORS).load(&mut pool.get().await?).await?;
    let Some((schema, own, Some(others))) = rows.pop() else { return Ok(None) };
    Ok(Some(format!(
        "other roles ({others}) may create objects in schema {schema}, and could use that to act with judge-relay's rights; as the \
         schema's owner, run: GRANT CREATE ON SCHEMA {schema} TO {own}; REVOKE CREATE ON SCHEMA {schema} FROM {others};"
    )))
}
