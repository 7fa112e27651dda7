//! The types that describe the protocol's steps.

use judge_relay_protocol::Verdict;
use judge_relay_protocol::heng::result::FinishOutcome;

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
