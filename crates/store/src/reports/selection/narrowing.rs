//! Narrows a selection to what it matches now, so that a command doesn't reach beyond its preview.

use diesel_async::RunQueryDsl;
use uuid::Uuid;

use super::pages::{scan_end, with_open_ids};
use super::{Accepted, IDS_MAX, Scan, Selection};
use crate::db::clock;
use crate::db::sql::sql;
use crate::{Pool, StoreResult};

/// Adds the ids of the submissions that a command would change. If they are too many, it uses [`until_now`].
pub async fn to_matches(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    accepted: Accepted,
) -> StoreResult<Selection> {
    Ok(match ids(pool, tenant, selection, accepted).await? {
        Some(ids) => Selection { ids: Some(ids), ..selection.clone() },
        None => until_now(pool, selection).await?,
    })
}

/// Leaves out the submissions that arrive from now on.
pub async fn until_now(pool: &Pool, selection: &Selection) -> StoreResult<Selection> {
    if selection.ids.is_some() {
        return Ok(selection.clone());
    }
    let now = clock::now(pool).await?;
    Ok(Selection { to: Some(selection.to.map_or(now, |to| to.min(now))), ..selection.clone() })
}

/// `None` if they don't fit into a selection, or if one scan doesn't find them all.
async fn ids(pool: &Pool, tenant: &str, selection: &Selection, accepted: Accepted) -> StoreResult<Option<Vec<Uuid>>> {
    let with_cancelled = selection.names_cancelled();
    let mut connection = pool.get().await?;
    let selection = with_open_ids(&mut connection, selection).await?;
    let range = selection.id_range();
    let statement = sql!(
        "select s.id from ({matching}) s
         where ({with_cancelled} or s.state <> 'cancelled') and {is_accepted} limit {limit}",
        matching = selection.matching(tenant, range, Scan::Newest),
        with_cancelled,
        is_accepted = accepted.is_accepted(),
        limit = i64::try_from(IDS_MAX + 1).unwrap_or(i64::MAX)
    );
    let ids: Vec<Uuid> = statement.load(&mut connection).await?;
    let is_complete = ids.len() <= IDS_MAX && scan_end(&mut connection, tenant, &selection, range).await?.is_none();
    Ok(is_complete.then_some(ids))
}
