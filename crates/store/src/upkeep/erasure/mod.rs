//! Erases a user in small steps: cancel, exclude, delete the submissions and blank their events, and delete what
//! outlives them.
//!
//! [`begin`] records that the erasure is unfinished, but nothing records its progress. Each step finds the next work in
//! the tables, so an erasure continues after a crash, and also undoes what a rejudge starts meanwhile.
//!
//! Submissions are deleted once their cancellations and exclusions are in the event log, along with their idempotency
//! keys, dead letters and import records. Blanked copies of those events replace the user's entries in the Redis
//! stream. If Redis is short of memory, the copies follow later, and the erasure doesn't wait for them. The last step
//! also deletes the results, counters, disqualifications and hand-ins that expired submissions have left behind.

pub mod events;
pub mod other_users;
pub mod recent;

use std::time::Duration;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::controller::judge::JudgeKind;
use serde_json::json;
use uuid::Uuid;

use crate::audit::{self, Action, DONE};
use crate::db::hidden_tenant::{HiddenTenant, owner_unless_run};
use crate::db::sql::{Sql, row, sql, sql_file};
use crate::delivery::{controller, counters};
use crate::operator::cancel::{self, TOGETHER_MAX};
use crate::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
pub use crate::operator::user_changes::UserInScope;
use crate::operator::user_changes::{self, ChangeKind, UserChange};
use crate::reports::search::index;
use crate::{Pool, StoreResult};

/// The timeout of a statement, as in [`SETTINGS`]. Some tables have no index by user.
pub const STATEMENT_LIMIT: Duration = Duration::from_secs(10);
const SETTINGS: &str = "set local statement_timeout = '10s';
                        set local plan_cache_mode = force_custom_plan;
                        set local judge_relay.skip_archive = 'on'";
/// The judger retries a result callback after a timeout of 10 seconds and a pause of up to 5.
const JUDGER_RETRY_SECONDS: i32 = 20;
/// heng-controller retries one after 30 to 70 seconds.
const HENG_RETRY_SECONDS: i32 = 80;
/// Stands for the user in the audit log.
const TARGET: &str = "the erasure of a user";

impl<'a> UserInScope<'a> {
    fn tenants(self) -> Vec<String> {
        vec![self.tenant.to_owned(), HiddenTenant::Shadows.of(self.tenant), HiddenTenant::Runs.of(self.tenant)]
    }

    /// Condition on a table with `tenant` and `user_id`.
    fn of_user(self) -> Sql<'a> {
        sql!("tenant = any({tenants}) and user_id = {user_id}", tenants = self.tenants(), user_id = self.user_id)
    }

    /// Condition on a table with `contest_id` and `course_id`. It may be null instead of false.
    fn in_scope(self) -> Sql<'a> {
        sql!(
            "({contest_id}::text is null or contest_id = {contest_id})
             and ({course_id}::text is null or course_id = {course_id})",
            contest_id = self.contest_id,
            course_id = self.course_id
        )
    }

    /// Condition on `submissions`.
    fn is_erased(self) -> Sql<'a> {
        let shadows = HiddenTenant::Shadows.of(self.tenant);
        sql_file!("is_erased.sql", of_user = self.of_user(), in_scope = self.in_scope(), tenant = self.tenant, shadows)
    }

    /// The kind and id by which the counters name the contest or course.
    fn scope(self) -> Option<(&'static str, &'a str)> {
        self.contest_id.map(|id| ("contest", id)).or(self.course_id.map(|id| ("course", id)))
    }
}

row! {
    /// What a user has in one contest or course, or in the whole tenant.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct ScopeCounts {
        /// `contest`, `course` or `all`.
        pub kind: String,
        pub id: String,
        pub submissions: i64,
        /// The verdicts that only the counters still have.
        pub expired: i64,
    }
}

/// What an erasure has left to do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Remaining {
    pub submissions: i64,
    pub expired: i64,
    pub shadows_and_runs: i64,
    /// The user's contests and courses, or only the one of the erasure.
    pub scopes: Vec<ScopeCounts>,
}

async fn apply_settings(connection: &mut AsyncPgConnection) -> StoreResult<()> {
    Ok(connection.batch_execute(SETTINGS).await?)
}

pub async fn remaining(pool: &Pool, user: UserInScope<'_>) -> StoreResult<Remaining> {
    let by_scope = sql_file!("count.sql", tenant = user.tenant, user_id = user.user_id, is_counted = sql!("true"));
    let hidden = sql!(
        "select count(*) from submissions where tenant <> {tenant} and {is_erased}",
        tenant = user.tenant,
        is_erased = user.is_erased()
    );
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(STATEMENT_LIMIT);
    connection
        .transaction(async |connection| {
            apply_settings(connection).await?;
            let mut scopes: Vec<ScopeCounts> = by_scope.load(connection).await?;
            let is_total = |row: &ScopeCounts| (&*row.kind, &*row.id) == user.scope().unwrap_or(("all", ""));
            let total = scopes.iter().find(|row| is_total(row));
            let submissions = total.map_or(0, |row| row.submissions);
            let expired = total.map_or(0, |row| row.expired);
            scopes.retain(|row| if user.scope().is_some() { is_total(row) } else { !is_total(row) });
            Ok(Remaining { submissions, expired, shadows_and_runs: hidden.get_result(connection).await?, scopes })
        })
        .await
}

/// What an erasure in one contest or course leaves of the user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Elsewhere {
    /// Including those without a contest or course.
    pub submissions: i64,
    pub scopes: Vec<ScopeCounts>,
}

pub async fn elsewhere(pool: &Pool, user: UserInScope<'_>) -> StoreResult<Elsewhere> {
    let Some(erased) = user.scope() else { return Ok(Elsewhere::default()) };
    let is_counted = sql!("({in_scope}) is not true", in_scope = user.in_scope());
    let by_scope = sql_file!("count.sql", tenant = user.tenant, user_id = user.user_id, is_counted);
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(STATEMENT_LIMIT);
    connection
        .transaction(async |connection| {
            apply_settings(connection).await?;
            let mut scopes: Vec<ScopeCounts> = by_scope.load(connection).await?;
            let submissions = scopes.iter().find(|row| row.kind == "all").map_or(0, |row| row.submissions);
            scopes.retain(|row| {
                row.kind != "all" && (&*row.kind, &*row.id) != erased && row.submissions + row.expired > 0
            });
            Ok(Elsewhere { submissions, scopes })
        })
        .await
}

/// Whether the erasure has anything to delete.
pub async fn is_stored(pool: &Pool, user: UserInScope<'_>) -> StoreResult<bool> {
    let (scope_kind, scope_id) = user.scope().unzip();
    let statement = sql_file!(
        "is_stored.sql",
        only_logged = events::of_missing_submissions(user),
        is_erased = user.is_erased(),
        of_user = user.of_user(),
        in_scope = user.in_scope(),
        tenant = user.tenant,
        user_id = user.user_id,
        scope_kind,
        scope_id
    );
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(STATEMENT_LIMIT);
    connection
        .transaction(async |connection| {
            apply_settings(connection).await?;
            Ok(statement.get_result(connection).await?)
        })
        .await
}

/// How a step has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// The next step can follow at once. The number counts submissions, shadows and runs.
    Progress { deleted: usize },
    /// The remaining submissions wait for their events to be logged or for the judge, or Redis still has their entries.
    Waiting,
    /// Nothing is left.
    Finished,
}

/// Stores the erasure as unfinished. Call it before the first step.
pub async fn begin(pool: &Pool, user: UserInScope<'_>, by: &str) -> StoreResult<UserChange> {
    user_changes::begin(&mut *pool.get().await?, ChangeKind::Erase, user, by).await
}

/// Takes the next step, and records in the audit log what it has changed.
pub async fn step(pool: &Pool, user: UserInScope<'_>, by: &str) -> StoreResult<Step> {
    recent::record(pool, user).await?;
    if cancel_open(pool, user, by).await? || exclude_counted(pool, user, by).await? {
        return Ok(Step::Progress { deleted: 0 });
    }
    let is_judger = controller::judge(pool).await? == Some(JudgeKind::Judger);
    let retry_seconds = if is_judger { JUDGER_RETRY_SECONDS } else { HENG_RETRY_SECONDS };
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(STATEMENT_LIMIT);
    let step =
        connection.transaction(async |connection| delete_next(connection, user, by, retry_seconds).await).await?;
    drop(connection);
    // The replicas would do both soon. This way they are done when the erasure ends.
    if matches!(step, Step::Progress { .. }) {
        counters::sum(pool, counters::SUM_VERDICTS_MAX).await?;
        index::step(pool).await?;
    }
    Ok(step)
}

/// Returns whether there were any.
async fn cancel_open(pool: &Pool, user: UserInScope<'_>, by: &str) -> StoreResult<bool> {
    for tenant in user.tenants() {
        let ids = next_ids(pool, user, &tenant, "state in ('pending', 'judging', 'parked')").await?;
        if !ids.is_empty() {
            cancel::cancel_many(pool, &tenant, &ids, by, TARGET).await?;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether there were any. The events tell consumers, and the counters and "first to solve" follow.
async fn exclude_counted(pool: &Pool, user: UserInScope<'_>, by: &str) -> StoreResult<bool> {
    let ids = next_ids(pool, user, user.tenant, "state = 'judged' and excluded_at is null").await?;
    if !ids.is_empty() {
        let change = ExclusionChange::Exclude;
        let order = ExclusionOrder { change, tenant: user.tenant, by, reason: Some(TARGET), target: TARGET };
        exclusions::change(pool, &ids, &order).await?;
    }
    Ok(!ids.is_empty())
}

async fn next_ids(
    pool: &Pool,
    user: UserInScope<'_>,
    tenant: &str,
    condition: &'static str,
) -> StoreResult<Vec<SubmissionId>> {
    let statement = sql!(
        "select id from submissions where tenant = {tenant} and {condition} and {is_erased} limit {limit}",
        tenant,
        condition = Sql::fixed(condition),
        is_erased = user.is_erased(),
        limit = batch_size()
    );
    let ids: Vec<Uuid> = statement.load(&mut pool.get().await?).await?;
    Ok(ids.into_iter().map(SubmissionId).collect())
}

fn batch_size() -> i64 {
    i64::try_from(TOGETHER_MAX).unwrap_or(i64::MAX)
}

async fn delete_next(
    connection: &mut AsyncPgConnection,
    user: UserInScope<'_>,
    by: &str,
    retry_seconds: i32,
) -> StoreResult<Step> {
    apply_settings(connection).await?;
    let lock = sql_file!(
        "lock_deletable.sql",
        is_erased = user.is_erased(),
        tenant = user.tenant,
        retry_seconds,
        limit = batch_size()
    );
    let ids: Vec<Uuid> = lock.load(connection).await?;
    if !ids.is_empty() {
        events::erase(connection, user, &ids).await?;
        let is_hidden = HiddenTenant::Shadows.matches_column("d.tenant");
        sql_file!("delete_submissions.sql", ids = &ids, owner = owner_unless_run("d.tenant"), is_hidden)
            .execute(connection)
            .await?;
        record(connection, user, by, "submissions", i64::try_from(ids.len()).unwrap_or(i64::MAX)).await?;
        return Ok(Step::Progress { deleted: ids.len() });
    }
    if has_submissions(connection, user).await? {
        return Ok(Step::Waiting);
    }
    let only_logged: Vec<Uuid> = events::of_missing_submissions(user).load(connection).await?;
    if !only_logged.is_empty() {
        events::erase(connection, user, &only_logged).await?;
        record(connection, user, by, "events", i64::try_from(only_logged.len()).unwrap_or(i64::MAX)).await?;
        return Ok(Step::Progress { deleted: 0 });
    }
    if events::are_in_redis(connection, user.tenant).await? {
        return Ok(Step::Waiting);
    }
    delete_leftovers(connection, user, by).await
}

async fn has_submissions(connection: &mut AsyncPgConnection, user: UserInScope<'_>) -> StoreResult<bool> {
    // A comparison may be copying a submission that it read before the deletion. It holds its batch's lock meanwhile.
    let await_comparisons = sql!(
        "select from rejudge_batches where tenant = {tenant} and is_shadow and finished_at is null for share",
        tenant = user.tenant
    );
    await_comparisons.execute(connection).await?;
    let exists = sql!("select exists (select from submissions where {is_erased})", is_erased = user.is_erased());
    Ok(exists.get_result(connection).await?)
}

/// Deletes results, counters and the name, once no submission is left.
async fn delete_leftovers(connection: &mut AsyncPgConnection, user: UserInScope<'_>, by: &str) -> StoreResult<Step> {
    let delete_results = sql_file!(
        "delete_results.sql",
        of_user = user.of_user(),
        in_scope = user.in_scope(),
        has_scope = user.scope().is_some(),
        deltas = Uuid::now_v7()
    );
    let mut count: i64 = delete_results.get_result(connection).await?;

    // A delta that is summed later would create the counters again.
    let has_deltas = sql!(
        "select exists (select from counter_moves_each where {of_user} and {in_scope})",
        of_user = user.of_user(),
        in_scope = user.in_scope()
    );
    let has_deltas: bool = has_deltas.get_result(connection).await?;
    if !has_deltas {
        let (scope_kind, scope_id) = user.scope().unzip();
        let delete_counters = sql_file!("delete_counters.sql", of_user = user.of_user(), scope_kind, scope_id);
        count += delete_counters.get_result::<i64>(connection).await?;
        let delete_user =
            sql_file!("delete_user.sql", of_user = user.of_user(), tenant = user.tenant, user_id = user.user_id);
        count += delete_user.get_result::<i64>(connection).await?;
    }
    if count > 0 {
        record(connection, user, by, "results and counters", count).await?;
    }
    if has_deltas {
        return Ok(Step::Progress { deleted: 0 });
    }
    // These rows hold the user's ID, and they have nothing left to change. One of them is this erasure's own.
    let delete_changes = sql!(
        "delete from unfinished_user_changes where {of_user} and {in_scope}",
        of_user = user.of_user(),
        in_scope = user.in_scope()
    );
    delete_changes.execute(connection).await?;
    Ok(Step::Finished)
}

async fn record(
    connection: &mut AsyncPgConnection,
    user: UserInScope<'_>,
    by: &str,
    deleted: &str,
    count: i64,
) -> StoreResult<()> {
    let UserInScope { tenant, contest_id, course_id, .. } = user;
    let details = json!({
        "tenant": tenant, "contest_id": contest_id, "course_id": course_id, "deleted": deleted, "count": count,
    });
    let target = user.scope().map_or("", |(_, id)| id);
    audit::record(connection, &Action { actor: by, action: "user.erase", target, outcome: DONE, details }).await
}
