//! The states of judgings, outbox rows, rejudge batches, replays, webhooks and actors. Those of submissions and attempts
//! are in [`crate::submission`].

use utoipa::ToSchema;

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
        Parked = "parked",
    }
}

named_enum! {
    /// The lifecycle state of an actor.
    #[derive(ToSchema)]
    pub enum ActorState {
        /// Created, but it has not run yet.
        Starting = "starting",
        /// It is running, even if its passes fail: an outage is not a crash.
        Running = "running",
        /// It failed and waits to be restarted.
        BackingOff = "backing_off",
        /// It failed more often than its policy allows and restarts at most once a minute, until it is healthy again.
        Failing = "failing",
        /// It finishes its current work and starts no new pass.
        Draining = "draining",
        /// Its loop has ended after a drain, its thread has stopped, or it was given up.
        Stopped = "stopped",
    }
}
