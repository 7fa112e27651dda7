//! Reads the matches among the newest [`SCANNED_MAX`](super::SCANNED_MAX) rows of an id range, for callers that continue with the rest.

use diesel_async::RunQueryDsl;
use uuid::Uuid;

use super::pages::{scan_end, with_open_ids};
use super::{Found, Group, Scan, Selection};
use crate::db::sql::sql_file;
use crate::{Pool, StoreResult};

/// Exclusive bounds of submission ids.
pub type Range = (Uuid, Uuid);

/// The ids that the selection can match between two submissions.
pub fn range(selection: &Selection, after: Option<Uuid>, before: Option<Uuid>) -> Range {
    let (first, last) = selection.id_range();
    (first.max(after.unwrap_or(first)), last.min(before.unwrap_or(last)))
}

/// Whether an index finds its matches without a scan of the whole tenant.
pub fn has_index(selection: &Selection) -> bool {
    let Selection { external_id, user_id, problem_id, contest_id, course_id, ids, .. } = selection;
    ids.is_some()
        || selection.is_open_only()
        || [external_id, user_id, problem_id, contest_id, course_id].iter().any(|id| id.is_some())
}

/// The ids of the matches.
pub async fn ids(pool: &Pool, tenant: &str, selection: &Selection, range: Range) -> StoreResult<Found> {
    let mut connection = pool.get().await?;
    let selection = with_open_ids(&mut connection, selection).await?;
    let matching = selection.matching(tenant, range, Scan::Newest);
    let ids = sql_file!("ids.sql", matching).get_result(&mut connection).await?;
    Ok(Found { ids, next: scan_end(&mut connection, tenant, &selection, range).await? })
}

/// The number of matches by state and verdict, and the id at which the scan stopped.
pub async fn groups(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    range: Range,
) -> StoreResult<(Vec<Group>, Option<Uuid>)> {
    let mut connection = pool.get().await?;
    let selection = with_open_ids(&mut connection, selection).await?;
    let matching = selection.matching(tenant, range, Scan::Newest);
    let statement = sql_file!(
        "count.sql",
        matching,
        with_cancelled = true,
        is_accepted = true,
        counted_max = selection.scanned_max()
    );
    let groups = statement.load(&mut connection).await?;
    Ok((groups, scan_end(&mut connection, tenant, &selection, range).await?))
}
