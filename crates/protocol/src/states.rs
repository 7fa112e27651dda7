//! The states of judgings, outbox rows, rejudge batches, replays, webhooks and actors. Those of submissions and attempts
//! are in [`crate::submission`].

use crate::named_enum;

named_enum! {
    /// The state of one generation of a submission.
    pub enum JudgingState {
        Pending = "pending",
        Judging = "judging",
        Judged = "judged",
        Parked = "parked",
        Cancelled = "cancelled",
        /// A rejudge replaced it before its verdict.
        Overtaken = "overtaken",
    }
}

named_enum! {
    /// The state of an outbox row. It is derived from the row's times, not stored.
    pub enum OutboxState {
        Due = "due",
        Leased = "leased",
        /// It waits for the end of a backoff.
        Later = "later",
        /// It waits while the workers fail repeatedly.
        Held = "held",
        Quarantined = "quarantined",
        Published = "published",
        Superseded = "superseded",
    }
}

named_enum! {
    /// The state of a rejudge batch.
    pub enum BatchState {
        Running = "running",
        Paused = "paused",
        Cancelled = "cancelled",
        /// All copies are judged; an operator applies or discards their verdicts.
        Compared = "compared",
        /// The verdicts of its copies are being applied.
        Applying = "applying",
        Done = "done",
    }
}

named_enum! {
    /// The state of one submission in a rejudge batch.
    pub enum ItemState {
        Waiting = "waiting",
        Begun = "begun",
        Judged = "judged",
        Parked = "parked",
        Cancelled = "cancelled",
        /// The submission was rejudged or cancelled by another command meanwhile.
        Overtaken = "overtaken",
        /// It could not be begun.
        Failed = "failed",
        /// Its copy's verdict is in effect.
        Applied = "applied",
        /// The operator left it out when applying the batch.
        Excluded = "excluded",
    }
}

named_enum! {
    /// The state of a replay of events.
    pub enum ReplayState {
        Running = "running",
        Cancelled = "cancelled",
        Done = "done",
    }
}

named_enum! {
    /// The state of a webhook endpoint.
    pub enum EndpointState {
        Active = "active",
        /// It waits for the end of a `Retry-After`.
        Paused = "paused",
        Failing = "failing",
        Disabled = "disabled",
    }
}

named_enum! {
    /// The state of one event for one webhook endpoint.
    pub enum DeliveryState {
        Pending = "pending",
        Delivered = "delivered",
        /// It's retried about once an hour, and the later events of its aggregate don't wait for it.
        Parked = "parked",
        /// An administrator gave up on it.
        Discarded = "discarded",
    }
}

impl DeliveryState {
    /// The states in which the service keeps sending the event.
    pub const OPEN: [DeliveryState; 2] = [DeliveryState::Pending, DeliveryState::Parked];

    /// Whether it's one of [`DeliveryState::OPEN`].
    pub fn is_open(self) -> bool {
        DeliveryState::OPEN.contains(&self)
    }
}

named_enum! {
    /// The state that a replica has reported for an actor. `ActorState` in the supervisor explains each value.
    pub enum ReportedState {
        Starting = "starting",
        Running = "running",
        BackingOff = "backing_off",
        Failing = "failing",
        Draining = "draining",
        Stopped = "stopped",
    }
}
