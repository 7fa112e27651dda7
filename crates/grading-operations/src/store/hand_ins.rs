//! The stored gradings. Each is the set of rows in `hand_ins` with one problem, course and contest.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use judge_relay_operations::delivery::submissions::from_file::Template;
use judge_relay_store::db::sql::{Sql, row, sql, sql_file};
use judge_relay_store::reports::result_table::ResultFilter;
use judge_relay_store::{Pool, StoreResult};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::reviews;

/// What identifies a stored grading in its tenant.
#[derive(Clone, Debug, Default)]
pub struct GradingKey {
    pub problem_id: String,
    pub course_id: Option<String>,
    pub contest_id: Option<String>,
}

impl GradingKey {
    /// Selects the problem's results in the contest or course.
    pub(crate) fn result_filter(&self) -> ResultFilter {
        let GradingKey { problem_id: problem, course_id: course, contest_id: contest } = self.clone();
        Template { problem, course, contest, ..Template::default() }.result_filter()
    }

    pub(super) fn course(&self) -> &str {
        self.course_id.as_deref().unwrap_or_default()
    }

    pub(super) fn contest(&self) -> &str {
        self.contest_id.as_deref().unwrap_or_default()
    }

    /// Condition on any table with a row for a grading or its students.
    pub(super) fn of_grading<'a>(&'a self, tenant: &'a str) -> Sql<'a> {
        sql!(
            "(tenant, course_id, contest_id, problem_id) = ({tenant}, {course_id}, {contest_id}, {problem_id})",
            tenant,
            course_id = self.course(),
            contest_id = self.contest(),
            problem_id = &self.problem_id
        )
    }
}

row! {
    /// A stored grading, which has the latest hand-in of each student for a problem in a course or contest.
    #[derive(Serialize, ToSchema)]
    pub struct GradingSummary {
        pub problem_id: String,
        pub course_id: Option<String>,
        pub contest_id: Option<String>,
        /// The number of hand-ins.
        pub hand_ins: i64,
        /// When a hand-in was last graded.
        pub graded_at: DateTime<Utc>,
    }
}

/// The newest gradings. Each field of the filter that's set must match.
pub async fn list(
    pool: &Pool,
    tenant: &str,
    problem_id: Option<&str>,
    course_id: Option<&str>,
    limit: i64,
) -> StoreResult<Vec<GradingSummary>> {
    let statement = sql!(
        "select problem_id, nullif(course_id, '') as course_id, nullif(contest_id, '') as contest_id,
                count(*) as hand_ins, max(graded_at) as graded_at
         from hand_ins h
         where tenant = {tenant} and details is not null
             and ({problem_id}::text is null or problem_id = {problem_id})
             and ({course_id}::text is null or course_id = {course_id})
         group by h.course_id, h.contest_id, h.problem_id
         order by max(graded_at) desc
         limit {limit}",
        tenant,
        problem_id,
        course_id,
        limit
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

row! {
    pub struct StoredHandIn {
        pub user_id: String,
        pub submission_id: Option<Uuid>,
        pub graded_at: DateTime<Utc>,
        /// `None` if only an earlier release has graded the student.
        pub details: Option<String>,
        pub memory: String,
        /// Whether its download has been cleared for any version.
        pub was_cleared: bool,
        /// Whether its download is cleared for the current version.
        pub is_cleared: bool,
        /// The generation of the verdict that the last review has let give a grade.
        pub released_generation: Option<i32>,
    }
}

/// The most recently graded come first.
pub async fn read(pool: &Pool, tenant: &str, key: &GradingKey) -> StoreResult<Vec<StoredHandIn>> {
    let statement = sql!(
        "select user_id, h.submission_id, graded_at, details, memory::text, cleared_version is not null as was_cleared,
                is_outdated(cleared_version, tenant, problem_id) is false as is_cleared, released_generation
         from hand_ins h left join chosen_submissions using (tenant, course_id, contest_id, problem_id, user_id)
         where {of_grading} order by graded_at desc, user_id",
        of_grading = key.of_grading(tenant)
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

pub struct NewHandIn {
    pub user_id: String,
    pub submission_id: Option<Uuid>,
    /// Whether it's withheld whatever a review may find.
    pub is_withheld: bool,
    pub details: String,
    pub memory: String,
}

/// There's at most one hand-in for each user. `cleared_version` is the version for which their download is cleared.
pub async fn store(
    pool: &Pool,
    tenant: &str,
    key: &GradingKey,
    hand_ins: &[NewHandIn],
    cleared_version: Option<Uuid>,
) -> StoreResult<()> {
    let statement = sql_file!(
        "store_hand_ins.sql",
        user_ids = Vec::from_iter(hand_ins.iter().map(|one| one.user_id.as_str())),
        submission_ids = Vec::from_iter(hand_ins.iter().map(|one| one.submission_id)),
        queue = reviews::queue(tenant, key),
        withheld = Vec::from_iter(hand_ins.iter().filter(|one| one.is_withheld).map(|one| one.user_id.as_str())),
        details = Vec::from_iter(hand_ins.iter().map(|one| one.details.as_str())),
        memories = Vec::from_iter(hand_ins.iter().map(|one| one.memory.as_str())),
        cleared_version,
        tenant,
        course_id = key.course(),
        contest_id = key.contest(),
        problem_id = &key.problem_id
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Clears the downloads of these submissions for a version.
pub async fn clear(
    pool: &Pool,
    tenant: &str,
    key: &GradingKey,
    version: Uuid,
    submissions: &[Uuid],
) -> StoreResult<()> {
    let statement = sql!(
        "with queued as ({queue})
         update hand_ins set cleared_version = {version} where {of_grading} and submission_id = any({submissions})",
        queue = reviews::queue(tenant, key),
        version,
        of_grading = key.of_grading(tenant),
        submissions
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Replaces the memories of these users.
pub async fn remember(pool: &Pool, tenant: &str, key: &GradingKey, memories: &[(&str, String)]) -> StoreResult<()> {
    let statement = sql!(
        "with locked as (select from gradings where {of_grading} for update)
         update hand_ins set memory = given.remembered
         from unnest({user_ids}::text[], {memories}::text[]::jsonb[]) as given (student, remembered)
         where {of_grading} and user_id = given.student and memory <> given.remembered and exists (table locked)",
        user_ids = Vec::from_iter(memories.iter().map(|(user, _)| *user)),
        memories = Vec::from_iter(memories.iter().map(|(_, memory)| memory.as_str())),
        of_grading = key.of_grading(tenant)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Forgets its confirmations too. Returns the number of students that the grading had. Like a review, it locks the
/// grading's own row first.
pub async fn delete(pool: &Pool, tenant: &str, key: &GradingKey) -> StoreResult<i64> {
    let statement = sql!(
        "with forgotten as (delete from gradings where {of_grading} returning 1),
              stored as (delete from hand_ins where {of_grading} and exists (table forgotten) returning user_id),
              chosen as (delete from chosen_submissions where {of_grading} and exists (table forgotten) returning user_id),
              confirmed as (
                  delete from grading_confirmations using problem_versions v where v.id = version_id and {of_grading}
              )
         select count(*) from (table stored union table chosen) students",
        of_grading = key.of_grading(tenant)
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}
