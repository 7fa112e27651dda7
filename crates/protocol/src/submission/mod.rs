//! The state machine of a submission: what a stream entry or a finish may change.
//!
//! These are only decisions; the store executes them under the submission's row lock. Decisions that change nothing
//! have names too, because they are counted for operators.

pub mod operator;

#[cfg(test)]
mod tests;

use super::heng::result::FinishOutcome;
use super::named::named_enum;
use super::{Generation, JudgeId, Verdict};

named_enum! {
    /// The state of a submission, as stored in the database.
    pub enum State {
        /// Its intent waits in the outbox or in a stream. In: submit, system error, a failed POST, redrive, rejudge. Out: an
        /// attempt begins, a late verdict, cancel, park. A crash here loses nothing: the row is the intent.
        Pending = "pending",
        /// An attempt is, or may be, at the judge. In: the attempt row. Out: a verdict, a system error, a refusal, cancel. A
        /// crash here is found through the stream entry (not yet acked) or the attempt's deadline.
        Judging = "judging",
        /// The current generation has its verdict. In: a usable finish, the cancel of a rejudge. Out: only a rejudge.
        Judged = "judged",
        /// The budget is spent or the row was refused; a dead letter says why. Out: a usable late verdict, redrive, rejudge, cancel.
        Parked = "parked",
        /// An operator or the judge cancelled it before it had any verdict. Out: only a rejudge.
        Cancelled = "cancelled",
    }
}

impl State {
    /// Whether the submission still awaits a verdict.
    pub const fn is_open(self) -> bool {
        matches!(self, State::Pending | State::Judging)
    }
}

named_enum! {
    /// The state of an attempt, as stored in the database.
    pub enum AttemptState {
        /// The row is written. After a crash it is unknown whether the POST was sent.
        Sending = "sending",
        /// The judge answered 201, or a callback came.
        Accepted = "accepted",
        /// The POST went out and its answer is unknown; the callback will tell.
        Ambiguous = "ambiguous",
        /// Its verdict was applied.
        Finished = "finished",
        /// Over without a verdict of its own: refused, system error, superseded, lost.
        Closed = "closed",
    }
}

impl AttemptState {
    /// Whether the attempt still awaits its result.
    pub const fn is_live(self) -> bool {
        matches!(self, AttemptState::Sending | AttemptState::Accepted | AttemptState::Ambiguous)
    }
}

/// A submission's state as read under its row lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Standing {
    pub state: State,
    /// The current generation.
    pub generation: Generation,
    /// The highest generation ever created.
    pub last_generation: Generation,
    /// Attempts of this generation that count against the budget.
    pub attempts_used: u32,
    /// Attempts of this generation repeated after a crash.
    pub rescues_used: u32,
}

/// A submission's live attempt, as seen when starting another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LiveAttempt {
    pub judge_id: JudgeId,
    pub state: AttemptState,
    /// Did this very stream entry begin it?
    pub begun_by_this_entry: bool,
}

/// The retry budget of a generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Attempts that ended in a system error or in silence.
    pub attempts_max: u32,
    /// Attempts repeated because the process that sent them died.
    pub rescues_max: u32,
}

/// What to do with a stream entry that asks for a judging.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Begin {
    /// Write an attempt row and POST.
    Attempt,
    /// The process that wrote this attempt row died before it recorded the POST: close it and POST a new attempt.
    Rescue(JudgeId),
    /// Like `Rescue`, but the rescue budget is used up. A submission that crashes its sender must not keep crashing replicas.
    Park(JudgeId),
    /// Nothing to do: ack the entry.
    Ack(NoNeed),
}

/// Why an entry needs no attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum NoNeed {
    /// No such submission: its row was rolled back by a failover.
    Unknown,
    /// The entry is of an older generation, or of a rejudge that was cancelled.
    Superseded,
    /// The submission is judged, parked or cancelled.
    Over,
    /// An attempt is live; this entry is its own, already recorded, or a second copy.
    LiveElsewhere,
    /// PostgreSQL does not know the entry's generation yet: it came back from a failover.
    Future,
}

impl NoNeed {
    /// The name in metrics and logs.
    pub const fn as_str(self) -> &'static str {
        match self {
            NoNeed::Unknown => "unknown",
            NoNeed::Superseded => "superseded",
            NoNeed::Over => "over",
            NoNeed::LiveElsewhere => "live_elsewhere",
            NoNeed::Future => "future",
        }
    }
}

/// Decides what an entry of `generation` may begin.
pub fn begin(standing: Option<&Standing>, live: Option<&LiveAttempt>, generation: Generation, budget: Budget) -> Begin {
    let Some(standing) = standing else { return Begin::Ack(NoNeed::Unknown) };
    if generation < standing.generation {
        return Begin::Ack(NoNeed::Superseded);
    }
    if generation > standing.last_generation {
        return Begin::Ack(NoNeed::Future);
    }
    if generation > standing.generation {
        return Begin::Ack(NoNeed::Superseded);
    }
    if !standing.state.is_open() {
        return Begin::Ack(NoNeed::Over);
    }
    match live {
        None => Begin::Attempt,
        // The holder of the other entry acknowledges or repeats it. This entry would only cause a second judging.
        Some(live) if !live.begun_by_this_entry || live.state != AttemptState::Sending => {
            Begin::Ack(NoNeed::LiveElsewhere)
        }
        Some(live) if standing.rescues_used >= budget.rescues_max => Begin::Park(live.judge_id),
        Some(live) => Begin::Rescue(live.judge_id),
    }
}

/// A finish callback, as the decision sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finish {
    /// The generation its URL names.
    pub generation: Generation,
    /// What its body says, given the number of cases that the request has.
    pub outcome: FinishOutcome,
    /// The attempt's state, if its row exists.
    pub attempt: Option<AttemptState>,
    /// Is its body the same as the one that ended this attempt before?
    pub same_body_as_before: bool,
}

/// What a finish does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    /// The verdict becomes current, the counters are updated, and an event is written.
    Verdict(Verdict),
    /// The attempt failed on the judge's side: another one becomes due after a backoff.
    Retry(String),
    /// The attempt failed on the judge's side and the budget is spent: an operator must act.
    Park(String),
    /// The attempt failed, and the judge or its workers are at fault: another one follows, and this one does not count.
    Held(String),
    /// The same again: no effect.
    Duplicate,
    /// A different result for a decided generation: stored and counted, without effect.
    Conflicting,
    /// An older generation, or a cancelled submission: kept, no effect.
    Stale,
    /// A generation unknown to PostgreSQL: stored and alerted on. The next rejudge uses a higher number.
    Future,
    /// No such submission: stored and alerted on.
    Unknown,
}

impl Applied {
    /// The name in the results table and the metrics.
    pub const fn disposition(&self) -> &'static str {
        match self {
            Applied::Verdict(_) => "applied",
            Applied::Retry(_) | Applied::Park(_) | Applied::Held(_) => "system_error",
            Applied::Duplicate => "duplicate",
            Applied::Conflicting => "conflicting",
            Applied::Stale => "stale",
            Applied::Future => "future",
            Applied::Unknown => "unknown",
        }
    }

    /// The same, but a system error is not the submission's fault.
    pub fn uncounted(self) -> Applied {
        match self {
            Applied::Retry(reason) | Applied::Park(reason) => Applied::Held(reason),
            other => other,
        }
    }

    /// Does it change the submission?
    pub const fn has_effect(&self) -> bool {
        matches!(self, Applied::Verdict(_) | Applied::Retry(_) | Applied::Park(_) | Applied::Held(_))
    }
}

/// Decides what a finish does: the first usable finish of the current generation counts, from whichever attempt it comes.
pub fn finish(standing: Option<&Standing>, finish: &Finish, budget: Budget) -> Applied {
    let Some(standing) = standing else { return Applied::Unknown };
    if finish.generation > standing.last_generation {
        return Applied::Future;
    }
    if finish.generation != standing.generation || standing.state == State::Cancelled {
        return Applied::Stale;
    }
    if standing.state == State::Judged {
        return repeated(finish);
    }
    match &finish.outcome {
        FinishOutcome::Verdict(verdict) => Applied::Verdict(*verdict),
        // A system error ends its own attempt, and only while that one is live: a late or repeated one must not spend the
        // budget of the attempt that followed.
        FinishOutcome::SystemError(_) if standing.state == State::Parked => repeated(finish),
        FinishOutcome::SystemError(_) if finish.attempt.is_some_and(|attempt| !attempt.is_live()) => repeated(finish),
        FinishOutcome::SystemError(reason) if standing.attempts_used >= budget.attempts_max => {
            Applied::Park(reason.clone())
        }
        FinishOutcome::SystemError(reason) => Applied::Retry(reason.clone()),
    }
}

fn repeated(finish: &Finish) -> Applied {
    if finish.same_body_as_before { Applied::Duplicate } else { Applied::Conflicting }
}

/// How the counters move when a verdict replaces what they hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Deltas {
    /// 1 when this submission is counted for the first time.
    pub submits: i32,
    /// Change of "is accepted".
    pub accepts: i32,
    /// Change of "its program ran", which contests and courses count.
    pub eligible: i32,
}

/// The difference between what is counted and a new verdict.
pub fn deltas(counted: Option<Verdict>, new: Verdict) -> Deltas {
    let accepted = |verdict: Option<Verdict>| i32::from(verdict == Some(Verdict::Accepted));
    let eligible = |verdict: Option<Verdict>| i32::from(verdict.is_some_and(Verdict::is_eligible));
    Deltas {
        submits: i32::from(counted.is_none()),
        accepts: accepted(Some(new)) - accepted(counted),
        eligible: eligible(Some(new)) - eligible(counted),
    }
}
