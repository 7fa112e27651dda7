//! Verifications of a problem's version. Any process may take the next step of one; the first to save it wins.

use chrono::{DateTime, Utc};
use diesel::OptionalExtension;
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use serde_json::{Value, json};
use uuid::Uuid;

use super::Version;
use super::trials::{self, NewTrial, Room};
use crate::audit::{self, Action, DONE};
use crate::db::hidden_tenant::{HiddenTenant, owner_of_variant};
use crate::db::sql::{row, sql, sql_file};
use crate::operator::cancel;
use crate::{Pool, StoreResult};

/// The most unfinished verifications of one version.
pub const OPEN_MAX: i64 = 5;

row! {
    pub struct VerificationRow {
        pub id: Uuid,
        pub version_id: Uuid,
        pub is_checker_only: bool,
        pub plan: Value,
        pub revision: i32,
        pub failure: Option<String>,
        pub started_by: String,
        pub started_at: DateTime<Utc>,
        pub is_overdue: bool,
        pub is_finished: bool,
    }
}

pub struct NewVerification<'a> {
    pub version: &'a Version,
    pub is_checker_only: bool,
    pub plan: Value,
    pub timeout_seconds: i32,
    pub by: &'a str,
}

/// Adds a verification, and deletes those of its version that ended over a day ago. The newest complete one stays,
/// because gradings rely on it until the new one has its verdicts. `None`: too many are unfinished.
pub async fn add(pool: &Pool, new: NewVerification<'_>) -> StoreResult<Option<Uuid>> {
    pool.get().await?.transaction(async |connection| insert(connection, new).await).await
}

pub(super) async fn insert(connection: &mut AsyncPgConnection, new: NewVerification<'_>) -> StoreResult<Option<Uuid>> {
    let NewVerification { version, is_checker_only, plan, timeout_seconds, by } = new;
    let statement = sql!(
        "with expired as (
             delete from verifications
             where (version_id, is_checker_only) = ({version_id}, {is_checker_only})
                 and finished_at < clock_timestamp() - interval '1 day'
                 and id is distinct from (
                     select id from verifications
                     where version_id = {version_id} and not is_checker_only and failure is null and finished_at < deadline_at
                     order by id desc limit 1
                 )
         )
         insert into verifications (id, version_id, is_checker_only, plan, started_by, deadline_at)
         select {id}, {version_id}, {is_checker_only}, {plan}, {by},
             clock_timestamp() + {timeout_seconds} * interval '1 second'
         where (select count(*) from verifications where version_id = {version_id} and finished_at is null) < {open_max}
         returning id",
        id = Uuid::now_v7(),
        version_id = version.id,
        is_checker_only,
        plan,
        by,
        timeout_seconds,
        open_max = OPEN_MAX
    );
    let added: Option<Uuid> = statement.get_result(connection).await.optional()?;
    if added.is_some() {
        let details = json!({"tenant": version.tenant, "version": version.number});
        let action = if is_checker_only { "problem.compile" } else { "problem.verify" };
        let action = Action { actor: by, action, target: &version.problem_id, outcome: DONE, details };
        audit::record(connection, &action).await?;
    }
    Ok(added)
}

/// The verification with this id, of whichever tenant.
pub async fn read(pool: &Pool, id: Uuid) -> StoreResult<Option<VerificationRow>> {
    let statement = sql!(
        "select id, version_id, is_checker_only, plan, revision, failure, started_by, started_at,
             deadline_at <= clock_timestamp() as is_overdue, finished_at is not null as is_finished
         from verifications where id = {id}",
        id
    );
    Ok(statement.get_result(&mut pool.get().await?).await.optional()?)
}

/// The id of the version's newest verification of this kind.
pub async fn newest(pool: &Pool, version_id: Uuid, is_checker_only: bool) -> StoreResult<Option<Uuid>> {
    let statement = sql!(
        "select id from verifications where (version_id, is_checker_only) = ({version_id}, {is_checker_only})
         order by id desc limit 1",
        version_id,
        is_checker_only
    );
    Ok(statement.get_result(&mut pool.get().await?).await.optional()?)
}

/// The ids of the version's newest verifications of solutions, the newest first.
pub async fn recent(pool: &Pool, version_id: Uuid) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select id from verifications where version_id = {version_id} and not is_checker_only
         order by id desc limit {limit}",
        version_id,
        limit = 2 * OPEN_MAX
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// The same for the other versions of its problem that give the same verdicts.
pub async fn recent_of_equivalents(pool: &Pool, version_id: Uuid) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select v.id from problem_versions this
         join problem_versions other using (tenant, problem_id, fingerprint)
         join verifications v on v.version_id = other.id
         where this.id = {version_id} and other.id <> this.id and not v.is_checker_only
         order by v.id desc limit {limit}",
        version_id,
        limit = 2 * OPEN_MAX
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Whether a verification of the version's solutions has ended within the last minute, and before its deadline.
pub async fn has_just_ended(pool: &Pool, version_id: Uuid) -> StoreResult<bool> {
    let statement = sql!(
        "select exists (select from verifications where version_id = {version_id} and not is_checker_only
                        and finished_at > clock_timestamp() - interval '1 minute' and finished_at < deadline_at)",
        version_id
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// Up to `limit` unfinished verifications of all tenants, whose id follows `after`.
pub async fn unfinished(pool: &Pool, after: Uuid, limit: i64) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select id from verifications where finished_at is null and id > {after} order by id limit {limit}",
        after,
        limit
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// The unfinished verifications of all versions of a problem, and of its candidate.
pub async fn unfinished_of(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select v.id from verifications v join problem_versions p on p.id = v.version_id
         where v.finished_at is null and p.tenant in ({tenant}, {variants_tenant}) and p.problem_id = {problem_id}
         order by v.id",
        tenant,
        variants_tenant = HiddenTenant::Variants.of(tenant),
        problem_id
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// What one step has decided.
pub struct Step {
    pub plan: Value,
    pub is_last: bool,
    /// All of the version's own programs have been tried, and none has a fault.
    pub has_tried_programs: bool,
    pub submitted: Vec<NewTrial>,
    /// Trials that get no verdict. They must not be retried, or leave dead letters.
    pub cancelled: Vec<SubmissionId>,
}

/// Does nothing if the verification has changed since `read`, or if another one has taken the room for its trials.
pub async fn save(pool: &Pool, read: &VerificationRow, version: &Version, step: Step) -> StoreResult<()> {
    let Step { plan, is_last, has_tried_programs, submitted, cancelled } = step;
    let statement = sql!(
        "update verifications
         set plan = {plan}, revision = revision + 1, finished_at = case when {is_last} then clock_timestamp() end
         where (id, revision) = ({id}, {revision})",
        id = read.id,
        revision = read.revision,
        plan,
        is_last
    );
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            // An overdue verification cancels its new trials at once, so they need no room.
            if let [trial, ..] = &submitted[..]
                && !read.is_overdue
                && Room::lock(connection, &trial.lane, read.is_checker_only).await?.free_slots() < submitted.len()
            {
                return Ok(());
            }
            if statement.execute(connection).await? == 0 {
                return Ok(());
            }
            if has_tried_programs {
                let mark = sql!("update problem_versions set is_tried = true where id = {id}", id = version.id);
                mark.execute(connection).await?;
            }
            for trial in &submitted {
                trials::submit(connection, version, trial).await?;
            }
            if !cancelled.is_empty() {
                let shadows = HiddenTenant::Shadows.of(&version.tenant);
                cancel::withdraw(connection, &shadows, &cancelled, &read.started_by).await?;
            }
            Ok(())
        })
        .await
}

/// Ends a verification whose next step cannot be taken, unless it has changed since `read`.
pub async fn give_up(pool: &Pool, read: &VerificationRow, failure: &str) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            end_early(connection, read.id, Some(read.revision), failure, &read.started_by).await.map(drop)
        })
        .await
}

/// Ends a verification for an operator. One that has finished stays as it is.
pub async fn stop(pool: &Pool, id: Uuid, version: &Version, by: &str) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            if end_early(connection, id, None, "an operator stopped it", by).await? {
                let details = json!({"tenant": version.tenant, "version": version.number});
                let action = "problem.stop_verification";
                let action = Action { actor: by, action, target: &version.problem_id, outcome: DONE, details };
                audit::record(connection, &action).await?;
            }
            Ok(())
        })
        .await
}

/// Cancels the open trials too. Returns whether the verification was unfinished, and had the revision if one is given.
pub(super) async fn end_early(
    connection: &mut AsyncPgConnection,
    id: Uuid,
    revision: Option<i32>,
    failure: &str,
    by: &str,
) -> StoreResult<bool> {
    let statement = sql_file!("end_verification.sql", id, revision, failure);
    let ended: Option<(String, Vec<Uuid>)> = statement.get_result(connection).await.optional()?;
    let Some((tenant, open_trials)) = ended else { return Ok(false) };
    let open_trials: Vec<SubmissionId> = open_trials.into_iter().map(SubmissionId).collect();
    cancel::withdraw(connection, &HiddenTenant::Shadows.of(owner_of_variant(&tenant)), &open_trials, by).await?;
    Ok(true)
}
