//! Open submissions, found through other tables.

use diesel::sql_types::{BigInt, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::store::StoreResult;
use crate::store::statement::statement;

/// What is open has an intent that has not begun its attempt, a live attempt, or a dead letter. Few rows each, all of them indexed; the
/// order keeps PostgreSQL on the index, as it expects a mark to leave a third of all rows.
const OPEN: &str = "
    with lane as (
        select 'judge:' || name as destination, coalesce(m.settled_until, '-infinity') as settled_until
        from lanes left join stream_marks m on m.destination = 'judge:' || name
    )
    select id from (
        (select o.aggregate_id as id from lane join outbox_events o using (destination)
         where o.published_at is null and o.superseded_at is null and o.quarantined_at is null limit $1)
        union
        (select sent.aggregate_id from lane cross join lateral (
             select o.aggregate_id from outbox_events o
             where o.destination = lane.destination and o.published_at is not null and o.published_at >= lane.settled_until
             order by o.published_at desc limit $1) sent)
        union
        (select aggregate_id from outbox_events where quarantined_at is not null limit $1)
        union
        (select submission_id from judge_attempts where finished_at is null limit $1)
        union
        (select submission_id from dead_letters where resolved_at is null and submission_id is not null limit $1)
    ) open limit $1";

/// All submissions that are not over, of all tenants. None when there are more than `limit`: then they are many enough to be met soon
/// on a walk over all.
pub(super) async fn open_ids(connection: &mut AsyncPgConnection, limit: i64) -> StoreResult<Option<Vec<Uuid>>> {
    let ids: Vec<Uuid> = statement::<SqlUuid>(OPEN).bind::<BigInt, _>(limit).load(connection).await?;
    Ok((i64::try_from(ids.len()).unwrap_or(i64::MAX) < limit).then_some(ids))
}
