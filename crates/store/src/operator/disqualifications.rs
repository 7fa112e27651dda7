//! Disqualifications: a user's submissions are excluded, including those that arrive later.
//!
//! A row is added or removed first, in one transaction with its [`UserChange`]. After that commit, [`follow`] updates
//! the submissions that exist. An import excludes its rows in its own transaction, and `add_submissions()` marks new
//! submissions. The intake takes no lock for this, so a submission that commits concurrently can escape both. Its
//! verdict can't: that reads the disqualifications again, under the submission's lock.
//!
//! A lock would make submissions and disqualifications wait for each other, and a submission that escapes doesn't count
//! before its verdict anyway.

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::operator::follow_disqualification;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use uuid::Uuid;

use super::cancel::TOGETHER_MAX;
use super::user_changes::{self, ChangeKind, UserChange, UserInScope};
use crate::audit::{self, Action, DONE};
use crate::db::sql::{Sql, row, sql};
use crate::delivery::lifecycle;
use crate::delivery::transitions::{self, Exclude};
use crate::{Pool, StoreResult};

impl<'a> UserInScope<'a> {
    /// Condition on `disqualifications`.
    fn is_its_row(self) -> Sql<'a> {
        sql!(
            "tenant = {tenant} and user_id = {user_id} and (contest_id, course_id) = ({scope})",
            tenant = self.tenant,
            user_id = self.user_id,
            scope = self.scope_columns()
        )
    }

    /// Condition on the submission `s`.
    fn covers(self) -> Sql<'a> {
        sql!(
            "s.tenant = {tenant} and s.user_id = {user_id}
             and ({contest_id}::text is null or s.contest_id = {contest_id})
             and ({course_id}::text is null or s.course_id = {course_id})",
            tenant = self.tenant,
            user_id = self.user_id,
            contest_id = self.contest_id,
            course_id = self.course_id
        )
    }
}

row! {
    /// A user whose submissions don't count, either anywhere or in one contest or course.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct Disqualification {
        /// The disqualification's ID.
        pub id: Uuid,
        /// The user.
        pub user_id: String,
        /// The contest, if the user is only disqualified there.
        pub contest_id: Option<String>,
        /// The course, if the user is only disqualified there.
        pub course_id: Option<String>,
        /// The reason that the operator gave.
        pub reason: Option<String>,
        /// The operator.
        pub created_by: String,
        /// When the user was disqualified.
        pub created_at: DateTime<Utc>,
    }
}

/// Up to `limit` of a tenant's disqualifications, newest first, of those older than `before`.
pub async fn list(pool: &Pool, tenant: &str, before: Option<Uuid>, limit: i64) -> StoreResult<Vec<Disqualification>> {
    let statement = sql!(
        "select id, user_id, nullif(contest_id, '') as contest_id, nullif(course_id, '') as course_id, reason,
             created_by, created_at
         from disqualifications where tenant = {tenant} and id < {before} order by id desc limit {limit}",
        tenant,
        before = before.unwrap_or(Uuid::max()),
        limit
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

row! {
    /// What adding or removing a disqualification would do.
    #[derive(Clone, Copy, Debug)]
    pub struct Preview {
        pub is_stored: bool,
        pub to_exclude: i64,
        /// Those that no other disqualification covers.
        pub to_include: i64,
    }
}

pub async fn preview(pool: &Pool, subject: UserInScope<'_>) -> StoreResult<Preview> {
    let statement = sql!(
        "select
             exists (select from disqualifications where {is_its_row}) as is_stored,
             count(*) filter (where s.excluded_at is null) as to_exclude,
             count(*) filter (where s.is_disqualified and not exists (
                 select from disqualifications_of(s.tenant, s.user_id, s.contest_id, s.course_id)
                 where (in_contest, in_course) <> ({scope})
             )) as to_include
         from submissions s where {covers}",
        is_its_row = subject.is_its_row(),
        scope = subject.scope_columns(),
        covers = subject.covers()
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// Returns whether it's new, and the change that has to be finished in either case.
pub async fn add(
    pool: &Pool,
    subject: UserInScope<'_>,
    reason: Option<&str>,
    by: &str,
) -> StoreResult<(bool, UserChange)> {
    let statement = sql!(
        "insert into disqualifications (id, tenant, user_id, contest_id, course_id, reason, created_by)
         values ({id}, {tenant}, {user_id}, {scope}, {reason}, {by}) on conflict do nothing",
        id = Uuid::now_v7(),
        tenant = subject.tenant,
        user_id = subject.user_id,
        scope = subject.scope_columns(),
        reason,
        by
    );
    write(pool, statement, ChangeKind::Disqualify, subject, &action("user.disqualify", subject, reason, by)).await
}

/// Returns whether it existed, and the change that has to be finished in either case.
pub async fn remove(
    pool: &Pool,
    subject: UserInScope<'_>,
    reason: Option<&str>,
    by: &str,
) -> StoreResult<(bool, UserChange)> {
    let statement = sql!("delete from disqualifications where {is_its_row}", is_its_row = subject.is_its_row());
    write(pool, statement, ChangeKind::Reinstate, subject, &action("user.reinstate", subject, reason, by)).await
}

fn action<'a>(name: &'static str, subject: UserInScope<'a>, reason: Option<&str>, by: &'a str) -> Action<'a> {
    let UserInScope { tenant, user_id, contest_id, course_id } = subject;
    let details = json!({"tenant": tenant, "contest_id": contest_id, "course_id": course_id, "reason": reason});
    Action { actor: by, action: name, target: user_id, outcome: DONE, details }
}

/// Returns whether the statement has changed a row, and records the action if so.
async fn write(
    pool: &Pool,
    statement: Sql<'_>,
    kind: ChangeKind,
    subject: UserInScope<'_>,
    action: &Action<'_>,
) -> StoreResult<(bool, UserChange)> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let has_changed = statement.execute(connection).await? > 0;
            if has_changed {
                audit::record(connection, action).await?;
            }
            Ok((has_changed, user_changes::begin(connection, kind, subject, action.actor).await?))
        })
        .await
}

/// One step of [`follow`].
#[derive(Clone, Copy, Debug)]
pub struct Followed {
    /// How many submissions were excluded or included.
    pub changed: usize,
    /// The next step's `before`, or `None` after the last step.
    pub next: Option<Uuid>,
}

/// Makes a page of the subject's submissions agree with the disqualifications, newest first.
///
/// It also locks those that seem to agree already, because a verdict that is being written may have read the
/// disqualifications before they changed.
pub async fn follow(pool: &Pool, subject: UserInScope<'_>, before: Option<Uuid>) -> StoreResult<Followed> {
    let page = sql!(
        "select s.id from submissions s where {covers} and s.id < {before} order by s.id desc limit {limit}",
        covers = subject.covers(),
        before = before.unwrap_or(Uuid::max()),
        limit = i64::try_from(TOGETHER_MAX).unwrap_or(i64::MAX)
    );
    let mut connection = pool.get().await?;
    if before.is_none() {
        // An import that has read the earlier disqualifications must commit first, or the pages would miss its rows.
        lock(subject.tenant).execute(&mut connection).await?;
    }
    let ids: Vec<Uuid> = page.load(&mut connection).await?;
    let changed =
        connection.transaction(async |connection| follow_these(connection, subject.tenant, &ids).await).await?;
    Ok(Followed { changed, next: ids.get(TOGETHER_MAX - 1).copied() })
}

/// An import holds this lock from reading the disqualifications until its commit. No verdict would correct its rows.
fn lock(tenant: &str) -> Sql<'_> {
    sql!("select pg_advisory_xact_lock(hashtextextended('judge-relay disqualifications ' || {tenant}, 0))", tenant)
}

/// Excludes those of these submissions whose users are disqualified. Call it in the transaction that imports them.
pub(crate) async fn exclude_imported(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    ids: &[Uuid],
) -> StoreResult<()> {
    lock(tenant).execute(connection).await?;
    let covered = sql!(
        "select s.id from unnest({ids}::uuid[]) as item (id)
         cross join lateral (select * from submissions where id = item.id offset 0) s
         where exists (select from disqualifications where tenant = {tenant}) and {is_user_disqualified}",
        tenant,
        ids,
        is_user_disqualified = lifecycle::is_user_disqualified()
    );
    let ids: Vec<Uuid> = covered.load(connection).await?;
    follow_these(connection, tenant, &ids).await.map(drop)
}

/// Returns how many it has changed. Call it in a transaction.
async fn follow_these(connection: &mut AsyncPgConnection, tenant: &str, ids: &[Uuid]) -> StoreResult<usize> {
    if ids.is_empty() {
        return Ok(0);
    }
    let ids = Vec::from_iter(ids.iter().copied().map(SubmissionId));
    let found = lifecycle::lock(connection, tenant, &ids).await?;
    let mut changes = Vec::new();
    for (&id, row) in &found {
        let to = follow_disqualification(row.exclusion, row.is_user_disqualified);
        if to != row.exclusion {
            changes.push(Exclude { id, row, to });
        }
    }
    transitions::set_excluded(connection, &changes, None).await?;
    Ok(changes.len())
}
