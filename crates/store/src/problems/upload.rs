//! The end of an upload: adds a version whose files are stored.

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::problem::{Definition, Details, FileHash};
use judge_relay_protocol::heng::request::of_problem;
use serde_json::json;
use uuid::Uuid;

use super::Version;
use crate::audit::{self, Action, DONE};
use crate::db::sql::{decoded, sql, sql_file};
use crate::{Pool, StoreError, StoreResult};

/// What an upload wants to make current.
#[derive(Clone, Copy, Debug)]
pub struct NewVersion<'a> {
    pub tenant: &'a str,
    pub problem_id: &'a str,
    pub definition: &'a Definition,
    pub details: &'a Details,
    /// The version that this one modifies, which must still be the current one. With the nil ID, the problem must
    /// still be missing.
    pub based_on: Option<Uuid>,
    /// A version with the same programs, whose trial also counts for this one.
    pub tried_as: Option<Uuid>,
    /// The name for the audit log.
    pub by: &'a str,
}

/// The result of [`add_version`].
#[derive(Clone, Debug, PartialEq)]
pub enum Addition {
    Added(Version),
    /// The current version has this definition.
    Unchanged(Version),
    /// Nothing was added, because the problem has changed since the upload began.
    Overtaken,
}

/// Adds the next version of a problem, unless the current one is the same. Fails if one of its files is incomplete.
pub async fn add_version(pool: &Pool, new: NewVersion<'_>) -> StoreResult<Addition> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            lock(connection, new.tenant).await?;
            let addition = add_locked(connection, new).await?;
            // Even an upload that changes nothing says which content is wanted now.
            if addition != Addition::Overtaken {
                super::candidates::withdraw(connection, new.tenant, new.problem_id, new.by).await?;
            }
            Ok(addition)
        })
        .await
}

/// The caller holds the tenant's [`lock`].
pub(super) async fn add_locked(connection: &mut AsyncPgConnection, new: NewVersion<'_>) -> StoreResult<Addition> {
    let number = match super::numbered(connection, new.tenant, new.problem_id, None).await? {
        current if new.based_on.is_some_and(|id| id != current.as_ref().map_or(Uuid::nil(), |one| one.id)) => {
            return Ok(Addition::Overtaken);
        }
        Some(current) if current.has_content(new.definition, new.details) => {
            return record_options(connection, current, new.details).await.map(Addition::Unchanged);
        }
        Some(current) => current.number + 1,
        None => super::deletion::next_number(connection, new.tenant, new.problem_id).await?,
    };
    let version = insert(connection, new, number).await?;
    link_files(connection, &version, new.tenant).await?;
    if let Some(same_programs) = new.tried_as {
        take_over_trial(connection, version.id, same_programs).await?;
    }
    let details = json!({"tenant": new.tenant, "version": number, "cases": new.definition.cases.len()});
    let action = Action { actor: new.by, action: "problem.upload", target: new.problem_id, outcome: DONE, details };
    audit::record(connection, &action).await?;
    Ok(Addition::Added(version))
}

/// Marks a version as tried if `other` is.
pub(super) async fn take_over_trial(connection: &mut AsyncPgConnection, id: Uuid, other: Uuid) -> StoreResult<()> {
    let statement = sql!(
        "update problem_versions set is_tried = true
         where id = {id} and (select is_tried from problem_versions where id = {other})",
        id,
        other
    );
    statement.execute(connection).await?;
    Ok(())
}

/// The next upload keeps these options, even though they didn't change anything this time.
async fn record_options(
    connection: &mut AsyncPgConnection,
    mut current: Version,
    new: &Details,
) -> StoreResult<Version> {
    let details = Details { options: new.options.clone(), stated: new.stated.clone(), ..current.details.clone() };
    if new.options.is_some() && details != current.details {
        let statement = sql!(
            "update problem_versions set details = {details} where id = {id}",
            details = json!(details),
            id = current.id
        );
        statement.execute(connection).await?;
        current.details = details;
    }
    Ok(current)
}

/// Lets one transaction at a time number the versions of a tenant.
pub(super) async fn lock(connection: &mut AsyncPgConnection, tenant: &str) -> StoreResult<()> {
    let statement =
        sql!("select pg_advisory_xact_lock(hashtextextended('judge-relay problems ' || {tenant}, 0))", tenant);
    statement.execute(connection).await?;
    Ok(())
}

pub(super) async fn insert(
    connection: &mut AsyncPgConnection,
    new: NewVersion<'_>,
    number: i32,
) -> StoreResult<Version> {
    let facts = of_problem::facts(new.definition);
    let statement = sql!(
        "insert into problem_versions as v (id, tenant, problem_id, number, definition, created_by,
                                            case_count, cpu_time_ms, compile_time_ms, source_room, details)
         values ({id}, {tenant}, {problem_id}, {number}, {definition}, {by}, {case_count}, {cpu_time_ms},
             {compile_time_ms}, {source_room}, {details})
         returning row_to_json(v)::text",
        id = Uuid::now_v7(),
        tenant = new.tenant,
        problem_id = new.problem_id,
        number,
        definition = json!(new.definition),
        by = new.by,
        case_count = i64::from(facts.cases),
        cpu_time_ms = i64::from(facts.cpu_time_ms),
        compile_time_ms = i64::from(facts.compile_time_ms),
        source_room = i32::try_from(of_problem::source_room(new.definition)).unwrap_or(i32::MAX),
        details = json!(new.details)
    );
    let row: String = statement.get_result(connection).await?;
    decoded(&row)
}

pub(super) async fn link_files(connection: &mut AsyncPgConnection, version: &Version, owner: &str) -> StoreResult<()> {
    let hashes: Vec<String> = version.definition.files().iter().map(FileHash::to_string).collect();
    let linked = sql_file!("link_files.sql", version = version.id, owner, hashes = &hashes).execute(connection).await?;
    if linked < hashes.len() {
        // After a failover that lost chunks, or an upload that took more than a day. The next upload stores them again.
        return Err(StoreError::unexpected("it has lost a part of the uploaded files; upload again"));
    }
    Ok(())
}
