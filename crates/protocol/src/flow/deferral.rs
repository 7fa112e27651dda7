//! Jobs that cannot start, because the judger lacks their language or one of their files.
//!
//! The judger keeps a few of them. These are *delayed* while the download or the first self-test is under way, and
//! then count only under their lane's cap. They are *stuck* if it has failed, and then count under no cap or limit.
//!
//! The judger refuses the others, which are then *deferred*: they wait in the outbox, outside their users' queues,
//! until the judger's status no longer names what they lack.
//!
//! A deferral is a response with the status 424. Because stuck jobs don't count, their lane can exceed its cap once
//! they start. A delayed job doesn't occupy a slot, but it counts because it's about to start.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::waiting_jobs::WaitingJobs;
use crate::controller::Time;
use crate::controller::roster::Evidence;

/// Beyond this many stuck or delayed jobs, the judger keeps only one for each missing thing.
pub const STUCK_MAX: usize = 8;
/// A deferred job is sent again after this time if nobody knows whether the repair has happened.
pub const BLIND_WAIT: Duration = Duration::from_secs(60);
/// The header of a deferral, with the number of [`Missing`].
pub const MISSING_HEADER: &str = "x-judger-missing";

/// What a job lacks. Two things with the same number would only wait for each other's repair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Missing(pub u32);

impl Missing {
    /// Takes the name of a language, or of a file's transfer.
    pub fn named(name: &str) -> Missing {
        let hash = Sha256::digest(name);
        Missing(u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
    }

    /// The languages that a judger has lacked since its takeover or restart. It refuses their jobs without naming one.
    pub fn after_takeover(evidence: &Evidence, now: Time) -> Option<Missing> {
        let names: Vec<&str> = evidence.missing_languages(now).map(String::as_str).collect();
        (!names.is_empty()).then(|| Missing::named(&format!("one of {names:?}")))
    }
}

/// Whether the judger must defer a job that lacks `name`. `stuck` has what each of its stuck jobs lacks.
pub fn must_defer(name: &str, stuck: &[&str]) -> bool {
    stuck.len() >= STUCK_MAX && stuck.contains(&name)
}

/// All that the active judger lacked at its last report.
pub fn all_missing(waiting: &WaitingJobs, evidence: &Evidence, now: Time) -> BTreeSet<Missing> {
    waiting.lacking.values().copied().chain(Missing::after_takeover(evidence, now)).collect()
}
