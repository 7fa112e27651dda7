//! The steps in which processes handle their work. Any other action can happen between two steps.

use judge_relay_lab::model::{Answer, Callback, Entry, Refused, Rows, Says};
use judge_relay_protocol::OutboxCause;
use judge_relay_protocol::submission::{Applied, AttemptState, Begin, State, deltas};

use super::protocol::{Care, Protocol};
use super::world::{Job, Phase, Process, Waiting, World};

impl World {
    pub(super) fn claim(&mut self, process: usize, row: usize) {
        let replay = self.rows.outbox[row].replay;
        let fence = self.rows.claim(row);
        self.processes[process] = Process::Publishing { row, fence, replay, appended: None };
    }

    /// One script call: the deduplication key, or a new entry and its key. Without a stream there is no entry, and the lease is given up.
    pub(super) fn append(&mut self, process: usize, is_remembered: bool, protocol: &Protocol) {
        let (row, replay) = match self.processes[process] {
            Process::Publishing { row, replay, .. } | Process::Marked { row, replay } => (row, replay),
            _ => return,
        };
        let is_event = self.rows.outbox[row].cause.is_event();
        let known = self.redis.keys.iter().find(|(of, which, _)| (*of, *which) == (row, replay)).map(|key| key.2);
        self.redis.is_restored |= protocol.lacks(Care::StreamsByReconcilerOnly);
        let entry = match known {
            _ if !self.redis.is_restored => None,
            Some(known) if is_remembered => Some(known),
            _ => {
                let entry = Entry { row, copy: self.copies[row] };
                self.copies[row] += 1;
                self.redis.keys.retain(|(of, which, _)| (*of, *which) != (row, replay));
                self.redis.keys.push((row, replay, entry));
                if is_event {
                    self.redis.events.push(entry);
                } else {
                    self.redis.lane.push(Waiting { entry, is_read: false });
                }
                Some(entry)
            }
        };
        self.processes[process] = match (self.processes[process], entry) {
            (Process::Publishing { row, fence, replay, .. }, Some(entry)) => {
                Process::Publishing { row, fence, replay, appended: Some(entry) }
            }
            _ => Process::Free,
        };
    }

    pub(super) fn mark(&mut self, process: usize, protocol: &Protocol) {
        let Process::Publishing { row, fence, replay, appended } = self.processes[process] else { return };
        let entry = appended.unwrap_or(Entry { row, copy: self.copies[row] });
        let is_marked = self.rows.mark(fence, entry, &protocol.rules);
        let is_first = appended.is_none() && is_marked;
        self.processes[process] = if is_first { Process::Marked { row, replay } } else { Process::Free };
    }

    pub(super) fn take(&mut self, process: usize, entry: Entry) {
        let taken = self.redis.lane.iter_mut().filter(|waiting| waiting.entry == entry);
        taken.for_each(|waiting| waiting.is_read = true);
        self.processes[process] = Process::Sending { entry, phase: Phase::Read };
    }

    fn go_on(&mut self, process: usize, next: Phase) {
        if let Process::Sending { phase, .. } = &mut self.processes[process] {
            *phase = next;
        }
    }

    pub(super) fn begin(&mut self, process: usize, protocol: &Protocol) {
        let Process::Sending { entry, phase } = self.processes[process] else { return };
        let decided = match phase {
            Phase::Decided(before) => before,
            _ => self.rows.decide(entry, &protocol.rules),
        };
        if phase == Phase::Read && protocol.lacks(Care::DecideUnderLock) {
            return self.go_on(process, Phase::Decided(decided));
        }
        let next = match self.rows.write(entry, decided, &protocol.rules) {
            Ok(Some(attempt)) => {
                if let Begin::Rescue(rescued) = decided {
                    self.jobs[rescued.0.as_u128() as usize].is_counted = false;
                }
                self.jobs.push(Job { is_counted: true, ..Job::default() });
                Phase::Begun(attempt)
            }
            Ok(None) => Phase::Done,
            // Rolled back: the entry is still in flight.
            Err(Refused) => Phase::Read,
        };
        self.go_on(process, next);
    }

    pub(super) fn post(&mut self, process: usize, has_arrived: bool, answer: Answer) {
        let Process::Sending { phase: Phase::Begun(attempt), .. } = self.processes[process] else { return };
        self.jobs[attempt].is_there |= has_arrived;
        self.left.rejections -= u8::from(matches!(answer, Answer::NotSent | Answer::Refused));
        self.go_on(process, Phase::Answered(attempt, answer));
    }

    pub(super) fn record(&mut self, process: usize, protocol: &Protocol) {
        let Process::Sending { phase, .. } = self.processes[process] else { return };
        if let Phase::Answered(attempt, answer) | Phase::Acked(attempt, answer) = phase {
            let is_unsent = answer == Answer::NotSent && self.rows.attempts[attempt].state == AttemptState::Sending;
            let was_pending = self.rows.state == State::Pending;
            self.rows.answered(attempt, answer);
            self.jobs[attempt].is_counted &= !is_unsent;
            if is_unsent && was_pending && protocol.lacks(Care::RequeueWhilePending) {
                self.rows.outbox.pop();
            }
        }
        match phase {
            Phase::Acked(..) => self.processes[process] = Process::Free,
            _ => self.go_on(process, Phase::Done),
        }
    }

    pub(super) fn ack(&mut self, process: usize) {
        let Process::Sending { entry, phase } = self.processes[process] else { return };
        self.redis.lane.retain(|waiting| waiting.entry != entry);
        match phase {
            Phase::Answered(attempt, answer) => self.go_on(process, Phase::Acked(attempt, answer)),
            _ => self.processes[process] = Process::Free,
        }
    }

    pub(super) fn callback(&self, attempt: usize, says: Says) -> Callback {
        let generation = self.rows.attempts[attempt].generation;
        Callback { attempt: Some(attempt), generation, says, is_uncounted: false }
    }

    pub(super) fn deliver(&mut self, attempt: usize, says: Says, protocol: &Protocol) {
        self.finish(self.callback(attempt, says), protocol);
    }

    /// Applies a finish with its deltas, and returns whether it had an effect.
    pub(super) fn finish(&mut self, callback: Callback, protocol: &Protocol) -> bool {
        let counted = self.rows.verdict.map(|(_, verdict)| verdict).filter(|_| !protocol.lacks(Care::CountedVerdict));
        let applied = self.rows.finish(callback, &protocol.rules);
        match (&applied, callback.attempt) {
            (Applied::Verdict(verdict), _) => {
                let deltas = deltas(counted, *verdict);
                let changes = [deltas.submits, deltas.accepts, deltas.eligible];
                self.counters.iter_mut().zip(changes).for_each(|(counter, change)| *counter += change);
            }
            (Applied::Held(_), Some(attempt)) => self.jobs[attempt].is_counted = false,
            _ => {}
        }
        applied.has_effect()
    }

    /// What is left when the one transaction is none: a 2xx without a verdict, or a verdict without its event.
    pub(super) fn die_over(&mut self, attempt: usize, says: Says, protocol: &Protocol) {
        if protocol.lacks(Care::AnswerAfterCommit) {
            self.jobs[attempt].is_answered = true;
            return;
        }
        let before = self.rows.outbox.len();
        self.deliver(attempt, says, protocol);
        if self.rows.outbox.get(before).is_some_and(|row| row.cause == OutboxCause::Verdict) {
            self.rows.outbox.truncate(before);
        }
    }

    pub(super) fn tell_of_submit(&mut self, process: usize) {
        self.rows = Rows::submitted();
        self.processes[process] = Process::Free;
    }
}
