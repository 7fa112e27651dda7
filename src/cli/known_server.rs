//! Keeps commands from writing to an outdated PostgreSQL server, if the environment names the service's Redis.

use std::time::Duration;

use crate::actors::loss_detector::{Evidence, require_known_timeline};
use crate::config::{REDIS_URL, clean, from_process};
use crate::store::connect::Connector;
use crate::stream::{StreamOptions, Streams};

/// Passes the server position stored in Redis to the connector, and returns that Redis. `None`: `REDIS_URL` is unset or unusable.
pub(super) async fn consult_redis(connector: &Connector) -> Option<Streams> {
    let url = REDIS_URL.complete(&from_process("REDIS_URL")?).ok()?;
    let prefix = from_process("JUDGE_RELAY_REDIS_PREFIX")
        .and_then(|prefix| clean(&prefix).ok())
        .filter(|prefix| !prefix.is_empty());
    let (prefix, limit) = (prefix.unwrap_or_else(|| "{judge-relay}".to_owned()), Duration::from_secs(3));
    let streams =
        Streams::new(&url, &StreamOptions { prefix, size: 1, connect_limit: limit, response_limit: limit }).ok()?;
    require_known_timeline(connector, &streams, &Evidence::default()).await;
    Some(streams)
}
