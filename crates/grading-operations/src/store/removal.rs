//! Removes a student from a stored grading.

use diesel_async::{AsyncConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::{self, Action, DONE};
use judge_relay_store::db::sql::{Sql, sql};
use judge_relay_store::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
use judge_relay_store::{Pool, StoreResult};
use serde_json::json;
use uuid::Uuid;

use super::hand_ins::GradingKey;
use crate::submitter::GRADING_KEY_PREFIX;

const REASON: &str = "the student was removed from the grading";

/// The IDs of the submissions that gradings have made for the student here.
fn submissions<'a>(tenant: &'a str, key: &'a GradingKey, user_id: &'a str) -> Sql<'a> {
    sql!(
        "select id from submissions
         where tenant = {tenant} and user_id = {user_id} and problem_id = {problem_id}
             and coalesce(course_id, '') = {course_id} and coalesce(contest_id, '') = {contest_id}
             and starts_with(idempotency_key, {prefix})",
        tenant,
        user_id,
        problem_id = &key.problem_id,
        course_id = key.course(),
        contest_id = key.contest(),
        prefix = GRADING_KEY_PREFIX
    )
}

/// Also excludes those submissions, or they would count in the results again. Returns whether the student was stored.
/// Like a review, it locks the grading's own row first.
pub async fn remove(pool: &Pool, tenant: &str, key: &GradingKey, user_id: &str, by: &str) -> StoreResult<bool> {
    let lock = sql!("select from gradings where {of_grading} for update", of_grading = key.of_grading(tenant));
    let delete = sql!(
        "with stored as (delete from hand_ins where {of_grading} and user_id = {user_id} returning 1),
              chosen as (delete from chosen_submissions where {of_grading} and user_id = {user_id} returning 1)
         select exists (table stored union all table chosen)",
        of_grading = key.of_grading(tenant),
        user_id
    );
    let target = &key.problem_id;
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            lock.execute(connection).await?;
            if !delete.get_result::<bool>(connection).await? {
                return Ok(false);
            }
            let ids: Vec<Uuid> = submissions(tenant, key, user_id).load(connection).await?;
            let ids = Vec::from_iter(ids.into_iter().map(SubmissionId));
            let order = ExclusionOrder { change: ExclusionChange::Exclude, tenant, by, reason: Some(REASON), target };
            exclusions::change_in(connection, &ids, &order).await?;
            let details = json!({ "tenant": tenant, "course": key.course_id, "contest": key.contest_id });
            audit::record(connection, &Action { actor: by, action: "grading.remove", target, outcome: DONE, details })
                .await?;
            Ok(true)
        })
        .await
}
