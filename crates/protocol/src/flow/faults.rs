//! The failures for which [stuck and deferred](super::deferral) jobs wait. A download or a first self-test that is
//! under way is none.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::deferral::Missing;
use crate::controller::judge::Queue;
use crate::controller::roster::Evidence;
use crate::controller::{Time, elapsed};
use crate::judger_status::{JudgerStatus, LanguageHealth};

/// A person waits for a run, and unfinished runs are limited. So a run ends once its fault has lasted this long.
pub const RUNS_END_AFTER: Duration = Duration::from_secs(15);

pub type Faults = BTreeMap<Missing, Fault>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    pub subject: Subject,
    /// At the time of the judger's report.
    pub lasted: Duration,
    /// For operators.
    pub error: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Its name. After a takeover, this lists all languages that the new judger lacks.
    Language(String),
    File,
}

/// Since when each language has failed in all sandboxes. `before` is the result for the previous status.
pub(crate) fn failing_languages(
    before: &BTreeMap<String, Time>,
    status: &JudgerStatus,
    at: Time,
) -> BTreeMap<String, Time> {
    let names = status.languages.iter().map(|language| &language.name);
    let failing = names.filter(|name| LanguageHealth::of(name, &status.sandboxes) == LanguageHealth::Failing);
    failing.map(|name| (name.clone(), before.get(name).map_or(at, |since| at.min(*since)))).collect()
}

/// The faults for which jobs may be waiting now.
pub fn current(queue: Queue<'_>, evidence: &Evidence) -> Faults {
    let mut faults = Faults::new();
    let Queue::Jobs(report, waiting) = queue else { return faults };
    let of_language = |name: &str, since: Time, reason: &str| Fault {
        subject: Subject::Language(name.to_owned()),
        lasted: elapsed(since, report.at),
        error: format!("{name}: {reason}"),
    };
    for (name, since) in &report.failing_languages {
        let reason = report.sandboxes.iter().flatten().find_map(|sandbox| sandbox.failure_of(name));
        faults.insert(Missing::named(name), of_language(name, *since, reason.unwrap_or("no sandbox works")));
    }
    for transfer in &report.failing_transfers {
        let lasted = Duration::from_millis(transfer.failing_ms);
        faults.insert(transfer.missing, Fault { subject: Subject::File, lasted, error: transfer.error.clone() });
    }
    let lacked: BTreeSet<&Missing> = waiting.lacking.values().collect();
    faults.retain(|missing, _| lacked.contains(missing));
    if let Some((missing, since)) = Missing::after_takeover(evidence, report.at).zip(evidence.missing_since()) {
        let names: Vec<&str> = evidence.missing_languages(report.at).map(String::as_str).collect();
        faults.insert(missing, of_language(&names.join(", "), since, "missing on the new judger"));
    }
    faults
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use uuid::Uuid;

    use super::*;
    use crate::controller::report::SystemStatus;
    use crate::judger_status::UNTESTED;

    fn at(second: u64) -> Time {
        Time::UNIX_EPOCH + Duration::from_secs(second)
    }

    fn lacking_java(before: &SystemStatus, sandbox: &Value, second: u64) -> SystemStatus {
        let status = json!({
            "queued": 1,
            "jobs": [{"id": Uuid::nil(), "state": "blocked", "missing": Missing::named("java")}],
            "languages": [{"name": "java"}, {"name": "go"}],
            "sandboxes": [sandbox],
        });
        before.with_judger(serde_json::from_value(status).unwrap(), at(second), at(second))
    }

    fn seconds(report: &SystemStatus, evidence: &Evidence, second: u64) -> Vec<u64> {
        current(Queue::of(Some(report), at(second)), evidence).values().map(|fault| fault.lasted.as_secs()).collect()
    }

    #[test]
    fn a_language_fails_from_its_first_failed_test() {
        let failed = json!({"failed_languages": [{"language": "java"}, {"language": "go"}]});
        let mut report = SystemStatus::default();
        for (second, sandbox, expected) in [
            (0, &json!({"fault": UNTESTED}), &[][..]),
            (20, &json!({"languages": ["go"]}), &[]),
            (40, &failed, &[0]),
            (55, &failed, &[15]),
            (56, &json!({"languages": ["java"]}), &[]),
            (57, &failed, &[0]),
        ] {
            report = lacking_java(&report, sandbox, second);
            assert_eq!(seconds(&report, &Evidence::default(), second), expected, "{second}");
        }
        assert!(seconds(&report, &Evidence::default(), 99).is_empty(), "the report is stale");
    }

    #[test]
    fn a_restart_begins_anew() {
        let failed = json!({"failed_languages": [{"language": "java"}]});
        let status = json!({"start_id": "earlier", "languages": [{"name": "java"}], "sandboxes": [failed]});
        let before = SystemStatus::default().with_judger(serde_json::from_value(status).unwrap(), at(0), at(0));
        assert_eq!(seconds(&lacking_java(&before, &failed, 60), &Evidence::default(), 60), [0]);
    }

    #[test]
    fn a_lost_language_fails_from_the_takeover() {
        let report = lacking_java(&SystemStatus::default(), &json!({}), 30);
        let evidence = serde_json::from_value(json!({"missing": {"names": ["c"], "since": at(10)}})).unwrap();
        assert_eq!(seconds(&report, &evidence, 30), [20]);
    }
}
