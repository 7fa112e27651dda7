//! The words in which the protocol's steps are told.

use std::str::FromStr;

use crate::protocol::Verdict;
use crate::protocol::heng::result::Outcome;

/// Why an outbox row was written. The words are the database's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Cause {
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
    /// Redis lost what held it.
    Loss,
    /// A person had it sent again.
    Redrive,
    /// A person had it judged anew.
    Rejudge,
    /// Consumers are told the verdict.
    Verdict,
    /// Consumers are told that it is parked.
    Parked,
    /// Consumers are told that it was withdrawn.
    Cancelled,
}

impl Cause {
    const ALL: [(Cause, &str); 11] = [
        (Cause::Submit, "submit"),
        (Cause::SystemError, "system_error"),
        (Cause::JudgeUnhealthy, "streak"),
        (Cause::NotSent, "door"),
        (Cause::Deadline, "deadline"),
        (Cause::Loss, "loss"),
        (Cause::Redrive, "redrive"),
        (Cause::Rejudge, "rejudge"),
        (Cause::Verdict, "verdict"),
        (Cause::Parked, "parked"),
        (Cause::Cancelled, "cancelled"),
    ];

    /// The word in the database.
    pub fn as_str(self) -> &'static str {
        Cause::ALL.into_iter().find(|(cause, _)| *cause == self).map_or("", |(_, word)| word)
    }

    /// Is the row an event for the judge's consumers? Otherwise it asks for a judging.
    pub const fn is_event(self) -> bool {
        matches!(self, Cause::Verdict | Cause::Parked | Cause::Cancelled)
    }
}

/// The word names no cause.
#[derive(Debug, PartialEq, Eq)]
pub struct NotACause;

impl FromStr for Cause {
    type Err = NotACause;

    fn from_str(text: &str) -> Result<Self, NotACause> {
        Cause::ALL.into_iter().find(|(_, word)| *word == text).map(|(cause, _)| cause).ok_or(NotACause)
    }
}

/// How a POST ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Answer {
    /// 201.
    Accepted,
    /// Nobody knows.
    Ambiguous,
    /// The controller was not available.
    NotSent,
    /// The controller refused this very request.
    Refused,
}

/// What a finish says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Says {
    /// How the program did.
    Verdict(Verdict),
    /// The judge failed.
    Failed,
}

impl Says {
    pub(super) fn outcome(self) -> Outcome {
        match self {
            Says::Verdict(verdict) => Outcome::Verdict(verdict),
            Says::Failed => Outcome::SystemError(String::new()),
        }
    }
}

/// What the tables see to themselves, whoever writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mechanism {
    /// A mark names the fence of its lease, and is refused when the row's is another one.
    Fence,
    /// An effect needs an inbox row that was not there.
    Inbox,
    /// At most one live attempt of a submission: an index.
    AttemptIndex,
    /// An event is leased only when the earlier ones of its submission have left.
    EventOrder,
}
