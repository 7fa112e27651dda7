//! The claim. It finds the first unpublished rows of each destination, its *head*, and leases those that are due.
//!
//! While any transaction stays open, such as that of `pg_dump`, the index of unpublished rows keeps an entry for every row that was
//! published since. A scan from its start would read them all. A head is therefore built from the previous one: its own rows, the rows
//! after it, and the rows that were committed since. The result is the same, however late a row commits.

use std::time::Duration;

use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_protocol::controller::waiting_jobs::FurtherJob;
use uuid::Uuid;

use super::{BEHIND, Leased, LeasedRow, LeasedTypes, milliseconds};
use crate::statement::statement;
use crate::{Pool, StoreResult};

/// The smallest head. If more rows than fit arrive in front of a head, the published rows between them and it are read once.
const SIZE_MIN: usize = 100;
/// Bounds the search behind the backlog of a skipped user. A new user's intent is near the front anyway.
const SKIPPED_MAX: usize = 500;

/// The first unpublished rows of one destination, due or not.
#[derive(Debug)]
pub struct Head {
    /// `judge:<lane>` or `events`.
    pub destination: Destination,
    /// The lane's weight; 0 if it is paused.
    pub weight: u32,
    /// The rows, in fair order.
    pub ids: Vec<Uuid>,
    /// The fair tag of the last row, if there may be more rows after it.
    continues_at: Option<i64>,
    /// Rows that the last claim passed over because they were not due. The next head is longer by twice as many.
    skipped: usize,
    /// The last claim would have taken more rows.
    fell_short: bool,
}

/// The heads of all destinations. The default knows nothing, so its refresh scans from the start.
#[derive(Debug, Default)]
pub struct Heads {
    /// The `pg_snapshot` in which they were read.
    snapshot: Option<String>,
    all: Vec<Head>,
    deferred: Vec<FurtherJob>,
}

type HeadTypes = (Text, Text, Integer, Array<SqlUuid>, Nullable<BigInt>);
type HeadRow = (String, String, i32, Vec<Uuid>, Option<i64>);

impl Heads {
    /// Brings the heads up to date, for claims of up to `batch` rows.
    pub async fn refresh(&mut self, pool: &Pool, batch: usize) -> StoreResult<()> {
        let heads = || self.all.iter();
        let rows: Vec<HeadRow> = statement::<HeadTypes>(include_str!("heads.sql"))
            .bind::<Nullable<Text>, _>(&self.snapshot)
            .bind::<Array<SqlUuid>, _>(heads().flat_map(|head| &head.ids).collect::<Vec<_>>())
            .bind::<Array<Text>, _>(heads().map(|head| head.destination.as_str()).collect::<Vec<_>>())
            .bind::<Array<Nullable<BigInt>>, _>(heads().map(|head| head.continues_at).collect::<Vec<_>>())
            .bind::<Array<Nullable<SqlUuid>>, _>(heads().map(|head| head.ids.last()).collect::<Vec<_>>())
            .bind::<Array<Integer>, _>(heads().map(|head| integer(2 * head.skipped)).collect::<Vec<_>>())
            .bind::<Integer, _>(integer(batch.max(SIZE_MIN)))
            .load(&mut pool.get().await?)
            .await?;
        let mut next = Heads::default();
        for (snapshot, destination, weight, ids, continues_at) in rows {
            next.snapshot = Some(snapshot);
            let weight = weight.unsigned_abs();
            let destination = Destination::named(&destination);
            next.all.push(Head { destination, weight, ids, continues_at, skipped: 0, fell_short: false });
        }
        self.replace_with(next);
        Ok(())
    }

    /// Continues from other heads, which may be older. It keeps what the claims have shown about the necessary length.
    pub fn replace_with(&mut self, mut other: Heads) {
        for head in &mut other.all {
            let own = self.all.iter().find(|own| own.destination == head.destination);
            head.skipped = own.map_or(0, |own| own.skipped);
        }
        *self = other;
    }

    /// Until the next refresh, claims skip the intents that have the lane and the user of one of these jobs.
    pub fn skip_users_of(&mut self, deferred: Vec<FurtherJob>) {
        self.deferred = deferred;
    }

    /// The rows of all heads, except those of paused lanes.
    pub fn len(&self) -> usize {
        self.all.iter().filter(|head| head.weight > 0).map(|head| head.ids.len()).sum()
    }

    /// Nothing is unpublished, except in paused lanes.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The heads of the lanes that are not paused.
    pub fn lanes(&self) -> impl Iterator<Item = &Head> {
        self.all.iter().filter(|head| head.weight > 0 && head.destination != Destination::EVENTS)
    }

    /// More intents wait in a lane than its head holds.
    pub fn has_backlog(&self) -> bool {
        self.lanes().any(|head| head.continues_at.is_some())
    }

    /// A head had too few due rows, and more rows follow it. The next refresh reads further.
    pub fn may_hide_due_rows(&self) -> bool {
        self.all.iter().any(|head| head.fell_short && head.continues_at.is_some())
    }

    /// Leases due rows of the heads in fair order, up to the limit of each destination.
    pub async fn claim(
        &mut self,
        pool: &Pool,
        owner: Uuid,
        lease: Duration,
        limits: &[(&Destination, usize)],
    ) -> StoreResult<Vec<Leased>> {
        let mut asked = Vec::new();
        for head in self.all.iter_mut().filter(|head| head.weight > 0 && !head.ids.is_empty()) {
            let limit = limits.iter().find(|(destination, limit)| **destination == head.destination && *limit > 0);
            asked.extend(limit.map(|(_, limit)| (head, *limit)));
        }
        if asked.is_empty() {
            return Ok(Vec::new());
        }
        let rows: Vec<(LeasedRow, bool)> = statement::<(LeasedTypes, Bool)>(include_str!("claim.sql"))
            .bind::<SqlUuid, _>(owner)
            .bind::<Integer, _>(milliseconds(lease))
            .bind::<Array<Text>, _>(asked.iter().map(|(head, _)| head.destination.as_str()).collect::<Vec<_>>())
            .bind::<Array<Integer>, _>(asked.iter().map(|(_, limit)| integer(*limit)).collect::<Vec<_>>())
            .bind::<Array<Integer>, _>(asked.iter().map(|(head, _)| integer(head.ids.len())).collect::<Vec<_>>())
            .bind::<Array<SqlUuid>, _>(asked.iter().flat_map(|(head, _)| &head.ids).collect::<Vec<_>>())
            .bind::<BigInt, _>(BEHIND / 2)
            .bind::<Array<SqlUuid>, _>(self.deferred.iter().map(|job| job.submission_id).collect::<Vec<_>>())
            .load(&mut pool.get().await?)
            .await?;
        METRICS.outbox_lease_expired_total.inc_by(rows.iter().filter(|(_, had_expired)| *had_expired).count() as u64);
        let rows: Vec<Leased> = rows.into_iter().map(|(row, _)| row.into()).collect();
        for (head, limit) in asked {
            let own = rows.iter().filter(|row| row.destination == head.destination);
            head.note_claim(&own.map(|row| row.event_id).collect::<Vec<_>>(), limit);
            let lane = head.destination.lane();
            if head.skipped > SKIPPED_MAX && self.deferred.iter().any(|job| lane == Some(&job.lane)) {
                head.skipped = SKIPPED_MAX;
                head.fell_short = false;
            }
        }
        Ok(rows)
    }
}

impl Head {
    fn note_claim(&mut self, claimed: &[Uuid], limit: usize) {
        self.fell_short = claimed.len() < limit;
        let last = self.ids.iter().position(|id| Some(id) == claimed.last()).filter(|_| !self.fell_short);
        self.skipped = last.map_or(self.ids.len(), |last| last + 1).saturating_sub(claimed.len());
    }
}

fn integer(count: usize) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}
