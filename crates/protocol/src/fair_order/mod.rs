//! Which waiting rows leave the outbox next.
//!
//! The rows of a destination that have the same *fair tag* form a *queue*, in the order of their ids. In a lane, the
//! tag names a user. The queues take turns in a [`Line`], as far as an
//! [`Admission`](crate::flow::Admission) lets them.

mod line;
mod queue;
#[cfg(test)]
mod tests;

use serde::Deserialize;

pub use self::line::{Choice, Line, Rank, WaitingRow};
pub use self::queue::{QueueRead, ReadRow};
use crate::flow::deferral::Missing;

/// Names a queue of a destination. The SQL function `user_tag` gives that of a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(transparent)]
pub struct FairTag(pub i64);

impl FairTag {
    /// Every user's tag is below this. Added to it, this names the user's retries that wait behind all first attempts.
    pub const BEHIND: i64 = 1 << 52;
    /// The tags from here on name no user, but what [deferred](crate::flow::deferral) jobs wait for. They get no turns.
    pub const DEFERRED: i64 = 2 * FairTag::BEHIND;
    /// The tag of events that are published for the first time. Replayed ones have a higher tag.
    const LIVE_EVENTS: FairTag = FairTag(0);

    pub fn deferred(missing: Missing) -> FairTag {
        FairTag(FairTag::DEFERRED + i64::from(missing.0))
    }

    pub fn is_deferred(self) -> bool {
        self.0 >= FairTag::DEFERRED
    }

    pub(crate) fn user(self) -> FairTag {
        FairTag(self.0 % FairTag::BEHIND)
    }
}
