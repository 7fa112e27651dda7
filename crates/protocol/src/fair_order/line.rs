//! The round robin of a destination's queues: the first queue gives one row, and goes to the end of the line.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::queue::Queue;
use super::{FairTag, QueueRead, ReadRow};
use crate::flow::Admission;
use crate::{Destination, OutboxCause};

/// The most rows that one round of reads looks for.
pub(super) const REACH_MAX: usize = 4_096;

/// The part of the line in which a queue stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// The user waits only for a retry, and has stood in line for that submission before.
    Retry,
    Ordinary,
    /// Later retries and replayed events leave when nothing else can.
    Last,
}

impl Rank {
    /// The rank of a queue that begins with such a row.
    pub fn of(destination: &Destination, tag: FairTag, cause: &str) -> Rank {
        let is_first_attempt = [OutboxCause::Submit, OutboxCause::Rejudge].iter().any(|first| first.as_str() == cause);
        if !destination.is_lane() {
            if tag == FairTag::LIVE_EVENTS { Rank::Ordinary } else { Rank::Last }
        } else if tag != tag.user() {
            Rank::Last
        } else if is_first_attempt {
            Rank::Ordinary
        } else {
            Rank::Retry
        }
    }
}

/// An outbox row that is neither published, superseded nor quarantined.
#[derive(Clone, Copy, Debug)]
pub struct WaitingRow {
    pub tag: FairTag,
    pub id: Uuid,
    pub rank: Rank,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    rank: Rank,
    ticket: u64,
}

/// The queues that may have waiting rows. A queue leaves the line when it is found empty.
#[derive(Debug, Default)]
pub struct Line {
    queues: BTreeMap<FairTag, (Place, Queue)>,
    order: BTreeMap<Place, FairTag>,
    last_ticket: u64,
}

/// The choice of rows for one claim. It takes one or more rounds of [`Line::choose`] and [`Line::record`].
#[derive(Debug)]
pub struct Choice {
    admission: Admission,
    /// The rows so far, in order.
    chosen: Vec<Uuid>,
    /// The queues before this place have nothing to give. They keep their places.
    next: Place,
    /// The queues that were read for this choice.
    read: BTreeSet<FairTag>,
    /// How many rows the next round looks for. It doubles, so that rows that are gone or not due cost few rounds.
    reach: usize,
}

impl Choice {
    pub fn new(admission: Admission) -> Choice {
        Choice {
            reach: admission.rows.min(REACH_MAX),
            admission,
            chosen: Vec::new(),
            next: Place { rank: Rank::Retry, ticket: 0 },
            read: BTreeSet::new(),
        }
    }

    /// The rows that were chosen since the last call.
    pub fn take_chosen(&mut self) -> Vec<Uuid> {
        std::mem::take(&mut self.chosen)
    }

    /// Admits other rows instead of chosen ones that could not be leased.
    pub fn replace(&mut self, rows: usize) {
        self.admission.rows += rows;
    }
}

impl Line {
    /// Notes a row. If its queue is not in the line, it joins at the end of the row's rank.
    pub fn add(&mut self, row: WaitingRow) {
        let (_, queue) = self.queues.entry(row.tag).or_insert_with(|| {
            self.last_ticket += 1;
            let place = Place { rank: row.rank, ticket: self.last_ticket };
            self.order.insert(place, row.tag);
            (place, Queue::default())
        });
        queue.add(row.id);
    }

    /// Whether reads will find this row.
    pub fn covers(&self, row: WaitingRow) -> bool {
        self.queues.get(&row.tag).is_some_and(|(_, queue)| queue.covers(row.id))
    }

    pub fn is_empty(&self) -> bool {
        self.queues.is_empty()
    }

    /// Whether rows of this user may wait, retries included.
    pub fn has_user(&self, user: FairTag) -> bool {
        [user, FairTag(user.0 + FairTag::BEHIND)].iter().any(|tag| self.queues.contains_key(tag))
    }

    /// Whether about this many rows wait, or more.
    pub fn has_rows(&self, count: usize) -> bool {
        self.queues.values().take(count).map(|(_, queue)| queue.estimated_rows()).sum::<usize>() >= count
    }

    /// Keeps users at the end of the line while their last turn has not reached a slot. So a newcomer passes them, and
    /// a turn counts whichever replica has given it.
    pub fn hold_back(&mut self, admission: &Admission) {
        let places = admission.held_users().filter_map(|user| Some((self.queues.get(&user)?.0, user)));
        for user in places.collect::<BTreeMap<_, _>>().into_values() {
            self.move_to_end(user);
        }
    }

    /// Gives turns until it needs more rows, and returns the reads for those. No reads: the choice is complete.
    pub fn choose(&mut self, choice: &mut Choice) -> Vec<QueueRead> {
        while choice.admission.rows > 0
            && let Some((&place, &tag)) = self.order.range(choice.next..).next()
        {
            if self.needs_read(tag, choice) {
                return self.next_reads(choice);
            }
            choice.next = Place { ticket: place.ticket + 1, ..place };
            let queue = self.queue_mut(tag).filter(|_| choice.admission.allows(tag));
            if let Some(id) = queue.and_then(Queue::take_due) {
                choice.admission.admit(tag);
                choice.chosen.push(id);
                self.move_to_end(tag);
            }
        }
        Vec::new()
    }

    /// Takes the result of a read, in the order of the ids.
    pub fn record(&mut self, read: &QueueRead, rows: &[ReadRow]) {
        self.update(read.tag, |queue| queue.record(read, rows));
    }

    /// Notes that a chosen row no longer waits. Otherwise the next read of its queue finds that out.
    pub fn forget(&mut self, tag: FairTag, id: Uuid) {
        self.update(tag, |queue| queue.forget(id));
    }

    fn needs_read(&self, tag: FairTag, choice: &Choice) -> bool {
        let has_run_out = self.queues.get(&tag).is_some_and(|(_, queue)| !queue.has_due() && queue.has_unread());
        choice.admission.allows(tag) && (has_run_out || !choice.read.contains(&tag))
    }

    fn next_reads(&mut self, choice: &mut Choice) -> Vec<QueueRead> {
        let following = self.order.range(choice.next..).map(|(_, tag)| *tag);
        let tags: Vec<FairTag> = following.filter(|tag| self.needs_read(*tag, choice)).take(choice.reach).collect();
        // One more row shows whether the queue ends here.
        let limit = choice.reach.div_ceil(tags.len().max(1)) + 1;
        choice.reach = (2 * choice.reach).min(REACH_MAX);
        let read_of = |tag| {
            let queue = self.queue_mut(tag)?;
            let is_first = choice.read.insert(tag);
            Some(if is_first { queue.first_read(tag, limit) } else { queue.further_read(tag, limit) })
        };
        tags.into_iter().filter_map(read_of).collect()
    }

    fn queue_mut(&mut self, tag: FairTag) -> Option<&mut Queue> {
        self.queues.get_mut(&tag).map(|(_, queue)| queue)
    }

    /// Changes a queue, and removes it if that leaves it empty.
    fn update(&mut self, tag: FairTag, change: impl FnOnce(&mut Queue)) {
        let Some((place, queue)) = self.queues.get_mut(&tag) else { return };
        change(queue);
        if queue.is_empty() {
            self.order.remove(place);
            self.queues.remove(&tag);
        }
    }

    fn move_to_end(&mut self, tag: FairTag) {
        let Some((place, _)) = self.queues.get_mut(&tag) else { return };
        self.order.remove(place);
        self.last_ticket += 1;
        *place = Place { rank: place.rank.max(Rank::Ordinary), ticket: self.last_ticket };
        self.order.insert(*place, tag);
    }
}
