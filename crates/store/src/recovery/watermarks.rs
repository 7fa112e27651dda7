//! The `watermarks` table: a rising number whose copies show that the database went back in time.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::position::{Timeline, Watermark};
use uuid::Uuid;

use crate::connect::Connector;
use crate::statement::{command, statement};
use crate::timeline::{self};
use crate::{Pool, StoreResult};

/// Stands for the timeline of a managed server that forbids reading it. The rising number works there too.
const HIDDEN: Timeline = Timeline { system: 0, number: 0 };

/// Records a loss if the database lacks one of these `copies`, then commits the next watermark if it is due. Returns the server's
/// timeline and its newest watermark. One connection does both, so a copy is never replaced without having been checked there.
pub async fn check_and_advance(pool: &Pool, copies: &[Watermark]) -> StoreResult<(Timeline, Option<Watermark>)> {
    let mut connection = pool.get().await?;
    let server = server_of(pool.connector(), &mut connection).await;
    command(include_str!("watermarks_record_loss.sql"))
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Array<BigInt>, _>(copies.iter().map(|copy| copy.number).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(copies.iter().map(|copy| copy.timeline).collect::<Vec<_>>())
        .bind::<Array<Timestamptz>, _>(copies.iter().map(|copy| copy.written_at).collect::<Vec<_>>())
        .bind::<BigInt, _>(server.system)
        .bind::<BigInt, _>(i64::from(server.number))
        .execute(&mut connection)
        .await?;
    let mut newest: Vec<(i64, i64, DateTime<Utc>)> =
        statement::<(BigInt, BigInt, Timestamptz)>(include_str!("watermarks_advance.sql"))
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

/// Whether this copy rules out that another database is in use: this very database has written it, or it is old.
pub async fn is_harmless(
    connector: &Connector,
    connection: &mut AsyncPgConnection,
    copy: Watermark,
) -> StoreResult<bool> {
    let server = server_of(connector, connection).await;
    Ok(statement::<Bool>(include_str!("watermarks_is_harmless.sql"))
        .bind::<BigInt, _>(copy.number)
        .bind::<Timestamptz, _>(copy.written_at)
        .bind::<BigInt, _>(server.system)
        .bind::<BigInt, _>(i64::from(server.number))
        .get_result(connection)
        .await?)
}

/// Whether the rows may have come from another database since a replica last wrote a watermark.
pub(crate) async fn may_have_moved(connector: &Connector, connection: &mut AsyncPgConnection) -> StoreResult<bool> {
    let sql = "select (select system = $1 and origin = current_database() || ' ' || 'watermarks'::regclass::oid
                       from watermarks order by number desc limit 1) is not true";
    let server = server_of(connector, connection).await;
    Ok(statement::<Bool>(sql).bind::<BigInt, _>(server.system).get_result(connection).await?)
}

async fn server_of(connector: &Connector, connection: &mut AsyncPgConnection) -> Timeline {
    match connector.known_timeline() {
        Some(known) if known != HIDDEN => timeline::of(connection).await.unwrap_or(known),
        _ => HIDDEN,
    }
}
