//! `/v1/admin/cutover`: the tenant's cutover rule, and the comparison of its shadow submissions.

use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::cutover::{self, SetCutover};
use judge_relay_store::cutover as store;
use judge_relay_store::cutover::CutoverRule;
use judge_relay_store::cutover::comparison::{self, Agreement, ComparisonFilter, ShadowDifference};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::known_tenant;
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::paging::Paged;
use crate::query::{QueryString, query};

/// Returns the cutover rule, which decides which new submissions are live and which failing case determines a verdict.
#[utoipa::path(
    get, path = "/v1/admin/cutover", tag = "cutover",
    responses((status = 200, description = "The rule", body = CutoverRule)),
)]
pub async fn read(call: Call<ReadStatus>) -> Reply {
    Ok(HttpResponse::Ok().json(call.store(store::rule(call.pool(), call.tenant())).await?))
}

/// Changes the cutover rule. The change only affects new keys and new results.
#[utoipa::path(
    patch, path = "/v1/admin/cutover", tag = "cutover",
    request_body(content = SetCutover),
    responses(
        (status = 200, description = "The updated rule", body = CutoverRule),
        (status = 409, description = "A field doesn't have its `expected` value"),
    ),
)]
pub async fn update(call: Call<Operate>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    known_tenant(&call).await?;
    Ok(HttpResponse::Ok().json(cutover::set(call.session(), input).await?))
}

/// A page of the comparison.
#[derive(Debug, Serialize, ToSchema)]
pub struct ShadowComparison {
    /// The counts for up to 50,000 shadows, starting from the beginning of this page. Use the value from the first
    /// page.
    pub agreement: Agreement,
    /// False if there are more shadows than `agreement` covers. Someone with access to the database can count all of them
    /// with `judge-relay cutover report`.
    pub is_complete: bool,
    /// The differences, newest first. An empty page doesn't mean you've reached the end.
    pub items: Vec<ShadowDifference>,
    /// Pass this as `after` to get the next page. Null on the last page.
    pub next: Option<String>,
    /// The URL of the next page.
    pub next_url: Option<String>,
}

query! {
    /// Which shadow submissions.
    pub struct ComparisonQuery {
        /// Only shadows submitted at or after this time
        from: Option<DateTime<Utc>> = time(),
        /// Only shadows submitted before this time
        to: Option<DateTime<Utc>> = time(),
        /// Only shadows for this problem
        problem_id: Option<String> = id(),
        /// The `next` value from the previous page
        #[param(value_type = Option<String>)]
        after: Option<Uuid> = cursor(),
        /// The page size
        #[param(value_type = Option<u16>, minimum = 1, maximum = 200)]
        limit: i64 = page_size(),
    }
}

impl ComparisonQuery {
    pub fn filter_and_limit(self) -> (ComparisonFilter, i64) {
        let ComparisonQuery { from, to, problem_id, after, limit } = self;
        (ComparisonFilter { from, to, problem_id, after }, limit)
    }
}

/// Compares the shadow submissions with the old pipeline's verdicts and lists the differences.
#[utoipa::path(
    get, path = "/v1/admin/cutover/differences", tag = "cutover",
    responses((status = 200, description = "One page of the list", body = ShadowComparison)),
)]
pub async fn differences(call: Call<ReadStatus>, query: QueryString<ComparisonQuery>) -> Reply {
    let (filter, limit) = query.read()?.filter_and_limit();
    let found = call.store(comparison::compare(call.pool(), call.tenant(), &filter, limit)).await?;
    let Paged { rows: items, next, next_url } = Paged::until(&call.request, found.differences, found.next);
    Ok(HttpResponse::Ok().json(ShadowComparison {
        agreement: found.agreement,
        is_complete: found.is_complete,
        items,
        next,
        next_url,
    }))
}
