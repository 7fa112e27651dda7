//! The values of the column `outbox_events.cause`.

use crate::named_enum;

named_enum! {
    /// Why an outbox row was written.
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
