//! Keeps commands from writing to an outdated PostgreSQL server, if the environment names the service's Redis.

use std::time::Duration;

use judge_relay_base::environment::{clean, from_process};
use judge_relay_config::REDIS_URL;
use judge_relay_operations::recovery::known_timeline;
use judge_relay_store::db::connect::Connector;
use judge_relay_stream::{StreamOptions, Streams};

/// Passes the server position stored in Redis to the connector, and returns that Redis. `None`: `REDIS_URL` is unset or unusable.
pub(super) async fn consult_redis(connector: &Connector) -> Option<Streams> {
    let url = REDIS_URL.complete(&from_process("REDIS_URL")?).ok()?;
    let prefix = from_process("JUDGE_RELAY_REDIS_PREFIX")
        .and_then(|prefix| clean(&prefix).ok())
        .filter(|prefix| !prefix.is_empty());
    let (prefix, limit) = (prefix.unwrap_or_else(|| "{judge-relay}".to_owned()), Duration::from_secs(3));
    let streams =
        Streams::new(&url, &StreamOptions { prefix, size: 1, connect_limit: limit, response_limit: limit }).ok()?;
    streams.look_up_hosts().await;
    known_timeline::require(connector, &streams, |_| true).await;
    Some(streams)
}
