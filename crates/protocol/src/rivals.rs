//! PostgreSQL servers that take writes beside the one in use. After a minute such a server is a stale copy, not the
//! result of a failover, and is barred.
//!
//! Redis and every process keep a copy, so the record outlives the loss of either. Copies merge in any order.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

const BARRED_AFTER_SECONDS: i64 = 60;

/// By host and port, as `DATABASE_URL` names them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rivals(BTreeMap<String, Record>);

/// The greater record wins a merge.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Record {
    /// Rises with each change of the state.
    revision: u64,
    state: State,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum State {
    #[default]
    Clear,
    /// In Unix seconds, by that server's clock.
    WritableSince(i64),
    Barred,
}

impl Rivals {
    /// The host takes writes beside the server in use. `now` is by the host's clock.
    pub fn saw_writable(&mut self, host: &str, now: i64) {
        let state = match self.state(host) {
            State::Clear => State::WritableSince(now),
            State::WritableSince(since) if now.saturating_sub(since) > BARRED_AFTER_SECONDS => State::Barred,
            State::WritableSince(since) => State::WritableSince(since.min(now)),
            State::Barred => State::Barred,
        };
        self.set(host, state);
    }

    /// The host is a standby again, or an operator allows it.
    pub fn clear(&mut self, host: &str) {
        self.set(host, State::Clear);
    }

    pub fn is_barred(&self, host: &str) -> bool {
        self.state(host) == State::Barred
    }

    pub fn merge(&mut self, other: &Rivals) {
        for (host, theirs) in &other.0 {
            let ours = self.0.entry(host.clone()).or_default();
            *ours = (*ours).max(*theirs);
        }
    }

    fn state(&self, host: &str) -> State {
        self.0.get(host).map(|record| record.state).unwrap_or_default()
    }

    fn set(&mut self, host: &str, state: State) {
        if self.state(host) != state {
            let record = self.0.entry(host.to_owned()).or_default();
            *record = Record { revision: record.revision.saturating_add(1), state };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rival_is_barred_after_a_minute() {
        let mut rivals = Rivals::default();
        for (second, is_barred) in [(100, false), (160, false), (161, true), (0, true)] {
            rivals.saw_writable("b", second);
            assert_eq!(rivals.is_barred("b"), is_barred, "{second}");
        }
        let stale = rivals.clone();
        rivals.clear("b");
        rivals.merge(&stale);
        rivals.saw_writable("b", 500);
        assert!(!rivals.is_barred("b"));
    }
}
