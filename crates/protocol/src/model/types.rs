//! The types that describe the protocol's steps.

use crate::heng::result::FinishOutcome;
use crate::{Verdict, named_enum};

named_enum! {
    /// Why an outbox row was written. `as_str` gives the stored value.
    pub enum OutboxCause {
        /// It was submitted.
        Submit = "submit",
        /// An attempt ended in a system error.
        SystemError = "system_error",
        /// The same, and the judgers were at fault.
        JudgeUnhealthy = "streak",
        /// The controller did not accept the POST.
        NotSent = "door",
        /// An attempt was silent beyond its deadline.
        Deadline = "deadline",
        /// Redis lost its entry.
        Loss = "loss",
        /// An operator redrove it.
        Redrive = "redrive",
        /// An operator rejudged it.
        Rejudge = "rejudge",
        /// The event for a verdict.
        Verdict = "verdict",
        /// The event for parking.
        Parked = "parked",
        /// The event for a cancellation.
        Cancelled = "cancelled",
    }
}

impl OutboxCause {
    /// Is the row an event for the judge's consumers? Otherwise it asks for a judging.
    pub const fn is_event(self) -> bool {
        matches!(self, OutboxCause::Verdict | OutboxCause::Parked | OutboxCause::Cancelled)
    }
}

/// How a POST ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Answer {
    /// 201.
    Accepted,
    /// The outcome is unknown.
    Ambiguous,
    /// The controller was not available.
    NotSent,
    /// The controller refused this very request.
    Refused,
}

/// The content of a finish callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Says {
    /// A verdict on the program.
    Verdict(Verdict),
    /// The judge failed.
    Failed,
}

impl Says {
    pub(super) fn outcome(self) -> FinishOutcome {
        match self {
            Says::Verdict(verdict) => FinishOutcome::Verdict(verdict),
            Says::Failed => FinishOutcome::SystemError(String::new()),
        }
    }
}

/// Safeguards that the database enforces for every writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mechanism {
    /// Marking a row requires the fence of its current lease.
    Fence,
    /// A result takes effect only if it inserts a new inbox row.
    Inbox,
    /// At most one live attempt of a submission: an index.
    AttemptIndex,
    /// An event is leased only when the earlier ones of its submission are published.
    EventOrder,
}
