//! Settings of the stores that allow the service to run, but put data or speed at risk. The start logs them, and `check` prints them.

use judge_relay_config::{CONNECTIONS_MIN, Config};
use judge_relay_store::db::connect::ServerFacts;
use judge_relay_stream::{Clustering, Streams};
use log::Level;

/// Its level in the log, and what is wrong with the fix.
pub(super) type Warning = (Level, String);

pub(super) fn log(warnings: Vec<Warning>) {
    for (level, text) in warnings {
        log::log!(level, "{text}");
    }
}

pub(super) fn of_postgresql(facts: &ServerFacts, config: &Config) -> Vec<Warning> {
    let (mut warnings, most) = (Vec::new(), config.database_connections);
    if let Some((free, _)) = facts.connections.filter(|(free, _)| *free < most) {
        let text = format!(
            "only {free} connections are available; raise PostgreSQL's limit, or lower JUDGE_RELAY_DATABASE_CONNECTIONS \
             (now {most}, at least {CONNECTIONS_MIN}) until all replicas fit"
        );
        warnings.push((Level::Warn, text));
    }
    if !facts.has_fsync && !config.accepts_fsync_off {
        let text = "PostgreSQL runs with fsync off: a crash loses what was acknowledged; turn it on, or set \
                    JUDGE_RELAY_ACCEPT_FSYNC_OFF=true if the provider makes commits durable in another way";
        warnings.push((Level::Error, text.to_owned()));
    }
    warnings
}

pub(super) async fn of_redis(streams: &Streams) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if let Ok(Some(policy)) = streams.eviction_policy().await
        && policy != "noeviction"
    {
        warnings.push((Level::Error, format!("Redis evicts keys ({policy}): set maxmemory-policy noeviction")));
    }
    if let Ok(Clustering::Hidden) = streams.clustering().await {
        let text = "Redis runs in cluster mode, and a Redis Cluster of several nodes is not supported; allow \
                    CLUSTER INFO in its ACL, so that this can be checked";
        warnings.push((Level::Warn, text.to_owned()));
    }
    if let Ok(None) = streams.history().await {
        let text = "Redis forbids INFO, so the newest events are not sent again if a restart or failover loses them; allow INFO";
        warnings.push((Level::Warn, text.to_owned()));
    }
    warnings
}
