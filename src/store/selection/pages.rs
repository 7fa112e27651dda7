//! What is selected, page by page, the newest first. A page ends where the next begins, at an id.

use diesel::sql_types::{Array, BigInt, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::hints::open_ids;
use super::{SCANNED_MAX, Selection, bound, for_each_index};
use crate::store::reports::{SubmissionRow, decoded};
use crate::store::statement::statement;
use crate::store::{Pool, StoreResult};

/// So many open submissions are looked at one by one; are there more, a walk over all soon meets them.
const OPEN_MAX: i64 = 20_000;

/// Part of a list.
#[derive(Clone, Debug, PartialEq)]
pub struct Page {
    /// The submissions, the newest first.
    pub rows: Vec<SubmissionRow>,
    /// What `before` is for the next page; none: there is nothing more. Where few submissions fit, a page may be short, even empty, and
    /// there may be more all the same: [`SCANNED_MAX`] rows were looked at.
    pub next: Option<Uuid>,
}

const LIST: [&str; 6] = for_each_index!(
    "select row_to_json(l)::text from (
        select s.id, s.external_id, s.user_id, s.problem_id, s.contest_id, s.course_id, s.lane, s.state, s.generation, s.verdict,
               s.verdict_generation, s.verdict_judge_id, s.time_max_ms, s.time_total_ms, s.memory_max_bytes, s.attempts_used,
               s.created_at, s.updated_at, s.judged_at, s.excluded_at, s.exclusion_reason",
    "order by id desc limit $16",
    "order by s.id desc limit $17) l"
);

/// Where a walk along an index was when it had seen $5 rows; no row: it came to its end before.
macro_rules! walked_sql {
    ($leading:literal) => {
        concat!(
            "select id from submissions where tenant = $1 and ",
            $leading,
            " and id > $3 and id < $4
                 order by id desc offset $5 - 1 limit 1"
        )
    };
}
const WALKED_BY_USER: &str = walked_sql!("user_id = $2");
const WALKED_BY_PROBLEM: &str = walked_sql!("problem_id = $2");
const WALKED_BY_CONTEST: &str = walked_sql!("contest_id = $2");
const WALKED_ALL: &str = walked_sql!("$2 = ''");

/// Up to `limit` of a tenant's submissions, the newest first, of those older than `before`.
pub async fn page(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    before: Option<Uuid>,
    limit: i64,
) -> StoreResult<Page> {
    let mut connection = pool.get().await?;
    let selection = narrowed(&mut connection, selection).await?;
    let (first, last) = selection.id_range();
    let range = (first, before.map_or(last, |before| before.min(last)));
    let texts: Vec<String> = bound!(statement::<Text>(selection.narrowest(LIST)), tenant, selection, range)
        .bind::<BigInt, _>(SCANNED_MAX)
        .bind::<BigInt, _>(limit.saturating_add(1))
        .load(&mut connection)
        .await?;
    let mut rows: Vec<SubmissionRow> = texts.iter().map(|text| decoded(text)).collect::<StoreResult<_>>()?;
    let length = usize::try_from(limit).unwrap_or(usize::MAX);
    let next = if rows.len() > length {
        rows.truncate(length);
        rows.last().map(|row| row.id)
    } else {
        walked_until(&mut connection, tenant, &selection, range).await?
    };
    Ok(Page { rows, next })
}

/// With the ids of all that is open, if it is asked only for that and there are not too many.
pub(super) async fn narrowed(connection: &mut AsyncPgConnection, selection: &Selection) -> StoreResult<Selection> {
    let mut selection = selection.clone();
    if selection.is_open_only() && selection.ids.is_none() && selection.external_id.is_none() {
        selection.ids = open_ids(connection, OPEN_MAX).await?;
    }
    Ok(selection)
}

/// The last row of a walk that was ended before its end.
pub(super) async fn walked_until(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    selection: &Selection,
    range: (Uuid, Uuid),
) -> StoreResult<Option<Uuid>> {
    let (sql, value) = match selection {
        // Never so many.
        Selection { ids: Some(_), .. } | Selection { external_id: Some(_), .. } => return Ok(None),
        Selection { user_id: Some(user), .. } => (WALKED_BY_USER, &**user),
        Selection { problem_id: Some(problem), .. } => (WALKED_BY_PROBLEM, &**problem),
        Selection { contest_id: Some(contest), .. } => (WALKED_BY_CONTEST, &**contest),
        _ => (WALKED_ALL, ""),
    };
    let found: Vec<Uuid> = statement::<SqlUuid>(sql)
        .bind::<Text, _>(tenant)
        .bind::<Text, _>(value)
        .bind::<SqlUuid, _>(range.0)
        .bind::<SqlUuid, _>(range.1)
        .bind::<BigInt, _>(SCANNED_MAX)
        .load(connection)
        .await?;
    Ok(found.into_iter().next())
}
