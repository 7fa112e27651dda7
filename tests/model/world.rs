//! Everything that there is at one moment: the rows of one submission, Redis, two processes, the controller, and what may still go wrong.
//! Not what happens next: see `actions`.

use std::hash::{DefaultHasher, Hash, Hasher};

use judge_relay_lab::model::{Answer, Entry, Fate, OutboxRow, Rows, Says};
use judge_relay_protocol::OutboxCause;
use judge_relay_protocol::submission::{AttemptState, Begin, State};

use super::protocol::Protocol;

/// A process as far as it concerns this submission. One thing at a time: what one process does concurrently is as good as done by two,
/// and its death as two deaths in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Process {
    Free,
    /// It holds the lease of a row, and has appended it or not.
    Publishing {
        row: usize,
        fence: u8,
        replay: u8,
        appended: Option<Entry>,
    },
    /// Only when the mark comes first: to be appended.
    Marked {
        row: usize,
        replay: u8,
    },
    /// Only when a submit has two halves: the second one is to come.
    Submitting,
    /// It has an entry in flight.
    Sending {
        entry: Entry,
        phase: Phase,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    Read,
    /// Only without the lock: decided, and not yet written.
    Decided(Begin),
    /// The attempt's row is committed.
    Begun(usize),
    /// The POST has ended.
    Answered(usize, Answer),
    /// Recorded, or nothing to do: to be acked.
    Done,
    /// Only when the ack comes first: to be recorded.
    Acked(usize, Answer),
}

/// An entry of the lane's stream. If it was read and no process holds it, its reader is dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Waiting {
    pub entry: Entry,
    pub is_read: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Redis {
    /// Are its streams there? Only the Reconciler creates them.
    pub is_restored: bool,
    pub lane: Vec<Waiting>,
    pub events: Vec<Entry>,
    /// Finishes that were answered 2xx while PostgreSQL was silent.
    pub results: Vec<(usize, Says)>,
    /// Deduplication keys: row and replay, and the entry that they remember.
    pub keys: Vec<(usize, u8, Entry)>,
}

/// What the controller has of an attempt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Job {
    pub is_there: bool,
    /// Its finish was answered 2xx: it need not come again, but may.
    pub is_answered: bool,
    /// The attempt must count against the budget.
    pub is_counted: bool,
}

/// How often each of these may still happen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Left {
    /// A process dies, whatever it is at.
    pub deaths: u8,
    /// A process is so slow that it is taken for dead, or loses its lease, and continues.
    pub stalls: u8,
    /// Redis forgets everything.
    pub losses: u8,
    /// The controller is unavailable.
    pub rejections: u8,
    /// PostgreSQL is silent when a finish comes.
    pub buffered_finishes: u8,
    /// A system error comes while the judgers are unhealthy, so it does not count.
    pub uncounted_errors: u8,
    /// A finish comes for an attempt whose row was lost. Until then, finishes of a future generation come too.
    pub unknown_attempts: u8,
    /// The submission is parked for a cause that the model omits, such as an unreadable request.
    pub parks: u8,
    pub rejudges: u8,
    pub redrives: u8,
    pub cancels: u8,
}

pub const NOTHING: Left = Left {
    deaths: 0,
    stalls: 0,
    losses: 0,
    rejections: 0,
    buffered_finishes: 0,
    uncounted_errors: 0,
    unknown_attempts: 0,
    parks: 0,
    rejudges: 0,
    redrives: 0,
    cancels: 0,
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    pub rows: Rows,
    pub redis: Redis,
    pub processes: [Process; 2],
    /// By attempt.
    pub jobs: Vec<Job>,
    /// How often each row was appended.
    pub copies: Vec<u8>,
    /// The Reconciler has found that Redis lost something: events are compared with their stream.
    pub is_loss_known: bool,
    /// Senders that died, or seemed to, while an attempt was theirs.
    pub lost_senders: u8,
    /// Submits, accepts and eligible submissions: the sums of all deltas.
    pub counters: [i32; 3],
    /// What the last step did wrong.
    pub broken_step: Option<&'static str>,
    pub left: Left,
}

impl World {
    pub fn submitted(left: Left) -> World {
        World {
            rows: Rows::submitted(),
            redis: Redis { is_restored: true, ..Redis::default() },
            processes: [Process::Free; 2],
            jobs: Vec::new(),
            copies: vec![0],
            is_loss_known: false,
            lost_senders: 0,
            counters: [0; 3],
            broken_step: None,
            left,
        }
    }

    /// Does a process hold this row's newest lease?
    pub fn is_leased(&self, at: usize) -> bool {
        let newest = self.rows.outbox[at].fence;
        self.processes
            .iter()
            .any(|process| matches!(process, Process::Publishing { row, fence, .. } if *row == at && *fence == newest))
    }

    pub fn is_in_flight(&self, wanted: Entry) -> bool {
        self.processes.iter().any(|process| matches!(process, Process::Sending { entry, .. } if *entry == wanted))
    }

    /// Is a process about to send this attempt, or to write down how that ended?
    pub fn is_being_sent(&self, attempt: usize) -> bool {
        self.processes.iter().any(|process| match process {
            Process::Sending { phase: Phase::Begun(at) | Phase::Answered(at, _) | Phase::Acked(at, _), .. } => {
                *at == attempt
            }
            _ => false,
        })
    }

    pub fn is_in_lane(&self, entry: Entry) -> bool {
        self.redis.lane.iter().any(|waiting| waiting.entry == entry)
    }

    /// Drops all details that no longer matter, so that equivalent states are visited only once.
    pub fn canonical(mut self, protocol: &Protocol) -> World {
        self.copies.resize(self.rows.outbox.len(), 0);
        self.jobs.resize(self.rows.attempts.len(), Job::default());
        self.forget_attempts(protocol);
        self.forget_fences();
        self.forget_rows();
        let outbox = &self.rows.outbox;
        self.redis.keys.retain(|(row, replay, _)| outbox[*row].fate == Fate::Waiting && outbox[*row].replay == *replay);
        self.redis.keys.sort_unstable();
        self.redis.lane.sort_unstable();
        self.redis.results.sort_unstable();
        self.lost_senders = self.lost_senders.min(2);
        let order = |process: &Process| {
            let mut hasher = DefaultHasher::new();
            process.hash(&mut hasher);
            hasher.finish()
        };
        self.processes.sort_by_key(order);
        self
    }

    fn forget_attempts(&mut self, protocol: &Protocol) {
        let (generation, state) = (self.rows.generation, self.rows.state);
        for (attempt, job) in self.rows.attempts.iter_mut().zip(&mut self.jobs) {
            // Only told apart in what is kept of a result.
            (attempt.is_rescue, attempt.said) = (false, None);
            // Who begins another one asks whose entry it was, while it is being sent.
            if attempt.state != AttemptState::Sending {
                attempt.entry = None;
            }
            // A finish of an older generation has no effect, nor has one of what is over.
            let is_over = attempt.generation != generation || matches!(state, State::Judged | State::Cancelled);
            job.is_counted &= !is_over;
            if is_over && protocol.heeds_state {
                (attempt.inbox, *job) = ([false; 2], Job::default());
            }
        }
    }

    /// An intent that has left matters only as long as the submission waits for it, or its entry is still somewhere.
    fn forget_rows(&mut self) {
        let rows = &mut self.rows;
        let last = rows.outbox.iter().rposition(|row| !row.cause.is_event() && row.fate != Fate::Superseded);
        let is_awaited = rows.state == State::Pending && rows.live().next().is_none();
        for (at, row) in rows.outbox.iter_mut().enumerate().filter(|(_, row)| !row.cause.is_event()) {
            row.cause = OutboxCause::Submit;
            if matches!(row.fate, Fate::Published(_)) && !(is_awaited && last == Some(at)) {
                row.fate = Fate::Superseded;
            }
        }
        let mut entries: Vec<usize> = self.redis.lane.iter().map(|waiting| waiting.entry.row).collect();
        entries.extend(rows.attempts.iter().filter_map(|attempt| Some(attempt.entry?.row)));
        entries.extend(self.processes.iter().filter_map(|process| match process {
            Process::Publishing { row, .. } | Process::Marked { row, .. } => Some(*row),
            Process::Sending { entry, .. } => Some(entry.row),
            Process::Free | Process::Submitting => None,
        }));
        let is_kept =
            |at: usize, row: &OutboxRow| row.cause.is_event() || row.fate != Fate::Superseded || entries.contains(&at);
        let kept: Vec<usize> =
            (0..).zip(&rows.outbox).filter(|(at, row)| is_kept(*at, row)).map(|(at, _)| at).collect();
        if kept.len() < rows.outbox.len() {
            self.renumber(&kept);
        }
    }

    fn renumber(&mut self, kept: &[usize]) {
        let place = |row: usize| kept.iter().position(|at| *at == row);
        let move_entry = |entry: &mut Entry| entry.row = place(entry.row).unwrap();
        self.rows.outbox = kept.iter().map(|at| self.rows.outbox[*at]).collect();
        self.copies = kept.iter().map(|at| self.copies[*at]).collect();
        for row in &mut self.rows.outbox {
            if let Fate::Published(entry) = &mut row.fate {
                move_entry(entry);
            }
        }
        self.rows.attempts.iter_mut().filter_map(|attempt| attempt.entry.as_mut()).for_each(move_entry);
        self.redis.lane.iter_mut().for_each(|waiting| move_entry(&mut waiting.entry));
        self.redis.events.iter_mut().for_each(move_entry);
        self.redis.keys.retain(|(row, ..)| place(*row).is_some());
        for (row, _, entry) in &mut self.redis.keys {
            *row = place(*row).unwrap();
            move_entry(entry);
        }
        for process in &mut self.processes {
            match process {
                Process::Publishing { row, appended, .. } => {
                    *row = place(*row).unwrap();
                    appended.iter_mut().for_each(move_entry);
                }
                Process::Marked { row, .. } => *row = place(*row).unwrap(),
                Process::Sending { entry, .. } => move_entry(entry),
                Process::Free | Process::Submitting => {}
            }
        }
    }

    /// A fence is only ever compared: with that of a lease which somebody still holds.
    fn forget_fences(&mut self) {
        for (at, row) in self.rows.outbox.iter_mut().enumerate() {
            for process in &mut self.processes {
                if let Process::Publishing { row: held, fence, .. } = process
                    && *held == at
                {
                    *fence = u8::from(*fence == row.fence);
                }
            }
            row.fence = 1;
        }
    }
}
