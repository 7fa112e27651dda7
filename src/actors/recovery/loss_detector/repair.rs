//! What a process does after a loss, in steps: it checks the finishes that it remembers, and searches the streams.

use judge_relay_protocol::Destination;
use judge_relay_store::delivery::lanes;
use judge_relay_store::recovery::data_losses::{self, MissingSubmission, Recent};
use judge_relay_store::recovery::lost_results::{self, Confirmed};
use judge_relay_stream::Entry;

use super::NAME;
use crate::actors::Engine;
use crate::actors::recovery::reconciler;

/// Finishes or entries in one step.
const PAGE: usize = 2_000;
/// Events are searched from this many milliseconds before the lost range, since two servers' clocks may differ.
const MARGIN_MS: u64 = 60_000;

/// What is left to do for one loss.
pub(super) struct Repair {
    applied: Vec<Confirmed>,
    buffered: Vec<Confirmed>,
    /// The streams that are still to be searched, each with the last id that was read.
    cursors: Option<Vec<(Destination, String)>>,
    are_lanes_checked: bool,
    is_logged: bool,
}

impl Repair {
    pub(super) fn new(engine: &Engine) -> Repair {
        let (buffered, applied) = engine.evidence.finishes().into_iter().partition(|finish| finish.was_buffered);
        Repair { applied, buffered, cursors: None, are_lanes_checked: false, is_logged: false }
    }

    /// One step; true if it did something. What needs no Redis comes first.
    pub(super) async fn step(&mut self, engine: &Engine, loss: &Recent) -> anyhow::Result<bool> {
        if !self.is_logged && loss.is_open {
            self.is_logged = true;
            log::error!("{NAME}: PostgreSQL has lost data; see `judge-relay data-loss show {id}`", id = loss.id);
        }
        if !self.applied.is_empty() {
            check_newest(engine, loss, &mut self.applied).await?;
        } else if !self.buffered.is_empty() && engine.streams.lengths(&[Destination::RESULTS]).await? == [0] {
            // While the buffer has entries, these may still be applied.
            check_newest(engine, loss, &mut self.buffered).await?;
        } else if !loss.is_searched {
            self.search(engine, loss).await?;
        } else if !self.are_lanes_checked {
            // While this process used the old primary, it may have dropped entries that only the new one knows.
            reconciler::requeue_missing_entries(engine).await?;
            self.are_lanes_checked = true;
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    async fn search(&mut self, engine: &Engine, loss: &Recent) -> anyhow::Result<()> {
        let cursors = match &mut self.cursors {
            Some(cursors) => cursors,
            none => none.insert(starts(engine, loss).await?),
        };
        while let Some((destination, after)) = cursors.last_mut() {
            let page = engine.streams.entries_after(destination, after, PAGE).await?;
            let found_in = if *destination == Destination::EVENTS { "events" } else { "work_stream" };
            let named: Vec<_> = page.iter().filter_map(|entry| named_by(entry, found_in)).collect();
            data_losses::note_missing(&engine.pool, loss.id, &named).await?;
            if let Some(last) = page.get(PAGE - 1) {
                after.clone_from(&last.id);
                return Ok(());
            }
            cursors.pop();
        }
        Ok(data_losses::searched(&engine.pool, loss.id).await?)
    }
}

/// Checks the newest page of these finishes and removes it.
async fn check_newest(engine: &Engine, loss: &Recent, finishes: &mut Vec<Confirmed>) -> anyhow::Result<()> {
    let rest = finishes.len().saturating_sub(PAGE);
    let due = lost_results::requeue(&engine.pool, loss.id, &finishes[rest..]).await?;
    if due > 0 {
        engine.addresses.poller.wake();
        log::warn!("{NAME}: the results of {due} submissions were lost; they are judged again");
    }
    let named: Vec<_> =
        finishes[rest..].iter().map(|finish| MissingSubmission::bare(finish.submission.0, "callback")).collect();
    data_losses::note_missing(&engine.pool, loss.id, &named).await?;
    finishes.truncate(rest);
    finishes.shrink_to_fit();
    Ok(())
}

/// Where the search begins. The buffer of results is left out: ResultApplier reports what it finds there.
async fn starts(engine: &Engine, loss: &Recent) -> anyhow::Result<Vec<(Destination, String)>> {
    let now_ms = engine.streams.now_ms().await?;
    let from_ms = loss.began_ms_ago.map_or(0, |ago| now_ms.saturating_sub(ago + MARGIN_MS));
    let mut starts = vec![(Destination::EVENTS, format!("{from_ms}-0"))];
    starts.extend(lanes::list(&engine.pool).await?.iter().map(|lane| (lane.destination(), "0-0".to_owned())));
    Ok(starts)
}

fn named_by(entry: &Entry, found_in: &str) -> Option<MissingSubmission> {
    let payload: serde_json::Value = entry.parsed("payload").unwrap_or_default();
    // Anybody can append to a stream, and PostgreSQL's text cannot hold U+0000.
    let text = |name: &str| payload[name].as_str().filter(|text| !text.contains('\0')).map(str::to_owned);
    let bare = MissingSubmission::bare(entry.parsed("submission_id").ok()?, found_in);
    Some(MissingSubmission { tenant: text("tenant"), external_id: text("external_id"), ..bare })
}
