//! The single submissions behind a table.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::State;
use uuid::Uuid;

use super::{PageQuery, ResultFilter};
use crate::db::sql::{row, sql};
use crate::{OrUnknown, Pool, StoreResult};

row! {
    /// A submission that a table counts, or will count once it is judged.
    pub struct CountedSubmission {
        pub id: Uuid,
        pub idempotency_key: String,
        pub user_id: String,
        /// Whether it is in a contest or a course.
        pub has_scope: bool,
        pub submitted_at: DateTime<Utc>,
        pub state: OrUnknown<State>,
        pub verdict: Option<OrUnknown<Verdict>>,
        pub score: Option<f64>,
    }
}

/// The stored submissions of the filter's problem and scope, by user and time. The filter's deadline is ignored.
pub async fn counted_submissions(
    pool: &Pool,
    tenant: &str,
    filter: &ResultFilter,
    limit: usize,
) -> StoreResult<Vec<CountedSubmission>> {
    let all_users = PageQuery { tenant, filter, after: "", limit: 0 };
    let statement = sql!(
        "select id, idempotency_key, user_id, contest_id is not null or course_id is not null as has_scope,
                created_at as submitted_at, state, verdict, score::float8
         from submissions
         where state <> 'cancelled' and excluded_at is null and problem_id = {problem_id} and {in_scope}
         order by user_id, created_at, id
         limit {limit}",
        limit = i64::try_from(limit).unwrap_or(i64::MAX),
        problem_id = &filter.problem_id,
        in_scope = all_users.in_scope()
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

row! {
    pub struct KeyedSubmission {
        /// The idempotency key.
        pub key: String,
        pub is_accepted: bool,
        /// The current request.
        pub request: String,
    }
}

/// Up to 20 submissions of the filter's user, problem and scope whose idempotency key has this prefix: the accepted
/// ones first, and of those the newest. Excluded and cancelled ones are among them.
pub async fn with_key_prefix(
    pool: &Pool,
    tenant: &str,
    filter: &ResultFilter,
    prefix: &str,
) -> StoreResult<Vec<KeyedSubmission>> {
    let all_pages = PageQuery { tenant, filter, after: "", limit: 0 };
    let statement = sql!(
        "select s.idempotency_key as key, s.verdict is not distinct from 'accepted' as is_accepted, r.body as request
         from submissions s
         join judge_requests r on r.submission_id = s.id and r.generation = s.generation
         where user_id = {user_id} and problem_id = {problem_id} and starts_with(s.idempotency_key, {prefix})
             and {in_scope}
         order by is_accepted desc, s.created_at desc
         limit 20",
        user_id = &filter.user_id,
        problem_id = &filter.problem_id,
        prefix,
        in_scope = all_pages.in_scope()
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
