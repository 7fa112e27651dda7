//! Tells heng-controller's workers from their old connections, which it can list as online long after a restart.
//!
//! Workers have no id, and several may share a name and an address. A new connection is therefore taken to replace an
//! older one with the same name and address, until that one reports again. A live worker does so every 3 seconds, with
//! its host's current load and free memory. The guess then moves on to another one that has been silent ever since.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::Time;

/// What the polls have shown of each open connection, by the digest of its id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Connections(BTreeMap<String, Connection>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Connection {
    /// The digest of its latest report.
    report: String,
    /// The poll that first showed this report.
    reported_at: Time,
    successor: Option<Successor>,
}

/// The newer connection that is taken to replace one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Successor {
    opened_at: Time,
    /// The poll that first showed it.
    listed_at: Time,
}

impl Successor {
    fn may_replace(self, other: &Listed<'_>) -> bool {
        other.opened_at < Some(self.opened_at)
            && other.connection.reported_at <= self.listed_at
            && other.connection.successor.is_none()
    }
}

/// An entry of the judge's list.
struct Listed<'a> {
    id: String,
    /// Its name and its address.
    worker: [&'a Value; 2],
    opened_at: Option<Time>,
    connection: Connection,
}

impl Connections {
    /// What's known after a poll that lists these entries as open.
    pub(super) fn after(&self, entries: &[&Value], at: Time) -> Connections {
        let mut all: Vec<Listed<'_>> = entries.iter().map(|entry| self.read(entry, at)).collect();
        all.sort_by_key(|listed| listed.opened_at);
        for index in 0..all.len() {
            let Listed { ref id, worker, opened_at, ref connection } = all[index];
            let unmatched = match self.0.get(id) {
                None => opened_at.map(|opened_at| Successor { opened_at, listed_at: at }),
                Some(known) => known.successor.filter(|_| known.report != connection.report),
            };
            let Some(successor) = unmatched else { continue };
            let older = all.iter_mut().filter(|other| other.worker == worker && successor.may_replace(other));
            if let Some(longest_silent) = older.min_by_key(|other| other.connection.reported_at) {
                longest_silent.connection.successor = Some(successor);
            }
        }
        Connections(all.into_iter().map(|listed| (listed.id, listed.connection)).collect())
    }

    /// Is this entry a worker's old connection?
    pub(super) fn is_replaced(&self, entry: &Value) -> bool {
        self.0.get(&digest(&entry["wsId"])).is_some_and(|connection| connection.successor.is_some())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn read<'a>(&self, entry: &'a Value, at: Time) -> Listed<'a> {
        let id = digest(&entry["wsId"]);
        let report = digest(&entry["report"]);
        let info = &entry["info"];
        let unchanged = self.0.get(&id).filter(|known| known.report == report).cloned();
        Listed {
            id,
            worker: [&info["name"], &info["ip"]],
            opened_at: info["createTime"].as_str().and_then(|time| time.parse().ok()),
            connection: unchanged.unwrap_or(Connection { report, reported_at: at, successor: None }),
        }
    }
}

/// A connection's id is also its worker's token, and a report can be of any size, so neither is stored.
fn digest(value: &Value) -> String {
    hex::encode(&Sha256::digest(value.to_string())[..8])
}

#[cfg(test)]
mod tests {
    use chrono::TimeDelta;
    use serde_json::json;

    use super::*;
    use crate::controller::report::SystemStatus;

    /// The workers and the lost ones after each poll. `a3` is a connection with the name `a` that was opened at second 3,
    /// and `A3` is the same from another address. One with a `!` has sent a new report.
    fn counts(polls: &[&str]) -> Vec<(usize, usize)> {
        let mut report = SystemStatus::default();
        let mut sent = BTreeMap::new();
        let mut counts = Vec::new();
        for (minute, poll) in (0..).zip(polls) {
            let mut judgers = Vec::new();
            for word in poll.split(' ') {
                let id = word.trim_end_matches('!');
                let reports = sent.entry(id).or_insert(0);
                *reports += word.len() - id.len();
                let (address, second) = id.split_at(1);
                let opened_at = format!("2030-01-01T08:00:0{second}+08:00");
                let info =
                    json!({"name": address.to_lowercase(), "ip": address, "createTime": opened_at, "maxTaskCount": 2});
                judgers.push(json!({"wsId": id, "status": "online", "info": info, "report": {"hardware": *reports}}));
            }
            let task = json!({"inDb": 0, "inQueue": 0, "cbQueue": 0});
            let body = json!({"controller": {"task": task}, "judgers": judgers}).to_string();
            let stored: SystemStatus = serde_json::from_value(json!(report)).unwrap();
            let at = Time::UNIX_EPOCH + TimeDelta::minutes(minute);
            report = SystemStatus::read(body.as_bytes(), &stored, at).unwrap();
            assert_eq!(report.capacity(), 2 * report.judgers.len());
            counts.push((report.judgers.len(), report.lost_judgers.map_or(0, |lost| lost.count())));
        }
        counts
    }

    #[test]
    fn an_old_connection_is_not_a_worker() {
        assert_eq!(counts(&["a1 b1", "a1! b1! b5", "a6 a1 b1 b5!", "a6 a1 b1 b5", "a6 b5"]), [(2, 0); 5]);
        assert_eq!(counts(&["a5 b5 b1", "a5 b5 b1", "a5 b5"]), [(2, 0); 3], "it was there at the first poll");
    }

    #[test]
    fn an_old_connection_does_not_hide_a_lost_worker() {
        assert_eq!(counts(&["a1 b1", "a1 b1 b5", "a1 b1", "a1", "a1 b7"]), [(2, 0), (2, 0), (1, 1), (1, 1), (2, 0)]);
    }

    #[test]
    fn a_wrong_guess_between_alike_workers_is_corrected() {
        let after = |last: &str| counts(&["a1 a2", "a1! a2!", "a1! a2! a5", "a1! a2 a5!", last]);
        assert_eq!(after("a1! a5!"), [(1, 0), (2, 0), (2, 0), (2, 0), (2, 0)]);
        assert_eq!(after("a1 a2! a5"), [(1, 0), (2, 0), (2, 0), (2, 0), (3, 0)], "it was a third worker");
    }

    #[test]
    fn workers_can_share_a_name_and_an_address() {
        assert_eq!(counts(&["a1 A2", "a1"]), [(2, 0), (1, 1)]);
        assert_eq!(counts(&["a1", "a1 a2", "a1! a2", "a1 a2", "a2"]), [(1, 0), (1, 0), (2, 0), (2, 0), (1, 1)]);
        let restart = ["a1 a2", "a1! a2!", "a1 a2 a5", "a1 a2 a5 a6", "a1 a2 a5! a6!", "a1 a2 a6", "a6"];
        assert_eq!(counts(&restart), [(1, 0), (2, 0), (2, 0), (2, 0), (2, 0), (1, 1), (1, 1)]);
    }
}
