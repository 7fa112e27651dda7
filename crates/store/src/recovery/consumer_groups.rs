//! The users' consumer groups (`consumer_groups`), so that they can be recreated if Redis loses them.

use std::collections::BTreeSet;

use diesel_async::RunQueryDsl;
use judge_relay_protocol::Destination;

use crate::db::sql::sql;
use crate::{Pool, StoreResult};

/// The names of a stream's groups.
pub async fn list(pool: &Pool, stream: &Destination) -> StoreResult<BTreeSet<Vec<u8>>> {
    let statement = sql!("select name from consumer_groups where stream = {stream}", stream = stream.as_str());
    let names: Vec<Vec<u8>> = statement.load(&mut pool.get().await?).await?;
    Ok(names.into_iter().collect())
}

pub async fn remember(pool: &Pool, stream: &Destination, name: &[u8]) -> StoreResult<()> {
    let statement = sql!(
        "insert into consumer_groups (stream, name) values ({stream}, {name}) on conflict do nothing",
        stream = stream.as_str(),
        name
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

pub async fn forget(pool: &Pool, stream: &Destination, name: &[u8]) -> StoreResult<()> {
    let statement =
        sql!("delete from consumer_groups where stream = {stream} and name = {name}", stream = stream.as_str(), name);
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
