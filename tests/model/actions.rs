//! The possible actions and their effects. The transition function changes the rows; this file models the processes
//! between transactions, Redis, the controller and all faults.

use judge_relay_lab::model::{Answer, Callback, DeadLetter, Entry, Fate, Says};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::{AttemptState, State};

use super::protocol::{Care, Protocol};
use super::steps::broken_step;
use super::world::{Phase, Process, Redis, Waiting, World};

/// Processes, rows and attempts are named by their place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// OutboxPoller leases a row.
    Claim(usize, usize),
    /// StreamPublisher appends it; with `false` the deduplication key has been forgotten.
    Append(usize, bool),
    /// StreamPublisher marks it.
    Mark(usize),
    /// JudgeDispatcher reads an entry.
    Read(usize, Entry),
    /// PelReaper takes over the entry of a dead process, and gives it to the JudgeDispatcher.
    TakeOver(usize, Entry),
    /// The transaction before the POST.
    Begin(usize),
    /// The POST: did it arrive, and what came back?
    Post(usize, bool, Answer),
    /// The transaction after the POST.
    Record(usize),
    Ack(usize),
    /// The controller delivers a finish: the first time, again, or long after.
    Deliver(usize, Says),
    /// The same while PostgreSQL is silent.
    Buffer(usize, Says),
    /// The attempt fails while the judgers are unhealthy.
    FailUncounted(usize),
    /// A finish of the current generation comes for an attempt whose row was lost.
    DeliverUnknown(Says),
    /// A finish comes for a generation that PostgreSQL does not know.
    DeliverFuture(Says),
    /// ResultApplier applies what waited in Redis; with `false` its ack is lost.
    ApplyBuffered(usize, bool),
    /// Whoever handles a finish dies in the middle of it; only when something of it is not in the one transaction.
    DieOver(usize, Says),
    /// The second half of a submit; only when it has two.
    TellOfSubmit(usize),
    /// Reconciler creates the streams again.
    Restore,
    /// Reconciler compares the events with their stream.
    CompareEvents,
    /// Reconciler finds that the entry of a row is gone.
    FindLost(usize),
    /// Reconciler finds that the sender of an attempt died and its entry is gone.
    FindOrphaned(usize),
    /// Nothing came of an attempt by its deadline.
    Overdue(usize),
    Rejudge,
    Redrive,
    Cancel,
    Park,
    Die(usize),
    /// A process has an entry in flight and is taken for dead.
    SeemDead(usize, Entry),
    /// A process is publishing, and its lease runs out.
    ClaimAgain(usize, usize),
    ForgetAll,
}

/// What the controller says of an attempt: different ones of two, so that it matters which counts.
pub fn verdict_of(attempt: usize) -> Says {
    Says::Verdict(if attempt.is_multiple_of(2) { Verdict::Accepted } else { Verdict::WrongAnswer })
}

impl World {
    pub fn actions(&self, protocol: &Protocol, actions: &mut Vec<Action>) {
        // Both processes may do the same: what differs is only which one does.
        let free = self.processes.iter().position(|process| *process == Process::Free);
        for (at, process) in self.processes.iter().enumerate() {
            self.actions_of(at, process, protocol, actions);
        }
        if let Some(free) = free {
            self.actions_of_the_free(free, protocol, actions);
        }
        for (attempt, _) in self.jobs.iter().enumerate().filter(|(_, job)| job.is_there) {
            for says in [verdict_of(attempt), Says::Failed] {
                actions.push(Action::Deliver(attempt, says));
                if self.left.buffered_finishes > 0 && self.redis.is_restored {
                    actions.push(Action::Buffer(attempt, says));
                }
                let is_whole = !protocol.lacks(Care::AnswerAfterCommit) && !protocol.lacks(Care::EventWithVerdict);
                if !is_whole && self.left.deaths > 0 {
                    actions.push(Action::DieOver(attempt, says));
                }
            }
            if self.left.uncounted_errors > 0 {
                actions.push(Action::FailUncounted(attempt));
            }
        }
        if self.left.unknown_attempts > 0 {
            for says in [verdict_of(self.jobs.len()), Says::Failed] {
                actions.extend([Action::DeliverUnknown(says), Action::DeliverFuture(says)]);
            }
        }
        for at in 0..self.redis.results.len() {
            actions.extend([Action::ApplyBuffered(at, true), Action::ApplyBuffered(at, false)]);
        }
        if !protocol.lacks(Care::Reconciler) {
            self.actions_of_the_reconciler(actions);
        }
        let allowed = [
            (Action::Rejudge, self.left.rejudges > 0),
            (Action::Redrive, self.left.redrives > 0 && self.rows.state == State::Parked),
            (Action::Cancel, self.left.cancels > 0),
            (Action::Park, self.left.parks > 0 && self.rows.state.is_open()),
            (Action::ForgetAll, self.left.losses > 0),
        ];
        actions.extend(allowed.into_iter().filter(|(_, is_allowed)| *is_allowed).map(|(action, _)| action));
    }

    fn actions_of(&self, at: usize, process: &Process, protocol: &Protocol, actions: &mut Vec<Action>) {
        match process {
            Process::Free => return,
            Process::Publishing { appended: None, .. } if protocol.lacks(Care::MarkAfterAppend) => {
                actions.push(Action::Mark(at));
            }
            Process::Publishing { appended: None, .. } => {
                actions.extend([Action::Append(at, true), Action::Append(at, false)]);
            }
            Process::Publishing { appended: Some(_), .. } => actions.push(Action::Mark(at)),
            Process::Marked { .. } => actions.push(Action::Append(at, true)),
            Process::Submitting => actions.push(Action::TellOfSubmit(at)),
            Process::Sending { phase: Phase::Read | Phase::Decided(_), .. } => actions.push(Action::Begin(at)),
            Process::Sending { phase: Phase::Begun(_), .. } => {
                let posts = [(true, Answer::Accepted), (true, Answer::Ambiguous), (false, Answer::Ambiguous)];
                actions.extend(posts.map(|(has_arrived, answer)| Action::Post(at, has_arrived, answer)));
                if self.left.rejections > 0 {
                    actions.extend([Answer::NotSent, Answer::Refused].map(|answer| Action::Post(at, false, answer)));
                }
            }
            Process::Sending { phase: Phase::Answered(..), .. } if protocol.lacks(Care::AckAfterRecord) => {
                actions.push(Action::Ack(at));
            }
            Process::Sending { phase: Phase::Answered(..) | Phase::Acked(..), .. } => actions.push(Action::Record(at)),
            Process::Sending { phase: Phase::Done, .. } => actions.push(Action::Ack(at)),
        }
        if self.left.deaths > 0 {
            actions.push(Action::Die(at));
        }
    }

    fn actions_of_the_free(&self, free: usize, protocol: &Protocol, actions: &mut Vec<Action>) {
        for row in (0..self.rows.outbox.len()).filter(|row| self.rows.is_due(*row, &protocol.rules)) {
            if !self.redis.is_restored {
                // Nothing can be appended, so the lease is given back at once.
            } else if !self.is_leased(row) {
                actions.push(Action::Claim(free, row));
            } else if self.left.stalls > 0 {
                actions.push(Action::ClaimAgain(free, row));
            }
        }
        for Waiting { entry, is_read } in &self.redis.lane {
            let is_in_flight = self.is_in_flight(*entry);
            if !is_read {
                actions.push(Action::Read(free, *entry));
            } else if !is_in_flight && !protocol.lacks(Care::Reaper) {
                actions.push(Action::TakeOver(free, *entry));
            } else if is_in_flight && (self.left.stalls > 0 || protocol.lacks(Care::DeadCheck)) {
                actions.push(Action::SeemDead(free, *entry));
            }
        }
    }

    fn actions_of_the_reconciler(&self, actions: &mut Vec<Action>) {
        if !self.redis.is_restored {
            actions.push(Action::Restore);
            return;
        }
        if self.lost_event().is_some() && self.is_loss_known {
            actions.push(Action::CompareEvents);
        }
        for (at, row) in self.rows.outbox.iter().enumerate() {
            if matches!(row.fate, Fate::Published(entry) if !row.cause.is_event() && !self.is_in_lane(entry)) {
                actions.push(Action::FindLost(at));
            }
        }
        for attempt in self.rows.live() {
            let Some(row) = self.rows.attempts.get(attempt) else { continue };
            let is_being_sent = row.state == AttemptState::Sending && self.is_being_sent(attempt);
            if !is_being_sent && row.entry.is_some_and(|entry| !self.is_in_lane(entry)) {
                actions.push(Action::FindOrphaned(attempt));
            }
            // One that is being sent has a minute more, and its sender no longer than that.
            if !is_being_sent {
                actions.push(Action::Overdue(attempt));
            }
        }
    }

    /// The first published event that is not in its stream.
    fn lost_event(&self) -> Option<usize> {
        self.rows.outbox.iter().position(|row| match row.fate {
            Fate::Published(entry) => row.cause.is_event() && !self.redis.events.contains(&entry),
            _ => false,
        })
    }

    /// The world after an action; it is one that `actions` has named.
    pub fn after(&self, action: Action, protocol: &Protocol) -> World {
        let mut world = self.clone();
        match action {
            Action::Claim(process, row) => world.claim(process, row),
            Action::ClaimAgain(process, row) => {
                world.left.stalls -= 1;
                world.claim(process, row);
            }
            Action::Append(process, is_remembered) => world.append(process, is_remembered, protocol),
            Action::Mark(process) => world.mark(process, protocol),
            Action::Read(process, entry) | Action::TakeOver(process, entry) => world.take(process, entry),
            Action::SeemDead(process, entry) => {
                if !protocol.lacks(Care::DeadCheck) {
                    world.left.stalls -= 1;
                    world.lost_senders += 1;
                }
                world.take(process, entry);
            }
            Action::Begin(process) => world.begin(process, protocol),
            Action::Post(process, has_arrived, answer) => world.post(process, has_arrived, answer),
            Action::Record(process) => world.record(process, protocol),
            Action::Ack(process) => world.ack(process),
            Action::TellOfSubmit(process) => world.tell_of_submit(process),
            Action::Deliver(attempt, says) => world.deliver(attempt, says, protocol),
            Action::FailUncounted(attempt) => {
                let callback = Callback { is_uncounted: true, ..world.callback(attempt, Says::Failed) };
                world.left.uncounted_errors -= u8::from(world.finish(callback, protocol));
            }
            Action::DeliverUnknown(says) => {
                let callback = Callback { attempt: None, generation: self.rows.generation, says, is_uncounted: false };
                world.left.unknown_attempts -= u8::from(world.finish(callback, protocol));
            }
            Action::DeliverFuture(says) => {
                let generation = self.rows.last_generation + 1;
                world.finish(Callback { attempt: None, generation, says, is_uncounted: false }, protocol);
            }
            Action::Buffer(attempt, says) => {
                world.left.buffered_finishes -= 1;
                world.jobs[attempt].is_answered = true;
                world.redis.results.push((attempt, says));
            }
            Action::ApplyBuffered(at, is_acked) => {
                let (attempt, says) = world.redis.results[at];
                world.deliver(attempt, says, protocol);
                if is_acked {
                    world.redis.results.remove(at);
                }
            }
            Action::Die(process) => {
                world.left.deaths -= 1;
                world.lost_senders += u8::from(matches!(world.processes[process], Process::Sending { .. }));
                world.processes[process] = Process::Free;
            }
            Action::DieOver(attempt, says) => {
                world.left.deaths -= 1;
                world.die_over(attempt, says, protocol);
            }
            Action::ForgetAll => {
                world.left.losses -= 1;
                world.redis = Redis::default();
            }
            action => world.repair_or_command(action, protocol),
        }
        world.broken_step = broken_step(self, action, &world);
        world.canonical(protocol)
    }

    fn repair_or_command(&mut self, action: Action, protocol: &Protocol) {
        match action {
            Action::Restore => {
                // Before the stream is there: no later event gets in before them.
                self.rows.end_leases_of_events();
                self.rows.send_again(0);
                (self.redis.is_restored, self.is_loss_known) = (true, true);
            }
            Action::CompareEvents => {
                if let Some(lost) = self.lost_event() {
                    self.rows.send_again(lost);
                }
            }
            Action::FindLost(row) => drop(self.rows.lost(row)),
            Action::FindOrphaned(attempt) => {
                self.jobs[attempt].is_counted &= !self.rows.sender_died(attempt, &protocol.rules);
            }
            Action::Overdue(attempt) => drop(self.rows.overdue(attempt, false, &protocol.rules)),
            Action::Rejudge => {
                self.left.rejudges -= 1;
                self.rows.rejudge(None);
            }
            Action::Redrive => {
                self.left.redrives -= 1;
                self.jobs.iter_mut().for_each(|job| job.is_counted = false);
                if protocol.lacks(Care::GenerationByRejudgeOnly) {
                    self.rows.rejudge(None);
                } else {
                    self.rows.redrive();
                }
            }
            Action::Cancel => {
                self.left.cancels -= 1;
                let generation = self.rows.generation;
                self.rows.cancel();
                if protocol.lacks(Care::CancelRestoresGeneration) {
                    self.rows.generation = generation;
                }
            }
            Action::Park => {
                self.left.parks -= 1;
                self.rows.park(self.rows.generation, DeadLetter::Other);
            }
            _ => {}
        }
    }
}
