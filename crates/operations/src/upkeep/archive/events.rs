//! Finds the events of a replay in the archive. All functions block.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use anyhow::Context;
use chrono::{DateTime, TimeDelta, Utc};
use judge_relay_protocol::Destination;
use judge_relay_store::events::event_replays::{Preview, Selection};
use judge_relay_store::events::own_events::SUBMISSION;
use judge_relay_store::upkeep::archive::Restored;
use serde::Deserialize;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::files;

#[derive(Deserialize)]
struct Line<'a> {
    table: &'a str,
    #[serde(borrow)]
    row: &'a RawValue,
}

/// The columns of `own_events` and `outbox_events` that a selection needs.
#[derive(Deserialize)]
struct Event {
    event_id: Uuid,
    aggregate_type: String,
    aggregate_id: String,
    #[serde(alias = "aggregate_sequence")]
    sequence: i64,
    #[serde(alias = "changed_at")]
    published_at: Option<DateTime<Utc>>,
    state: Option<String>,
    destination: Option<String>,
    tenant: Option<String>,
    problem_id: Option<String>,
}

impl Event {
    /// The event in a line, with its whole row. None: another table, or an event that was never published.
    fn parse(line: &str) -> serde_json::Result<Option<(Event, &str)>> {
        let Line { table, row } = serde_json::from_str(line)?;
        if !["own_events", "outbox_events"].contains(&table) {
            return Ok(None);
        }
        let mut event: Event = serde_json::from_str(row.get())?;
        if event.destination.as_deref() == Some(Destination::EVENTS.as_str()) && event.published_at.is_some() {
            let columns: serde_json::Value = serde_json::from_str(row.get())?;
            let field = |name: &str| columns["payload"][name].as_str().map(str::to_owned);
            (event.tenant, event.problem_id) = (field("tenant"), field("problem_id"));
        } else if event.state.as_deref() != Some("published") {
            return Ok(None);
        }
        Ok(Some((event, row.get())))
    }

    fn aggregate(&self) -> (String, String) {
        (self.aggregate_type.clone(), self.aggregate_id.clone())
    }

    fn is_in(&self, selection: &Selection) -> bool {
        selection.ids.as_ref().is_none_or(|ids| ids.contains(&self.event_id))
            && (selection.problem_id.is_none() || selection.problem_id == self.problem_id)
            && selection.aggregate_type.as_ref().is_none_or(|name| *name == self.aggregate_type)
            && selection.aggregate_id.as_ref().is_none_or(|id| *id == self.aggregate_id)
            && self.published_at >= selection.from
            && (selection.to.is_none() || self.published_at < selection.to)
    }
}

fn events_in(file: &Path, tenant: &str) -> anyhow::Result<Vec<(Event, String)>> {
    let mut events = Vec::new();
    for (number, line) in (1..).zip(files::read(file)?.lines()) {
        let event = Event::parse(line).with_context(|| format!("{}, line {number}, is invalid", file.display()))?;
        let event = event.filter(|(event, _)| event.tenant.as_deref() == Some(tenant));
        events.extend(event.map(|(event, row)| (event, row.to_owned())));
    }
    Ok(events)
}

/// The selected events of one tenant, and the later ones of their aggregates.
pub struct Found {
    files: Vec<PathBuf>,
    tenant: String,
    /// The lowest selected sequence number of each aggregate.
    first: HashMap<(String, String), i64>,
    selected: usize,
    /// The earliest time that's later than all selected events.
    pub end: Option<DateTime<Utc>>,
}

impl Found {
    /// Reads and verifies every file at or below `root`.
    pub fn search(root: &Path, tenant: &str, selection: &Selection) -> anyhow::Result<Found> {
        let (files, mut first, mut selected) = (files::list(root)?, HashMap::new(), HashSet::new());
        let mut end = None;
        for file in &files {
            for (event, _) in events_in(file, tenant)?.iter().filter(|(event, _)| event.is_in(selection)) {
                let lowest = first.entry(event.aggregate()).or_insert(event.sequence);
                *lowest = event.sequence.min(*lowest);
                selected.insert(event.event_id);
                end = end.max(event.published_at.map(|at| at + TimeDelta::microseconds(1)));
            }
        }
        Ok(Found { files, tenant: tenant.to_owned(), first, selected: selected.len(), end })
    }

    /// Their rows, one file at a time. An event may be in several files.
    pub fn batches(&self) -> impl Iterator<Item = anyhow::Result<Vec<Restored>>> + Send {
        let restored = |(event, row): (Event, String)| {
            let is_included = event.sequence >= *self.first.get(&event.aggregate())?;
            is_included.then(|| Restored { event_id: event.event_id, is_own: event.aggregate_type != SUBMISSION, row })
        };
        self.files.iter().map(move |file| Ok(events_in(file, &self.tenant)?.into_iter().filter_map(restored).collect()))
    }

    /// Counts them. Later events that are still in the database are not counted.
    pub fn preview(&self) -> anyhow::Result<Preview> {
        let mut events = HashSet::new();
        for batch in self.batches() {
            events.extend(batch?.iter().map(|event| event.event_id));
        }
        let (selected, submissions) = (self.selected.try_into()?, self.first.len().try_into()?);
        Ok(Preview { selected, submissions, events: events.len().try_into()? })
    }
}
