//! Where the waiting rows of one queue are. The rows themselves stay in PostgreSQL.
//!
//! While a transaction stays open, such as that of `pg_dump`, the index of waiting rows keeps an entry for every row
//! that was published since. So a read continues where the last one ended, and looks up earlier rows by their ids.

use std::collections::{BTreeSet, VecDeque};

use uuid::Uuid;

use super::FairTag;

/// What to read of one queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueRead {
    pub tag: FairTag,
    /// Single rows, which may no longer wait.
    pub ids: Vec<Uuid>,
    /// The id at which a range of further rows begins.
    pub from: Option<Uuid>,
    /// The most rows of that range.
    pub limit: usize,
}

/// A waiting row that a read has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadRow {
    pub id: Uuid,
    pub is_due: bool,
}

/// Each waiting row is in `passed`, in `due`, or not below `unread_from`.
#[derive(Debug, Default)]
pub(super) struct Queue {
    /// Rows that were not due, or were chosen and may not have been published.
    passed: BTreeSet<Uuid>,
    /// Rows that were due when they were read, in order.
    due: VecDeque<Uuid>,
    unread_from: Option<Uuid>,
    /// An estimate of the rows from `unread_from` on.
    unread: usize,
}

impl Queue {
    pub fn covers(&self, id: Uuid) -> bool {
        let is_unread = self.unread_from.is_some_and(|from| from <= id);
        is_unread || self.passed.contains(&id) || self.due.binary_search(&id).is_ok()
    }

    /// Reads will find this row, and all that follow it.
    pub fn add(&mut self, id: Uuid) {
        self.unread += 1;
        if self.unread_from.is_none_or(|from| id < from) {
            self.read_again_from(id);
        }
    }

    fn read_again_from(&mut self, id: Uuid) {
        let passed = self.passed.split_off(&id);
        let due = self.due.split_off(self.due.partition_point(|due| *due < id));
        self.unread += passed.len() + due.len();
        self.unread_from = Some(id);
    }

    /// A read that relies on no earlier one, because any row may have left or become due since.
    pub fn first_read(&mut self, tag: FairTag, limit: usize) -> QueueRead {
        if let Some(&first) = self.due.front() {
            self.read_again_from(first);
        }
        QueueRead { ids: self.passed.iter().copied().collect(), ..self.further_read(tag, limit) }
    }

    pub fn further_read(&self, tag: FairTag, limit: usize) -> QueueRead {
        QueueRead { tag, ids: Vec::new(), from: self.unread_from, limit }
    }

    /// `rows` is the result of `read`, in the order of the ids.
    pub fn record(&mut self, read: &QueueRead, rows: &[ReadRow]) {
        for id in &read.ids {
            self.passed.remove(id);
        }
        self.passed.extend(rows.iter().filter(|row| !row.is_due).map(|row| row.id));
        self.due.extend(rows.iter().filter(|row| row.is_due).map(|row| row.id));

        let in_range = rows.iter().filter(|row| read.from.is_some_and(|from| from <= row.id)).count();
        let cut_at = rows.last().filter(|_| in_range == read.limit);
        self.unread_from = cut_at.and_then(|last| last.id.as_u128().checked_add(1)).map(Uuid::from_u128);
        self.unread = if self.has_unread() { self.unread.saturating_sub(in_range) } else { 0 };
    }

    pub fn take_due(&mut self) -> Option<Uuid> {
        let id = self.due.pop_front()?;
        self.passed.insert(id);
        Some(id)
    }

    pub fn forget(&mut self, id: Uuid) {
        self.passed.remove(&id);
    }

    pub fn has_due(&self) -> bool {
        !self.due.is_empty()
    }

    pub fn has_unread(&self) -> bool {
        self.unread_from.is_some()
    }

    pub fn is_empty(&self) -> bool {
        self.passed.is_empty() && !self.has_due() && !self.has_unread()
    }

    pub fn estimated_rows(&self) -> usize {
        (self.passed.len() + self.due.len() + self.unread).max(1)
    }
}
