//! The starts of `judge-relay judger` that the replicas have seen. Each start forgets all jobs, and two at one address
//! are a mistake. Only the active judger's answers count.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Time, is_recent};

/// Start ids that are remembered.
const KNOWN_MAX: usize = 16;
/// Two judgers count as running for this long after their answers last alternated.
const ALTERNATION: Duration = Duration::from_secs(15);

/// How a judger has followed the one before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Succession {
    /// It is a new process in the other's place.
    #[default]
    Restart,
    /// It stood by, and the other has drained or still answers.
    Handover,
    /// It stood by, and the other has stopped answering.
    Failover,
    /// It stood by, and the other responds, but no sandbox of it works, or none of those for one language.
    SandboxFailure,
}

/// What the start ids in the judger's answers have shown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Starts {
    /// The one that answered last is at the end.
    known: Vec<String>,
    answered_at: Option<Time>,
    alternated_at: Option<Time>,
    /// A job that was sent before this may have gone to an earlier start.
    pub changed_at: Option<Time>,
    /// What happened at that time.
    succession: Succession,
}

impl Starts {
    /// Records an answer. `now` is a time after it arrived, so the start is never placed too early.
    pub(super) fn hear(&mut self, id: &str, uptime: Duration, now: Time) {
        match self.known.iter().position(|known| known == id) {
            Some(last) if last + 1 == self.known.len() => {}
            Some(earlier) => {
                self.known[earlier..].rotate_left(1);
                self.alternated_at = Some(now);
            }
            None => {
                let began_at = now - uptime.min(super::elapsed(Time::UNIX_EPOCH, now));
                // A predecessor that answered after that may have taken jobs until now.
                self.changed_at = Some(if self.answered_at > Some(began_at) { now } else { began_at });
                self.succession = Succession::Restart;
                self.remember(id);
            }
        }
        self.answered_at = Some(now);
    }

    /// Records that a standby has taken over. It may have been active before.
    pub(super) fn take_over(&mut self, id: &str, succession: Succession, now: Time) {
        self.changed_at = Some(now);
        self.succession = succession;
        self.remember(id);
    }

    /// How the present judger has followed the one before it.
    pub fn succession(&self) -> Succession {
        self.succession
    }

    fn remember(&mut self, id: &str) {
        self.known.retain(|known| known != id);
        self.known.push(id.to_owned());
        self.known.drain(..self.known.len().saturating_sub(KNOWN_MAX));
    }

    /// The start id of the judger that was active before the present one.
    pub fn former(&self) -> Option<&str> {
        self.known.iter().rev().nth(1).map(String::as_str)
    }

    /// The same starts, with the time of the last answer of `other`.
    pub(super) fn answered_like(&self, other: &Starts) -> Starts {
        Starts { answered_at: other.answered_at, ..self.clone() }
    }

    /// Do several judgers answer? After a restart the earlier id never returns.
    pub fn are_concurrent(&self, now: Time) -> bool {
        is_recent(self.alternated_at, ALTERNATION, now)
    }
}
