//! Which tenants exist. They have no table of their own: the first token or submission creates one.

use diesel::{BoolExpressionMethods, ExpressionMethods, QueryDsl, dsl};
use diesel_async::RunQueryDsl;

use crate::schema::{api_tokens, own_aggregates, problem_stats, submissions};
use crate::{Pool, StoreResult};

/// Does the tenant have a token, a submission, an own event, or counters of submissions that have expired?
pub async fn exists(pool: &Pool, tenant: &str) -> StoreResult<bool> {
    let has_token = dsl::exists(api_tokens::table.filter(api_tokens::tenant.eq(tenant)).select(api_tokens::tenant));
    let has_submission =
        dsl::exists(submissions::table.filter(submissions::tenant.eq(tenant)).select(submissions::tenant));
    let has_counters =
        dsl::exists(problem_stats::table.filter(problem_stats::tenant.eq(tenant)).select(problem_stats::tenant));
    let has_event =
        dsl::exists(own_aggregates::table.filter(own_aggregates::tenant.eq(tenant)).select(own_aggregates::tenant));
    let is_known = has_token.or(has_submission).or(has_counters).or(has_event);
    Ok(diesel::select(is_known).get_result(&mut pool.get().await?).await?)
}

/// The first tenants that have a live token, sorted by name.
pub async fn with_tokens(pool: &Pool, limit: i64) -> StoreResult<Vec<String>> {
    let live = api_tokens::table.filter(api_tokens::revoked_at.is_null());
    let query = live.select(api_tokens::tenant).distinct().order(api_tokens::tenant).limit(limit);
    Ok(query.load(&mut pool.get().await?).await?)
}
