//! One replica's lines of waiting queues, and how they learn of rows.
//!
//! A scan finds the queues once. After that, each refresh reads only the rows that were committed since the last one,
//! however long their transactions took.
//!
//! A long-running transaction keeps vacuum from removing published rows, which makes every scan of the outbox slower.
//! That's why we remember our position in each user's queue, and find new rows by their transaction IDs.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::Destination;
use judge_relay_protocol::fair_order::{FairTag, Line, Rank, WaitingRow};
use serde::Deserialize;

use super::{FoundRow, Scan, bigint};
use crate::db::sql::{decoded, sql_file};
use crate::{Pool, StoreResult};

/// The most new rows that a refresh reads, and the size of its page of the scan.
pub const REFRESH_ROWS: usize = 5_000;

#[derive(Debug)]
pub struct DestinationLine {
    /// `judge:<lane>` or `events`.
    pub destination: Destination,
    /// The lane's weight; 0 if it is paused.
    pub weight: u32,
    pub line: Line,
}

/// The lines of all destinations. The default knows nothing, so its refresh begins a scan.
#[derive(Debug, Default)]
pub struct Lines {
    /// The `pg_snapshot` of the last refresh.
    snapshot: Option<String>,
    scan: Scan,
    pub(super) all: Vec<DestinationLine>,
}

#[derive(Deserialize)]
struct Changes {
    snapshot: String,
    lanes: Vec<LaneRow>,
    rows: Vec<FoundRow>,
}

#[derive(Deserialize)]
struct LaneRow {
    name: String,
    weight: u32,
    paused: bool,
}

impl Lines {
    /// The lines after a whole scan.
    pub async fn scanned(pool: &Pool) -> StoreResult<Lines> {
        let mut lines = Lines::default();
        while lines.snapshot.is_none() || lines.is_scanning() {
            lines.refresh(pool).await?;
        }
        Ok(lines)
    }

    /// Reads the lanes, the new rows, and a page of any unfinished scan.
    pub async fn refresh(&mut self, pool: &Pool) -> StoreResult<()> {
        let statement = sql_file!("changes.sql", snapshot = &self.snapshot, limit = bigint(REFRESH_ROWS));
        let changes: String = statement.get_result(&mut pool.get().await?).await?;
        let changes: Changes = decoded(&changes)?;
        self.snapshot = Some(changes.snapshot);
        self.set_lanes(&changes.lanes);
        self.add(&changes.rows);
        if changes.rows.len() == REFRESH_ROWS {
            // Further new rows may be anywhere.
            self.scan = Scan::default();
            self.all.iter().for_each(|one| self.scan.include(&one.destination));
        }
        let page = self.scan.next_page(pool, REFRESH_ROWS).await?;
        self.add(&page);
        // A line needs only the first row of a queue.
        self.scan.skip_to_next_queues();
        Ok(())
    }

    fn set_lanes(&mut self, lanes: &[LaneRow]) {
        let weight_of = |lane: &LaneRow| if lane.paused { 0 } else { lane.weight };
        let lanes = lanes.iter().map(|lane| (Destination::of_lane(&lane.name), weight_of(lane)));
        let mut all = Vec::new();
        for (destination, weight) in lanes.chain([(Destination::EVENTS, 1)]) {
            let known = self.line_mut(&destination).map(std::mem::take);
            if known.is_none() {
                self.scan.include(&destination);
            }
            all.push(DestinationLine { destination, weight, line: known.unwrap_or_default() });
        }
        self.all = all;
    }

    fn add(&mut self, rows: &[FoundRow]) {
        for found in rows {
            if let Some((line, row)) = self.locate(found) {
                line.add(row);
            }
        }
    }

    /// Adds those rows of another scan that the refreshes have missed.
    pub fn add_missed(&mut self, rows: &[FoundRow]) {
        for found in rows {
            if let Some((line, row)) = self.locate(found).filter(|(line, row)| !line.covers(*row)) {
                line.add(row);
            }
        }
    }

    fn locate(&mut self, found: &FoundRow) -> Option<(&mut Line, WaitingRow)> {
        let destination = Destination::named(&found.destination);
        let tag = Some(FairTag(found.fair_tag)).filter(|tag| !tag.is_deferred())?;
        let row = WaitingRow { tag, id: found.event_id, rank: Rank::of(&destination, tag, &found.cause) };
        Some((self.line_mut(&destination)?, row))
    }

    pub fn line_mut(&mut self, destination: &Destination) -> Option<&mut Line> {
        self.all.iter_mut().find(|one| one.destination == *destination).map(|one| &mut one.line)
    }

    /// Whether events wait.
    pub fn has_events(&self) -> bool {
        self.all.iter().any(|one| one.destination == Destination::EVENTS && !one.line.is_empty())
    }

    /// Treats the events like a paused lane until the next refresh.
    pub fn pause_events(&mut self) {
        if let Some(events) = self.all.iter_mut().find(|one| one.destination == Destination::EVENTS) {
            events.weight = 0;
        }
    }

    /// Whether the next refresh may find further queues although nothing is written.
    pub fn is_scanning(&self) -> bool {
        !self.scan.is_finished()
    }

    /// Whether nothing waits, except in paused lanes.
    pub fn is_empty(&self) -> bool {
        !self.is_scanning() && self.all.iter().all(|one| one.weight == 0 || one.line.is_empty())
    }

    /// The lines of the lanes that are not paused.
    pub fn lanes(&self) -> impl Iterator<Item = &DestinationLine> {
        self.all.iter().filter(|one| one.weight > 0 && one.destination.is_lane())
    }
}
