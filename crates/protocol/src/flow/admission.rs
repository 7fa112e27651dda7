//! How many jobs a lane may publish, in all and for each user.
//!
//! Nobody can overtake in a stream, and `judge-relay judger` can choose only among the jobs that it has. So the backlog
//! stays in PostgreSQL, and few jobs are *waiting*: published, but not yet started.

use std::collections::BTreeMap;

use super::{Listing, Policy, UserJobs};
use crate::fair_order::FairTag;

/// A lane's stream holds at most this many times the limit.
const STREAM_FACTOR: usize = 4;

/// What OutboxPoller needs to know of the flow.
#[derive(Clone, Debug)]
pub struct Publishing {
    pub(super) cap: usize,
    pub(super) limit: usize,
    pub(super) policy: Policy,
}

impl Publishing {
    /// How many entries fit into a stream that has `entries`. None until it is half empty, which keeps claims large.
    pub fn refill(&self, entries: usize) -> usize {
        let length = (STREAM_FACTOR * self.limit).min(self.cap);
        if 2 * entries > length { 0 } else { length - entries }
    }

    /// The judger's jobs, if [`Publishing::admission`] depends on what has become of each user's.
    pub fn listing(&self) -> Option<&Listing> {
        match &self.policy {
            Policy::Listing(listing) => Some(listing),
            Policy::InOrder(_) => None,
        }
    }

    /// What a lane may publish.
    pub fn admission(&self, entries: usize, users: &[UserJobs]) -> Admission {
        match &self.policy {
            Policy::Listing(listing) => listing.admission(users),
            Policy::InOrder(_) => Admission::of_any(usize::MAX),
        }
        .at_most(self.refill(entries))
    }
}

/// The outbox rows that may leave a line now.
#[derive(Clone, Debug)]
pub struct Admission {
    /// Of all users together.
    pub rows: usize,
    pub(super) rows_by_user: BTreeMap<FairTag, usize>,
    /// For a user who is not in `rows_by_user`.
    pub(super) rows_of_newcomer: usize,
}

impl Admission {
    /// This many rows, of any users.
    pub fn of_any(rows: usize) -> Admission {
        Admission { rows, rows_by_user: BTreeMap::new(), rows_of_newcomer: usize::MAX }
    }

    /// The same, with at most this many rows in all.
    pub fn at_most(&self, rows: usize) -> Admission {
        Admission { rows: self.rows.min(rows), ..self.clone() }
    }

    /// Counts a row that leaves this queue.
    pub fn admit(&mut self, tag: FairTag) {
        let of_user = self.rows_by_user.entry(tag.user()).or_insert(self.rows_of_newcomer);
        *of_user = of_user.saturating_sub(1);
        self.rows = self.rows.saturating_sub(1);
    }

    pub(crate) fn allows(&self, tag: FairTag) -> bool {
        self.rows_by_user.get(&tag.user()) != Some(&0)
    }

    pub(crate) fn held_users(&self) -> impl Iterator<Item = FairTag> {
        self.rows_by_user.keys().copied().filter(|user| !self.allows(*user))
    }
}
