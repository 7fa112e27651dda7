//! The claim: it reads the first rows of the queues whose turn it is, and leases the rows that their lines choose.

use std::collections::HashMap;
use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_protocol::fair_order::{Choice, QueueRead, ReadRow};
use judge_relay_protocol::flow::Admission;
use uuid::Uuid;

use super::{DestinationLine, Leased, LeasedRow, Lines, bigint, milliseconds};
use crate::db::sql::{Sql, column, row, sql_file};
use crate::{Pool, StoreResult};

fn is_due() -> Sql<'static> {
    sql_file!("is_due.sql")
}

/// The leases of one batch. They are collected here, so that an error loses none that were taken before it.
#[derive(Debug)]
pub struct Claim {
    owner: Uuid,
    lease: Duration,
    /// The leased rows in order.
    pub rows: Vec<Leased>,
}

/// One destination's part in a claim.
struct Part<'a> {
    source: &'a mut DestinationLine,
    choice: Choice,
}

impl Claim {
    pub fn new(owner: Uuid, lease: Duration) -> Claim {
        Claim { owner, lease, rows: Vec::new() }
    }

    /// Leases due rows in fair order, as many as each destination admits.
    pub async fn take(
        &mut self,
        pool: &Pool,
        lines: &mut Lines,
        admissions: &[(Destination, Admission)],
    ) -> StoreResult<()> {
        let mut parts = Vec::new();
        for source in lines.all.iter_mut().filter(|one| one.weight > 0) {
            if let Some((_, admission)) = admissions.iter().find(|(name, _)| *name == source.destination) {
                parts.push(Part { source, choice: Choice::new(admission.clone()) });
            }
        }
        loop {
            let chosen = choose(pool, &mut parts).await?;
            if chosen.iter().all(Vec::is_empty) {
                return Ok(());
            }
            let rows = self.lease(pool, chosen.concat()).await?;
            for (part, chosen) in parts.iter_mut().zip(chosen) {
                let leased = rows.iter().filter(|row| row.destination == part.source.destination).count();
                part.choice.replace(chosen.len().saturating_sub(leased));
            }
            self.rows.extend(rows);
        }
    }

    /// Keeps the order of the ids, and leaves out the rows that another replica has taken or locked.
    async fn lease(&self, pool: &Pool, ids: Vec<Uuid>) -> StoreResult<Vec<Leased>> {
        let places: HashMap<Uuid, usize> = ids.iter().copied().zip(0..).collect();
        let statement =
            sql_file!("claim.sql", owner = self.owner, lease_ms = milliseconds(self.lease), ids, is_due = is_due());
        let mut rows: Vec<LeasedRow> = statement.load(&mut pool.get().await?).await?;
        rows.sort_by_cached_key(|row| places.get(&row.event_id));
        let expired = rows.iter().filter(|row| row.had_expired).count();
        METRICS.outbox_lease_expired_total.inc_by(expired as u64);
        Ok(rows.into_iter().map(Leased::from).collect())
    }
}

/// Does the reads that the lines need, and returns the chosen rows of each part.
async fn choose(pool: &Pool, parts: &mut [Part<'_>]) -> StoreResult<Vec<Vec<Uuid>>> {
    loop {
        let mut readers = Vec::new();
        let mut reads = Vec::new();
        for (index, part) in parts.iter_mut().enumerate() {
            reads.extend(part.source.line.choose(&mut part.choice));
            readers.resize(reads.len(), index);
        }
        if reads.is_empty() {
            return Ok(parts.iter_mut().map(|part| part.choice.take_chosen()).collect());
        }
        let destinations = readers.iter().map(|index| parts[*index].source.destination.as_str()).collect();
        let results = read_queues(pool, destinations, &reads).await?;
        for ((index, read), rows) in readers.into_iter().zip(&reads).zip(results) {
            parts[index].source.line.record(read, &rows);
        }
    }
}

row! {
    struct QueuedRow {
        /// The index of the read that found it.
        read: i64,
        event_id: Uuid,
        is_due: bool,
    }
}

/// Takes the destination of each read, and returns the rows of each.
async fn read_queues(pool: &Pool, destinations: Vec<&str>, reads: &[QueueRead]) -> StoreResult<Vec<Vec<ReadRow>>> {
    let mut single_ids: Vec<Uuid> = Vec::new();
    let mut single_reads = Vec::new();
    for (index, read) in reads.iter().enumerate() {
        single_ids.extend(&read.ids);
        single_reads.resize(single_ids.len(), bigint(index));
    }
    let statement = sql_file!(
        "read_queues.sql",
        destinations,
        tags = column(reads, |read| read.tag.0),
        first_ids = column(reads, |read| read.from),
        limits = column(reads, |read| bigint(read.limit)),
        single_ids,
        single_reads,
        is_due = is_due()
    );
    let rows: Vec<QueuedRow> = statement.load(&mut pool.get().await?).await?;
    let mut results = vec![Vec::new(); reads.len()];
    for QueuedRow { read, event_id, is_due } in rows {
        results[read as usize].push(ReadRow { id: event_id, is_due });
    }
    Ok(results)
}
