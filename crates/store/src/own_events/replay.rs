//! The steps of a replay that differ for own events. Their aggregates are items of `store::event_replays`.

use diesel::sql_types::{BigInt, Bool, Integer, Jsonb, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::event_replays::{NewReplay, Preview, Selection};
use crate::schema::event_replays;
use crate::sql::template;
use crate::statement::{command, statement};
use crate::{Pool, StoreResult};

pub async fn preview(pool: &Pool, tenant: &str, selection: &Selection) -> StoreResult<Preview> {
    let (selected, submissions, events) =
        statement::<(BigInt, BigInt, BigInt)>(template!("preview.sql", matching = include_str!("matching.sql")))
            .bind::<Text, _>(tenant)
            .bind::<Jsonb, _>(selection.to_json())
            .bind::<Nullable<Timestamptz>, _>(selection.from)
            .bind::<Nullable<Timestamptz>, _>(selection.to)
            .get_result(&mut pool.get().await?)
            .await?;
    Ok(Preview { selected, submissions, events })
}

/// Creates the items of a new replay that names its events or its aggregate. Other selections are left to [`select`].
pub async fn start(connection: &mut AsyncPgConnection, replay: &NewReplay) -> StoreResult<()> {
    let selection = &replay.selection;
    if selection.ids.is_some() || selection.aggregate_id.is_some() {
        command(template!("select_named.sql", matching = include_str!("matching.sql")))
            .bind::<Text, _>(&replay.tenant)
            .bind::<Jsonb, _>(selection.to_json())
            .bind::<Nullable<Timestamptz>, _>(selection.from)
            .bind::<Nullable<Timestamptz>, _>(selection.to)
            .bind::<SqlUuid, _>(replay.id)
            .execute(connection)
            .await?;
    } else {
        let row = event_replays::table.find(replay.id);
        diesel::update(row).set(event_replays::is_selecting_own.eq(true)).execute(connection).await?;
    }
    Ok(())
}

/// Creates items from the next `limit` events. Returns whether more remain.
pub async fn select(pool: &Pool, replay: Uuid, limit: i32) -> StoreResult<bool> {
    let select =
        statement::<Bool>(include_str!("select_page.sql")).bind::<SqlUuid, _>(replay).bind::<Integer, _>(limit);
    Ok(select.load::<bool>(&mut pool.get().await?).await?.contains(&true))
}

/// Makes up to `window` events pending again, unless more than that are pending. Returns whether it did anything.
pub async fn send(pool: &Pool, replay: Uuid, window: i32) -> StoreResult<bool> {
    let send =
        statement::<Bool>("select replay_own_events($1, $2)").bind::<SqlUuid, _>(replay).bind::<Integer, _>(window);
    Ok(send.get_result(&mut pool.get().await?).await?)
}
