//! The queue of stored gradings whose evidence has changed, and the decisions of their reviews.

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, RunQueryDsl};
use judge_relay_store::db::sql::{Sql, sql, sql_file};
use judge_relay_store::{Pool, StoreResult};
use uuid::Uuid;

use super::hand_ins::GradingKey;

/// The tenant and key of the grading that has waited longest, if there is one.
pub async fn next(pool: &Pool) -> StoreResult<Option<(String, GradingKey)>> {
    let statement = sql!(
        "select tenant, problem_id, nullif(course_id, ''), nullif(contest_id, '') from grading_changes
         where due_at <= statement_timestamp() order by due_at limit 1"
    );
    let rows: Vec<(String, String, Option<String>, Option<String>)> = statement.load(&mut pool.get().await?).await?;
    let with_key =
        |(tenant, problem_id, course_id, contest_id)| (tenant, GradingKey { problem_id, course_id, contest_id });
    Ok(rows.into_iter().next().map(with_key))
}

/// Lets the other gradings go first for the next ten seconds.
pub async fn postpone(pool: &Pool, tenant: &str, key: &GradingKey) -> StoreResult<()> {
    let statement = sql!(
        "update grading_changes set due_at = clock_timestamp() + interval '10 seconds'
         where id = any(array(select id from grading_changes where {of_grading} for update skip locked))",
        of_grading = key.of_grading(tenant)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// The IDs of the grading's changes that no review has covered.
pub async fn changes(pool: &Pool, tenant: &str, key: &GradingKey) -> StoreResult<Vec<Uuid>> {
    let statement = sql!("select id from grading_changes where {of_grading}", of_grading = key.of_grading(tenant));
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Statement that queues a review of the grading.
pub(super) fn queue<'a>(tenant: &'a str, key: &'a GradingKey) -> Sql<'a> {
    sql!(
        "insert into grading_changes (tenant, course_id, contest_id, problem_id)
         values ({tenant}, {course_id}, {contest_id}, {problem_id})",
        tenant,
        course_id = key.course(),
        contest_id = key.contest(),
        problem_id = &key.problem_id
    )
}

/// What a review has decided for a hand-in.
pub struct Decision {
    pub submission_id: Uuid,
    pub graded_at: DateTime<Utc>,
    /// The generation of the verdict that gives a grade, or `None` if the grade is withheld.
    pub released_generation: Option<i32>,
    /// Whether its download is cleared for the current version.
    pub is_cleared: bool,
}

#[derive(Default)]
pub struct Review {
    pub version_id: Option<Uuid>,
    pub has_unchecked_driver: bool,
    pub decisions: Vec<Decision>,
}

/// `changes` must have been read before the evidence. The review is discarded if a later one has covered them all.
pub async fn record(pool: &Pool, tenant: &str, key: &GradingKey, changes: &[Uuid], review: &Review) -> StoreResult<()> {
    let decisions = &review.decisions;
    let statement = sql_file!(
        "record_review.sql",
        changes,
        submission_ids = Vec::from_iter(decisions.iter().map(|one| one.submission_id)),
        graded_ats = Vec::from_iter(decisions.iter().map(|one| one.graded_at)),
        generations = Vec::from_iter(decisions.iter().map(|one| one.released_generation)),
        are_cleared = Vec::from_iter(decisions.iter().map(|one| one.is_cleared)),
        version = review.version_id,
        has_unchecked_driver = review.has_unchecked_driver,
        of_grading = key.of_grading(tenant)
    );
    // With the lock, the statement sees what another review has just recorded.
    let lock = sql!("select from gradings where {of_grading} for update", of_grading = key.of_grading(tenant));
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            lock.execute(connection).await?;
            statement.execute(connection).await?;
            Ok(())
        })
        .await
}
