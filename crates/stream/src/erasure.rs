//! Deletes an erased user's entries from the events stream.

use std::collections::HashSet;

use judge_relay_protocol::Destination;
use redis::AsyncCommands;
use redis::streams::StreamRangeReply;
use uuid::Uuid;

use super::error::classify;
use super::replies::entry_of;
use super::{Entry, StreamResult, Streams};

/// The number of entries that one call reads.
const PAGE: usize = 500;

impl Streams {
    /// Reads a page of the events stream, after the entry `after` or from the start, and deletes the entries of these
    /// submissions that aren't blanked. Returns where to continue, or `None` at the end. It works when Redis is full.
    pub async fn erase_entries(
        &self,
        submissions: &HashSet<Uuid>,
        after: Option<&str>,
    ) -> StreamResult<Option<String>> {
        let key = self.key(&Destination::EVENTS);
        let failed = |error| classify(error, &key);
        let patient = self.patient();
        let mut connection = patient.connection().await?;
        let start = after.map_or_else(|| "-".to_owned(), |id| format!("({id}"));
        let page: StreamRangeReply = connection.xrange_count(&key, start, "+", PAGE).await.map_err(failed)?;
        let next = page.ids.get(PAGE - 1).map(|last| last.id.clone());
        let entries = page.ids.into_iter().map(|id| entry_of(key.clone(), id));
        let ids = Vec::from_iter(entries.filter(|entry| must_go(entry, submissions)).map(|entry| entry.id));
        if !ids.is_empty() {
            connection.xdel::<_, _, usize>(&key, &ids).await.map_err(failed)?;
        }
        Ok(next)
    }
}

fn must_go(entry: &Entry, submissions: &HashSet<Uuid>) -> bool {
    let is_blanked = || entry.parsed::<serde_json::Value>("payload").is_ok_and(|payload| payload["erased"] == true);
    entry.parsed::<Uuid>("submission_id").is_ok_and(|id| submissions.contains(&id)) && !is_blanked()
}
