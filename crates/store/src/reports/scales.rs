//! The points that results are converted to. A problem has its current scale, and one for each contest or course in
//! which it has a score. That one stays as it is until a rejudge or a grading names its contest or course.

use diesel::OptionalExtension;
use diesel_async::{AsyncPgConnection, RunQueryDsl};

use crate::db::sql::{row, sql};
use crate::{Pool, StoreResult};

/// The `scope_kind` and `scope_id` of a contest, or else a course, or else the whole tenant.
pub fn scope<'a>(contest_id: Option<&'a str>, course_id: Option<&'a str>) -> (&'static str, &'a str) {
    match (contest_id, course_id) {
        (Some(id), _) => ("contest", id),
        (None, Some(id)) => ("course", id),
        (None, None) => ("all", ""),
    }
}

/// Gives the contest and the course the current scale of this problem, or else of all their problems.
pub async fn move_to_current(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    problem_id: Option<&str>,
    contest_id: Option<&str>,
    course_id: Option<&str>,
) -> StoreResult<()> {
    if contest_id.or(course_id).is_none() {
        return Ok(());
    }
    let statement = sql!(
        "update problem_scales kept
         set (max_score, group_names, group_points, adds_best_groups, have_groups_changed) = (
             current.max_score, current.group_names, current.group_points, current.adds_best_groups,
             current.have_groups_changed
         )
         from problem_scales current
         where kept.tenant = {tenant} and ({problem_id}::text is null or kept.problem_id = {problem_id})
             and (kept.scope_kind, kept.scope_id) in (('contest', {contest_id}::text), ('course', {course_id}::text))
             and (current.tenant, current.problem_id, current.scope_kind, current.scope_id)
                 = ({tenant}, kept.problem_id, 'all', '')",
        tenant,
        problem_id,
        contest_id,
        course_id
    );
    statement.execute(connection).await?;
    Ok(())
}

/// The problem's points in a [`scope`], unless it has no score there yet.
pub async fn max_score(pool: &Pool, tenant: &str, problem_id: &str, scope: (&str, &str)) -> StoreResult<Option<f64>> {
    let statement = sql!(
        "select max_score::float8 from problem_scales
         where (tenant, problem_id, scope_kind, scope_id) = ({tenant}, {problem_id}, {scope_kind}, {scope_id})",
        tenant,
        problem_id,
        scope_kind = scope.0,
        scope_id = scope.1
    );
    Ok(statement.get_result(&mut pool.get().await?).await.optional()?)
}

row! {
    /// A contest or course that keeps other points than the problem's current ones, or another score mode.
    pub struct KeptScale {
        pub scope_kind: String,
        pub scope_id: String,
        pub max_score: f64,
        /// The number of such contests and courses.
        pub total: i64,
    }
}

/// Up to `limit` of them. Those with the latest first score come first.
pub async fn kept(pool: &Pool, tenant: &str, problem_id: &str, limit: i64) -> StoreResult<Vec<KeptScale>> {
    let statement = sql!(
        "select kept.scope_kind, kept.scope_id, kept.max_score::float8 as max_score, count(*) over () as total
         from problem_scales current
         join problem_scales kept using (tenant, problem_id)
         where (tenant, problem_id, current.scope_kind, current.scope_id) = ({tenant}, {problem_id}, 'all', '')
             and (kept.max_score, kept.group_names, kept.group_points, kept.adds_best_groups) is distinct from
                 (current.max_score, current.group_names, current.group_points, current.adds_best_groups)
         order by kept.created_at desc, kept.scope_id
         limit {limit}",
        tenant,
        problem_id,
        limit
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
