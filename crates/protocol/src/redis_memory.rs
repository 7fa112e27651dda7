//! Decides when Redis is short of memory, when events are held back, and which events were trimmed early.
//!
//! Trimming can start late in these situations:
//!
//! * If the two streams together take up less than a quarter of the reserve, trimming wouldn't help much, so it waits
//!   until half of the reserve has been used.
//! * If a server hides `maxmemory`, trimming waits until Redis rejects a write. It then removes about a quarter of the
//!   events. Events can't be held back in time either.
//! * After Redis restarts or fails over, the last ten minutes of events stay until the service has checked whether any
//!   were lost, so new events may be held back for about 25 seconds.
//! * Recent events also stay during a PostgreSQL outage, which leaves less room for results.
//!
//! The `events_trimmed` notice clears when `maxmemory` is raised, when half of the memory is free, or when the trimmed
//! events would have expired anyway.

/// Jobs and results get a quarter of the limit, but no more than this.
const RESERVE_MAX: u64 = 256 << 20;
/// The reserve that is assumed for a Redis that hides its limit.
const HIDDEN_RESERVE: u64 = 4 << 20;
/// A smaller stream is never the reason why Redis is full.
const STREAM_BYTES_MIN: u64 = 64 << 10;
/// A batch may take this part of the free memory. Redis holds several copies of it while it appends, and other replicas
/// may be appending too.
const BATCHES_IN_FREE_MEMORY: u64 = 8;

/// What Redis says about its memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Memory {
    /// `maxmemory` is 0.
    Unlimited,
    /// Both numbers are bytes.
    Limited { used: u64, limit: u64 },
    /// `INFO` is forbidden or leaves out `maxmemory`, so only a rejected write shows the limit.
    Hidden { is_full: bool },
}

/// How much may be appended to a stream of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventRoom {
    /// No limit is known.
    Unlimited,
    /// One batch of this many bytes, but at least one event.
    Batch(u64),
    /// Nothing. The events wait in PostgreSQL.
    HeldBack,
}

impl Memory {
    /// The limit in bytes, or 0 if it isn't known.
    pub const fn limit(self) -> u64 {
        match self {
            Memory::Limited { limit, .. } => limit,
            Memory::Unlimited | Memory::Hidden { .. } => 0,
        }
    }

    fn reserve(self) -> u64 {
        match self {
            Memory::Limited { limit, .. } => RESERVE_MAX.min(limit / 4),
            Memory::Unlimited | Memory::Hidden { .. } => HIDDEN_RESERVE,
        }
    }

    fn free(self) -> Option<u64> {
        match self {
            Memory::Limited { used, limit } => Some(limit.saturating_sub(used)),
            Memory::Unlimited | Memory::Hidden { .. } => None,
        }
    }

    fn has_half_of_reserve(self) -> bool {
        self.free().is_some_and(|free| free >= self.reserve().div_ceil(2))
    }

    /// Whether events have to make room for jobs and results.
    pub fn is_short(self) -> bool {
        match self {
            Memory::Unlimited => false,
            Memory::Limited { used, limit } => used > limit - self.reserve(),
            Memory::Hidden { is_full } => is_full,
        }
    }

    /// How many of these entries must go even if Redis takes writes sooner. That is the only way to get a reserve under
    /// a hidden limit.
    pub const fn entries_to_trim_min(self, entries: usize) -> usize {
        if matches!(self, Memory::Hidden { is_full: true }) { entries / 4 } else { 0 }
    }

    /// Whether a stream of this size is a cause of the shortage: it takes a quarter of the reserve, or more than is left
    /// for jobs. A healthy group also holds the first entry while something else fills Redis, but its stream is then
    /// nearly empty.
    pub fn is_filled_by(self, stream_bytes: u64) -> bool {
        let left_for_jobs = self.free().unwrap_or(u64::MAX).max(STREAM_BYTES_MIN);
        self.is_short() && stream_bytes >= left_for_jobs.min(self.reserve() / 4)
    }

    /// Whether to trim streams of this total size. Small ones free little memory, so they're kept until half of the
    /// reserve is gone.
    pub fn needs_trimming(self, stream_bytes: u64) -> bool {
        if self.has_half_of_reserve() { self.is_filled_by(stream_bytes) } else { self.is_short() }
    }

    /// The room for a stream of this size. One that can be trimmed may borrow half of the reserve, so that events don't
    /// wait for each trim.
    pub fn room_for(self, stream_bytes: u64, can_be_trimmed: bool) -> EventRoom {
        let Some(free) = self.free() else { return EventRoom::Unlimited };
        let may_borrow = can_be_trimmed && self.has_half_of_reserve();
        if self.is_filled_by(stream_bytes) && !may_borrow {
            EventRoom::HeldBack
        } else {
            EventRoom::Batch(free / BATCHES_IN_FREE_MEMORY)
        }
    }

    /// The bytes that old events may take now, given the size of the events that a group still needs and of those that
    /// could be trimmed. Besides the reserve, live events keep half of the events' space, or half as much as the reserve
    /// if that's less.
    pub fn room_to_resend(self, needed_bytes: u64, acknowledged_bytes: u64) -> u64 {
        match (self, self.free()) {
            (_, Some(free)) => {
                let usable = (free + acknowledged_bytes).saturating_sub(self.reserve());
                let for_live_events = self.reserve().min(usable + needed_bytes) / 2;
                usable.saturating_sub(for_live_events).min(free / BATCHES_IN_FREE_MEMORY)
            }
            (Memory::Hidden { is_full: true }, None) => 0,
            // Only what the groups have acknowledged is sure to give way when the limit is reached.
            (Memory::Hidden { is_full: false }, None) => HIDDEN_RESERVE.saturating_sub(needed_bytes),
            (_, None) => u64::MAX,
        }
    }
}

/// The ID of a stream entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryId {
    /// When it was appended, in milliseconds since 1970 on Redis's clock.
    pub ms: u64,
    sequence: u64,
}

impl EntryId {
    /// Reads an ID such as `1700000000000-0`.
    pub fn parse(text: &str) -> Option<EntryId> {
        let (ms, sequence) = text.split_once('-')?;
        Some(EntryId { ms: ms.parse().ok()?, sequence: sequence.parse().ok()? })
    }
}

/// How far a stream was trimmed early. Redis keeps this until the entries would have expired anyway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trimmed {
    /// The newest entry that was deleted.
    pub until: EntryId,
    /// [`Memory::limit`] at that time.
    limit: u64,
}

impl Trimmed {
    /// Reads the ID and the limit, which are separated by a space.
    pub fn parse(text: &str) -> Option<Trimmed> {
        let (until, limit) = text.split_once(' ')?;
        Some(Trimmed { until: EntryId::parse(until)?, limit: limit.parse().ok()? })
    }

    /// Whether an entry with this ID is missing on purpose.
    pub fn covers(self, id: &str) -> bool {
        EntryId::parse(id).is_some_and(|id| id <= self.until)
    }

    /// Whether the shortage continues. It ends when the limit is raised or half of the memory is free.
    pub fn still_applies(self, memory: Memory) -> bool {
        match memory {
            Memory::Unlimited => false,
            Memory::Limited { used, limit } => limit <= self.limit && used > limit / 2,
            Memory::Hidden { .. } => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn mib(used: u64, limit: u64) -> Memory {
        Memory::Limited { used: used << 20, limit: limit << 20 }
    }

    #[test]
    fn memory_is_short_when_the_reserve_is_touched() {
        for short in [
            Memory::Limited { used: 2, limit: 1 },
            mib(76, 100),
            mib(101, 100),
            mib(9_745, 10_000),
            Memory::Hidden { is_full: true },
        ] {
            assert!(short.is_short(), "{short:?}");
        }
        for enough in [mib(75, 100), mib(9_744, 10_000), Memory::Unlimited, Memory::Hidden { is_full: false }] {
            assert!(!enough.is_short(), "{enough:?}");
        }
    }

    #[test]
    fn only_a_large_stream_in_a_nearly_full_redis_is_blamed() {
        assert!(mib(140, 160).is_filled_by(10 << 20));
        assert!(!mib(140, 160).is_filled_by(9 << 20));
        assert!(mib(158, 160).is_filled_by(2 << 20));
        assert!(!mib(158, 160).is_filled_by(1 << 20));
        assert!(!mib(160, 160).is_filled_by(60_000));
        assert!(!mib(120, 160).is_filled_by(100 << 20));
    }

    #[test]
    fn small_streams_are_kept_until_half_of_the_reserve_is_gone() {
        assert!(!mib(120, 160).needs_trimming(100 << 20));
        assert!(mib(121, 160).needs_trimming(10 << 20));
        assert!(!mib(140, 160).needs_trimming(9 << 20));
        assert!(mib(141, 160).needs_trimming(1));
        assert!(Memory::Hidden { is_full: true }.needs_trimming(1));
    }

    #[test]
    fn events_are_held_back_before_they_take_the_reserve() {
        use EventRoom::*;
        for (memory, stream_mib, can_be_trimmed, expected) in [
            (mib(120, 160), 100, false, Batch(5 << 20)),
            (mib(121, 160), 100, false, HeldBack),
            (mib(136, 160), 100, true, Batch(3 << 20)),
            (mib(141, 160), 100, true, HeldBack),
            (mib(152, 160), 1, false, Batch(1 << 20)),
            (Memory::Unlimited, 100, false, Unlimited),
            (Memory::Hidden { is_full: true }, 100, false, Unlimited),
        ] {
            assert_eq!(memory.room_for(stream_mib << 20, can_be_trimmed), expected, "{memory:?}");
        }
    }

    #[test]
    fn old_events_leave_room_for_jobs_and_live_events() {
        for (memory, needed_mib, acknowledged_mib, expected_mib) in [
            (mib(80, 160), 50, 0, 10),
            (mib(96, 160), 50, 0, 4),
            (mib(100, 160), 50, 0, 0),
            (mib(120, 160), 1, 50, 5),
            (mib(116, 160), 0, 0, 2),
            (mib(118, 160), 2, 0, 0),
            (Memory::Hidden { is_full: false }, 1, 50, 3),
            (Memory::Hidden { is_full: false }, 4, 50, 0),
            (Memory::Hidden { is_full: true }, 0, 50, 0),
        ] {
            assert_eq!(
                memory.room_to_resend(needed_mib << 20, acknowledged_mib << 20),
                expected_mib << 20,
                "{memory:?}"
            );
        }
        assert_eq!(Memory::Unlimited.room_to_resend(1 << 40, 0), u64::MAX);
    }

    #[test]
    fn trimming_covers_ids_by_their_numbers_and_applies_until_the_shortage_ends() {
        let trimmed = Trimmed::parse("100-9 104857600").unwrap();
        assert_eq!(
            ["99-10", "100-9", "100-10", "1000-0", ""].map(|id| trimmed.covers(id)),
            [true, true, false, false, false]
        );
        assert_eq!(
            [mib(51, 100), mib(50, 100), mib(75, 101), Memory::Unlimited].map(|now| trimmed.still_applies(now)),
            [true, false, false, false]
        );
    }
}
