//! Uploaded problems with their versions and [`files`], and the programs that run without a submission: [`runs`] and
//! the [`trials`] of [`verifications`].
//!
//! An [`upload`] stores its files first, one chunk per statement, and then adds the version in a short transaction.
//! If its programs have to be tried first, it waits among the [`candidates`].
//! Retention deletes replaced versions that no request names, and then the files that no version names.
//!
//! Tables: `problem_versions`, `problem_version_files`, `problem_files`, `problem_file_chunks`, `problem_scales`,
//! `verifications`.
//!
//! Invariants:
//!
//! * A change of a problem is a new version, and a version's number is never used again.
//! * Readers find a file only once a version names it.
//! * Runs and trials are stored under hidden tenants, so they are in no list, counter or event.
//! * A trial is submitted or cancelled in the transaction that records this in its verification.

pub mod candidates;
pub mod deletion;
pub mod downloads;
pub mod files;
pub mod languages;
pub mod listing;
pub mod runs;
pub mod trials;
pub mod upload;
pub mod verifications;

use chrono::{DateTime, Utc};
use diesel::OptionalExtension;
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::problem::{Definition, Details};
use serde::Deserialize;
use uuid::Uuid;

use crate::db::sql::{decoded, sql};
use crate::{Pool, StoreResult};

/// One version of a problem. Only the record of its options can change, so it may be cached for judging.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Version {
    pub id: Uuid,
    pub tenant: String,
    pub problem_id: String,
    /// From 1. The highest is the current version.
    pub number: i32,
    pub definition: Definition,
    pub details: Details,
    pub created_by: String,
    pub created_at: DateTime<Utc>,
}

impl Version {
    /// Whether a version with this content would change nothing. It does not matter which options led to it,
    /// or how the checker's file was named.
    pub fn has_content(&self, definition: &Definition, details: &Details) -> bool {
        let Details { options, stated, jury_files, .. } = self.details.clone();
        self.details == Details { options, stated, jury_files, ..details.clone() } && self.definition == *definition
    }
}

/// Whether the judger has tried the version's own programs, and found no fault.
pub async fn is_tried(pool: &Pool, version: Uuid) -> StoreResult<bool> {
    let statement = sql!("select exists (select from problem_versions where id = {version} and is_tried)", version);
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// Whether the tenant has uploaded the problem, or has or had submissions for it.
pub async fn is_known(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<bool> {
    let statement = sql!(
        "select exists (select from problem_versions where (tenant, problem_id) = ({tenant}, {problem_id}))
             or exists (select from problem_stats where (tenant, problem_id) = ({tenant}, {problem_id}))
             or (select id from submissions where tenant = any(array[{tenant}]) and problem_id = {problem_id}
                 order by tenant, id desc limit 1) is not null",
        tenant,
        problem_id
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// The version with this id, of whichever tenant.
pub async fn version(connection: &mut AsyncPgConnection, id: Uuid) -> StoreResult<Option<Version>> {
    let statement = sql!("select row_to_json(v)::text from problem_versions v where id = {id}", id);
    let row: Option<String> = statement.get_result(connection).await.optional()?;
    row.as_deref().map(decoded).transpose()
}

/// The current versions of those of these problems that exist.
pub async fn current(connection: &mut AsyncPgConnection, tenant: &str, problems: &[&str]) -> StoreResult<Vec<Version>> {
    let statement = sql!(
        "select row_to_json(v)::text
         from (select distinct unnest({problems}::text[])) as wanted (id)
         cross join lateral (
             select * from problem_versions where (tenant, problem_id) = ({tenant}, wanted.id) order by number desc
             limit 1) v",
        tenant,
        problems
    );
    let rows: Vec<String> = statement.load(connection).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// The version with this number, or the current one.
pub async fn numbered(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    problem_id: &str,
    number: Option<i32>,
) -> StoreResult<Option<Version>> {
    let statement = sql!(
        "select row_to_json(v)::text
         from (select * from problem_versions
             where (tenant, problem_id) = ({tenant}, {problem_id}) and number = coalesce({number}, number)
               order by number desc limit 1) v",
        tenant,
        problem_id,
        number
    );
    let row: Option<String> = statement.get_result(connection).await.optional()?;
    row.as_deref().map(decoded).transpose()
}

/// Up to `limit` versions of a problem, the newest first.
pub async fn history(pool: &Pool, tenant: &str, problem_id: &str, limit: i64) -> StoreResult<Vec<Version>> {
    let statement = sql!(
        "select row_to_json(v)::text
         from (select * from problem_versions where (tenant, problem_id) = ({tenant}, {problem_id})
             order by number desc limit {limit}) v
         order by number desc",
        tenant,
        problem_id,
        limit
    );
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}
