//! Lists the selected submissions, newest first, with keyset pagination by id.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::submission::State;
use uuid::Uuid;

use super::windows::Range;
use super::{Scan, Selection};
use crate::db::sql::{Sql, decoded, row, sql, sql_file};
use crate::reports::journey::SubmissionRow;
use crate::{Pool, StoreResult};

/// The maximum number of open submissions that are looked up by id. If there are more, a plain scan finds them quickly.
const OPEN_MAX: i64 = 20_000;

/// What a list has for each submission.
pub trait ListedRow: Sized {
    fn id(&self) -> Uuid;

    /// Up to `limit` matches within a range of ids, the newest first.
    fn load(
        connection: &mut AsyncPgConnection,
        tenant: &str,
        selection: &Selection,
        range: Range,
        limit: i64,
    ) -> impl Future<Output = StoreResult<Vec<Self>>>;
}

impl ListedRow for SubmissionRow {
    fn id(&self) -> Uuid {
        self.id
    }

    async fn load(
        connection: &mut AsyncPgConnection,
        tenant: &str,
        selection: &Selection,
        range: Range,
        limit: i64,
    ) -> StoreResult<Vec<SubmissionRow>> {
        let matching = selection.matching(tenant, range, Scan::Newest);
        let texts: Vec<String> =
            sql_file!("list.sql", matching, tenant, limit, page_names = page_names(tenant)).load(connection).await?;
        texts.iter().map(|text| decoded(text)).collect()
    }
}

row! {
    /// All that a bulk command needs to know about a match.
    pub struct StateRow {
        pub id: Uuid,
        pub state: State,
    }
}

impl ListedRow for StateRow {
    fn id(&self) -> Uuid {
        self.id
    }

    async fn load(
        connection: &mut AsyncPgConnection,
        tenant: &str,
        selection: &Selection,
        range: Range,
        limit: i64,
    ) -> StoreResult<Vec<StateRow>> {
        let matching = selection.matching(tenant, range, Scan::Newest);
        Ok(sql!("select s.id, s.state from ({matching}) s limit {limit}", matching, limit).load(connection).await?)
    }
}

/// The `with` queries `languages` and `problems`, for a statement whose rows are in `page`.
pub(crate) fn page_names(tenant: &str) -> Sql<'_> {
    sql_file!("page_names.sql", tenant)
}

/// Part of a list.
#[derive(Clone, Debug, PartialEq)]
pub struct Page<Row = SubmissionRow> {
    /// The submissions, the newest first.
    pub rows: Vec<Row>,
    /// The value of `before` for the next page; `None` on the last page. A page can be short or empty and still have a
    /// successor, because the scan stops after at most [`SCANNED_MAX`](super::SCANNED_MAX) rows.
    pub next: Option<Uuid>,
}

/// Up to `limit` of a tenant's submissions, the newest first, of those older than `before`.
pub async fn page(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    before: Option<Uuid>,
    limit: i64,
) -> StoreResult<Page> {
    page_of(pool, tenant, selection, before, limit).await
}

/// Like [`page`], for any kind of row.
pub async fn page_of<Row: ListedRow>(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    before: Option<Uuid>,
    limit: i64,
) -> StoreResult<Page<Row>> {
    let mut connection = pool.get().await?;
    let selection = with_open_ids(&mut connection, selection).await?;
    let (first, last) = selection.id_range();
    let range = (first, before.map_or(last, |before| before.min(last)));
    let mut rows = Row::load(&mut connection, tenant, &selection, range, limit.saturating_add(1)).await?;
    let length = usize::try_from(limit).unwrap_or(usize::MAX);
    let next = if rows.len() > length {
        rows.truncate(length);
        rows.last().map(Row::id)
    } else {
        scan_end(&mut connection, tenant, &selection, range).await?
    };
    Ok(Page { rows, next })
}

/// Restricts a selection of open submissions to their ids, unless there are too many.
pub(super) async fn with_open_ids(connection: &mut AsyncPgConnection, selection: &Selection) -> StoreResult<Selection> {
    let mut selection = selection.clone();
    if selection.is_open_only() && selection.ids.is_none() && selection.external_id.is_none() {
        selection.ids = open_ids(connection, OPEN_MAX).await?;
    }
    Ok(selection)
}

/// The id at which the scan stopped, if it reached its limit.
pub(super) async fn scan_end(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    selection: &Selection,
    range: (Uuid, Uuid),
) -> StoreResult<Option<Uuid>> {
    // These filters never match enough rows.
    if selection.ids.is_some() || selection.external_id.is_some() {
        return Ok(None);
    }
    let statement = sql_file!(
        "scan_end.sql",
        tenant,
        index_condition = selection.index_condition(tenant),
        after = range.0,
        before = range.1,
        scanned_max = selection.scanned_max()
    );
    let found: Vec<Uuid> = statement.load(connection).await?;
    Ok(found.into_iter().next())
}

/// The ids of the unfinished submissions of all tenants, or `None` if they reach `limit`.
async fn open_ids(connection: &mut AsyncPgConnection, limit: i64) -> StoreResult<Option<Vec<Uuid>>> {
    let ids: Vec<Uuid> = sql_file!("open_ids.sql", limit).load(connection).await?;
    Ok((i64::try_from(ids.len()).unwrap_or(i64::MAX) < limit).then_some(ids))
}
