//! The rules for `/v1/status`: it blames no healthy part, and reports no outage once the faults are repaired.

use serde_json::Value;

/// What a drill can break, and the status can blame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Postgres,
    Redis,
    /// With its workers, and the network to it and back.
    Judge,
}

/// The codes that blame a part.
const BLAME: [(Part, &[&str]); 3] = [
    (
        Part::Postgres,
        &[
            "postgres_unreachable",
            "postgres_restarting",
            "rows_missing",
            "postgres_read_only",
            "postgres_disk_full",
            "postgres_no_standby",
            "postgres_connections",
            "postgres_denied",
            "postgres_error",
            "outdated_server",
            "data_loss",
            "several_primaries",
            "server_barred",
        ],
    ),
    (Part::Redis, &["redis_unreachable", "redis_full", "redis_read_only", "redis_error"]),
    (
        Part::Judge,
        &[
            "controller_unreachable",
            "controller_rejecting",
            "controller_failing",
            "replica_blocked",
            "judger_broken",
            "no_judger",
            "judgers_lost",
            "sandbox_failing",
            "different_judgers",
            "standby_lost",
            "standby_unready",
            "language_missing",
        ],
    ),
];
/// These report that something is late or restarts, as it may be in any drill on a busy machine.
const PASSING: [&str; 14] = [
    "callbacks_blocked",
    "link_failing",
    "postgres_slow",
    "controller_silent",
    "nothing_starts",
    "judger_frozen",
    "observer_failing",
    "no_replica",
    "starting",
    "migrating",
    "migration_waiting",
    "actor_failing",
    "gauges_missing",
    "backlog_old",
];
/// Redis and the judge have no code for being slow. They count as unreachable then, with such words in the error.
const TIMEOUT_CODES: [&str; 3] = ["redis_unreachable", "controller_unreachable", "replica_blocked"];
const TIMEOUT_WORDS: [&str; 4] = ["timed out", "timeout", "no answer in time", "within"];
/// These outlast the repair on purpose, until an operator has acted.
const LASTING: [&str; 4] = ["data_loss", "several_primaries", "server_barred", "standby_lost"];

/// One entry of the status's `problems`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub code: String,
    /// With its detail.
    pub text: String,
}

impl Notice {
    fn blames(&self) -> Option<Part> {
        BLAME.iter().find(|(_, codes)| codes.contains(&&*self.code)).map(|(part, _)| *part)
    }

    fn is_timeout(&self) -> bool {
        let text = self.text.to_lowercase();
        TIMEOUT_CODES.contains(&&*self.code) && TIMEOUT_WORDS.iter().any(|words| text.contains(words))
    }

    /// Does it blame a part other than those that the drill breaks?
    pub fn is_false_blame(&self, broken: &[Part]) -> bool {
        self.blames().is_some_and(|part| !broken.contains(&part)) && !self.is_timeout()
    }

    /// Must it end by itself after the repair?
    pub fn must_end(&self) -> bool {
        (self.blames().is_some() || PASSING.contains(&&*self.code)) && !LASTING.contains(&&*self.code)
    }
}

/// The `problems` of a status, unless the replica couldn't read them.
pub fn known_problems(status: &Value) -> Option<&Vec<Value>> {
    status["problems"].as_array().filter(|problems| problems.iter().all(|problem| problem["code"] != "status_unknown"))
}

/// The notices of an answer to the environment's administrator. `None` if it has none to judge: the replica could not
/// read them, or is closing its connections.
pub fn notices(status: &Value) -> Option<Vec<Notice>> {
    let notice = |problem: &Value| {
        let parts: Vec<&str> = ["text", "detail"].iter().filter_map(|field| problem[field].as_str()).collect();
        Notice { code: problem["code"].as_str().unwrap_or_default().to_owned(), text: parts.join(": ") }
    };
    let problems = status["problems"].as_array().filter(|_| status["draining"] != true)?;
    let (unknown, known): (Vec<_>, _) = problems.iter().map(notice).partition(|notice| notice.code == "status_unknown");
    Some(known).filter(|known| unknown.is_empty() || !known.is_empty())
}

#[cfg(test)]
mod tests {
    use judge_relay_operations::reports::status::NoticeCode;

    use super::*;

    #[test]
    fn every_code_exists() {
        let blaming = BLAME.iter().flat_map(|(_, codes)| *codes);
        for code in blaming.chain(&PASSING).chain(&TIMEOUT_CODES).chain(&LASTING) {
            assert!(code.parse::<NoticeCode>().is_ok(), "the status has no code {code}");
        }
    }
}
