//! The types that describe the protocol's steps.

use std::str::FromStr;

use crate::Verdict;
use crate::heng::result::FinishOutcome;

/// Why an outbox row was written. `as_str` gives the stored value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OutboxCause {
    /// It was submitted.
    Submit,
    /// An attempt ended in a system error.
    SystemError,
    /// The same, and the judgers were at fault.
    JudgeUnhealthy,
    /// The controller did not accept the POST.
    NotSent,
    /// An attempt was silent beyond its deadline.
    Deadline,
    /// Redis lost its entry.
    Loss,
    /// An operator redrove it.
    Redrive,
    /// An operator rejudged it.
    Rejudge,
    /// The event for a verdict.
    Verdict,
    /// The event for parking.
    Parked,
    /// The event for a cancellation.
    Cancelled,
}

impl OutboxCause {
    const ALL: [(OutboxCause, &str); 11] = [
        (OutboxCause::Submit, "submit"),
        (OutboxCause::SystemError, "system_error"),
        (OutboxCause::JudgeUnhealthy, "streak"),
        (OutboxCause::NotSent, "door"),
        (OutboxCause::Deadline, "deadline"),
        (OutboxCause::Loss, "loss"),
        (OutboxCause::Redrive, "redrive"),
        (OutboxCause::Rejudge, "rejudge"),
        (OutboxCause::Verdict, "verdict"),
        (OutboxCause::Parked, "parked"),
        (OutboxCause::Cancelled, "cancelled"),
    ];

    /// The value stored in the database.
    pub fn as_str(self) -> &'static str {
        OutboxCause::ALL.into_iter().find(|(cause, _)| *cause == self).map_or("", |(_, word)| word)
    }

    /// Is the row an event for the judge's consumers? Otherwise it asks for a judging.
    pub const fn is_event(self) -> bool {
        matches!(self, OutboxCause::Verdict | OutboxCause::Parked | OutboxCause::Cancelled)
    }
}

/// The text is not the name of a cause.
#[derive(Debug, PartialEq, Eq)]
pub struct NotACause;

impl FromStr for OutboxCause {
    type Err = NotACause;

    fn from_str(text: &str) -> Result<Self, NotACause> {
        OutboxCause::ALL.into_iter().find(|(_, word)| *word == text).map(|(cause, _)| cause).ok_or(NotACause)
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
