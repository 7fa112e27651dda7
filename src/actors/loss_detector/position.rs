//! The copy of PostgreSQL's position in Redis: it tells every process, new ones too, which servers are outdated.

use std::time::Duration;

use super::{Evidence, NAME};
use crate::actors::Engine;
use crate::store::connect::Connector;
use crate::stream::{Position, StoredPosition, Streams};

/// The timeout for Redis. After it, the process relies on its own copy.
const LIMIT: Duration = Duration::from_secs(1);

/// Makes all pools refuse servers that are older than the one Redis knows, or follow an operator who has accepted such a server.
/// Call it before the first write. `None`: Redis does not answer.
pub async fn require_known_timeline(
    connector: &Connector,
    streams: &Streams,
    evidence: &Evidence,
) -> Option<StoredPosition> {
    let stored = tokio::time::timeout(LIMIT, streams.position()).await.ok()?.ok()?;
    if let Some(position) = stored.position() {
        if position.acceptance.is_some_and(|id| evidence.lock().acceptance.replace(id) != Some(id)) {
            connector.accept_timeline(position.server());
        } else {
            connector.require_timeline(position.server());
        }
    }
    Some(stored)
}

/// Writes what this process knows over the `stored` position. Redis keeps its watermark until it `was_checked` against the database.
pub(super) async fn copy(engine: &Engine, stored: &StoredPosition, was_checked: bool) {
    let Some(server) = engine.pool.known_timeline() else { return };
    let (old, own) = (stored.position(), engine.evidence.lock().watermark);
    let new = Position {
        system: server.system,
        timeline: server.number,
        watermark: old.and_then(|old| old.watermark).filter(|_| !was_checked).or(own),
        acceptance: old.filter(|old| old.server() == server).and_then(|old| old.acceptance),
    };
    if old != Some(new)
        && let Err(error) = engine.streams.replace_position(stored, &new).await
    {
        log::debug!("{NAME}: the watermark is not copied to Redis: {error}");
    }
}
