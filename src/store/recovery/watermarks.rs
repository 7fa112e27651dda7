//! The `watermarks` table: a rising number whose copies show that the database went back in time.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Timestamptz, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::store::statement::{command, statement};
use crate::store::timeline::{self, Timeline};
use crate::store::{Pool, StoreResult};

/// Stands for the timeline of a managed server that forbids reading it. The rising number works there too.
const HIDDEN: Timeline = Timeline { system: 0, number: 0 };

/// A committed row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watermark {
    /// The rising number.
    pub number: i64,
    /// The timeline of the server that committed it.
    pub timeline: i64,
    /// When. After a loss the same number is written again, at another time.
    pub written_at: DateTime<Utc>,
}

/// The copies in `$2` to `$4` whose row is gone. One that is older than all rows says nothing.
const RECORD_LOSS: &str = "
    with lost as (
        select * from unnest($2::bigint[], $3::bigint[], $4::timestamptz[]) as seen (number, timeline, written_at)
        where seen.number >= coalesce((select min(number) from watermarks), 0)
          and seen.written_at is distinct from (select w.written_at from watermarks w where w.number = seen.number)
        order by written_at limit 1
    )
    insert into data_losses as l (id, after_number, lost_from, lost_until, is_confirmed)
    select $1, coalesce(kept.number, 0), kept.written_at, greatest(clock_timestamp(), lost.written_at), true
    from lost left join lateral (
        select w.number, w.written_at from watermarks w
        where w.number < lost.number and w.written_at < lost.written_at and w.timeline <= lost.timeline
        order by w.number desc limit 1
    ) kept on true
    on conflict (after_number) do update set is_confirmed = true, lost_until = greatest(l.lost_until, excluded.lost_until)";

/// Of several replicas the first one writes. The commit waits for disk and standbys like that of a submission.
///
/// A new server may have lost what came after the newest watermark, so it is recorded as a loss that is not confirmed.
const ADVANCE: &str = "
    with newest as (
        select * from watermarks order by number desc limit 1
    ), moved as (
        insert into data_losses (id, after_number, lost_from, is_confirmed)
        select $1, number, written_at, false from newest where (system, timeline) <> ($2, $3)
        on conflict do nothing
    ), written as (
        insert into watermarks (number, system, timeline)
        select coalesce((select number from newest), 0) + 1, $2, $3
        where not exists (select 1 from newest where written_at between clock_timestamp() - interval '900 ms' and clock_timestamp())
        on conflict do nothing
        returning *
    ), expired as (
        delete from watermarks where number = (select number - 10000 from written)
    )
    select number, timeline, written_at from (table written union all table newest) w order by number desc limit 1";

/// Records a loss if the database lacks one of these `copies`, then commits the next watermark if it is due. Returns the server's
/// timeline and its newest watermark. One connection does both, so a copy is never replaced without having been checked there.
pub async fn check_and_advance(pool: &Pool, copies: &[Watermark]) -> StoreResult<(Timeline, Option<Watermark>)> {
    let mut connection = pool.get().await?;
    let server = match pool.known_timeline() {
        Some(known) if known != HIDDEN => timeline::of(&mut connection).await.unwrap_or(known),
        _ => HIDDEN,
    };
    command(RECORD_LOSS)
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Array<BigInt>, _>(copies.iter().map(|copy| copy.number).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(copies.iter().map(|copy| copy.timeline).collect::<Vec<_>>())
        .bind::<Array<Timestamptz>, _>(copies.iter().map(|copy| copy.written_at).collect::<Vec<_>>())
        .execute(&mut connection)
        .await?;
    let mut newest: Vec<(i64, i64, DateTime<Utc>)> = statement::<(BigInt, BigInt, Timestamptz)>(ADVANCE)
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<BigInt, _>(server.system)
        .bind::<BigInt, _>(i64::from(server.number))
        .load(&mut connection)
        .await?;
    Ok((server, newest.pop().map(|(number, timeline, written_at)| Watermark { number, timeline, written_at })))
}

/// A process has changed servers since it saw `last`. It may have written to the old one until now, even if that watermark survived.
pub async fn extend_losses(pool: &Pool, last: Watermark) -> StoreResult<()> {
    let sql = "update data_losses set lost_until = greatest(lost_until, clock_timestamp()) where after_number >= $1";
    command(sql).bind::<BigInt, _>(last.number).execute(&mut pool.get().await?).await?;
    Ok(())
}
