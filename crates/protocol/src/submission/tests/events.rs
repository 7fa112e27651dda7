//! The events from which test sequences are built.

use super::super::FinishOutcome;
use crate::Verdict;

/// The content of a finish callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Says {
    Right,
    Wrong,
    Failed,
}

impl Says {
    pub(super) const ALL: [Says; 3] = [Says::Right, Says::Wrong, Says::Failed];

    pub(super) fn outcome(self) -> FinishOutcome {
        match self {
            Says::Right => FinishOutcome::Verdict(Verdict::Accepted),
            Says::Wrong => FinishOutcome::Verdict(Verdict::WrongAnswer),
            Says::Failed => FinishOutcome::SystemError("failed".to_owned()),
        }
    }
}

/// How a POST ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Answer {
    Accepted,
    Ambiguous,
    NotSent,
    Refused,
}

/// What may happen next. Attempts and entries are identified by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Event {
    /// An entry is handed out: for the first time, or again because nobody acked it.
    Delivered(usize),
    /// The publisher appended an intent a second time, and that copy is handed out.
    SecondCopy(usize),
    /// The sender records its POST and acks its entry.
    Recorded(usize, Answer),
    /// The sender dies: it will record nothing and ack nothing.
    SenderDies(usize),
    /// A finish of that attempt comes.
    Finished(usize, Says),
    /// That attempt fails while the judgers are unhealthy.
    FailedAsAll(usize),
    /// A finish of the current generation comes for an attempt whose row was lost.
    FinishedUnknown(Says),
    /// A finish of a generation that does not exist yet.
    FinishedFuture(Says),
    Rejudge,
    Cancel,
    Redrive,
    Park,
}
