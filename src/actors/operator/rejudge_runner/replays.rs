//! Event replays: requeues published events one window at a time, behind live events.

use judge_relay_store::StoreError;
use judge_relay_store::events::event_replays::work::{self, OpenReplay};
use judge_relay_store::events::own_events::replay as own;

use super::NAME;
use crate::actors::Engine;
use crate::actors::isolation::Suspended;

/// Replays looked at in one pass.
const REPLAYS: i32 = 20;
/// Events, or submissions, selected in one transaction.
const SELECTED_TOGETHER: i32 = 1_000;
/// Replayed events that wait to be published at once, all replays together.
const WINDOW: i32 = 1_000;
/// With this many live events waiting nothing is replayed: an event of a submission waits for its earlier ones, replayed ones too.
const BUSY: i32 = 200;
/// Begun items that are looked at in one pass; more than the window holds.
const SETTLED_TOGETHER: i32 = 5_000;

/// One step of every replay, so that a long one does not delay a short one; true when there may be more to do at once.
/// A replay that fails does not stop the others.
pub(super) async fn pass(engine: &Engine, suspended: &mut Suspended) -> anyhow::Result<bool> {
    let (mut moved, mut error) = (false, None);
    for replay in work::open(&engine.pool, REPLAYS).await? {
        match suspended.step(replay.id, step(engine, &replay)).await {
            Ok(has_moved) => moved |= has_moved,
            Err(failed) => error = error.or(Some(anyhow::anyhow!("replay {}: {failed}", replay.id))),
        }
    }
    error.map_or(Ok(moved), Err)
}

async fn step(engine: &Engine, replay: &OpenReplay) -> Result<bool, StoreError> {
    let settled = work::settle(&engine.pool, replay.id, SETTLED_TOGETHER).await?;
    let moved = if !replay.is_running {
        false
    } else if replay.is_selected {
        let sent_own = own::send(&engine.pool, replay.id, WINDOW).await?;
        work::begin(&engine.pool, replay.id, WINDOW, BUSY).await? > 0 || sent_own
    } else {
        own::select(&engine.pool, replay.id, SELECTED_TOGETHER).await?
            || work::select(&engine.pool, replay, SELECTED_TOGETHER).await?
    };
    if work::finish(&engine.pool, replay.id).await? {
        log::info!("{NAME}: replay {} is finished", replay.id);
    }
    Ok(moved || settled > 0)
}
