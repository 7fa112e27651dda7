//! Judges what the drill has seen: each key must have one submission, one right verdict and one event.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;

use super::actors::FailedActors;
use super::load::{Load, Submission};

/// Further submissions with a problem are only counted.
const NAMED_MAX: usize = 10;

/// The result of a drill.
#[derive(Serialize)]
pub struct InstallationReport {
    pub ok: bool,
    pub seconds: f64,
    pub submissions: usize,
    /// Submissions that are stored once, with the right verdict of their first generation.
    pub verdicts: usize,
    /// Submissions with exactly one verdict event, which has the right verdict.
    pub events: usize,
    /// Failed POSTs of submissions. Those that succeed when repeated do not fail the drill.
    pub client_errors: usize,
    /// The same by kind.
    errors: BTreeMap<String, usize>,
    /// From the first POST to the event.
    pub slowest_verdict_seconds: f64,
    pub restarts: usize,
    pub crashes: usize,
    pub problems: Vec<String>,
}

impl InstallationReport {
    /// `failures` are those of the drill's own steps.
    pub(super) fn of(
        load: &Load<'_>,
        actors: &FailedActors,
        failures: &[anyhow::Error],
        took: Duration,
    ) -> InstallationReport {
        let (submissions, errors) = (load.submissions.borrow(), load.errors.borrow().clone());
        let mut problems: Vec<String> = failures.iter().map(|failure| format!("{failure:#}")).collect();
        let (mut verdicts, mut events, mut wrong) = (0, 0, Vec::new());
        for (key, submission) in submissions.iter() {
            let events_problem = events_problem(submission);
            events += usize::from(events_problem.is_none());
            // A drill that broke off has not read it, and has a failure that says why.
            let Some(stored) = &submission.stored else { continue };
            let verdict_problem = verdict_problem(submission, stored);
            verdicts += usize::from(verdict_problem.is_none());
            let name = submission.id.as_ref().unwrap_or(key);
            wrong.extend(verdict_problem.or(events_problem).map(|problem| format!("submission {name} {problem}")));
        }
        let unnamed = wrong.len().saturating_sub(NAMED_MAX);
        problems.extend(wrong.into_iter().take(NAMED_MAX));
        problems.extend((unnamed > 0).then(|| format!("{unnamed} more submissions have a problem")));
        let slowest = submissions.values().filter_map(|submission| Some(submission.ended? - submission.began)).max();
        let seconds = |time: Duration| (time.as_secs_f64() * 10.0).round() / 10.0;
        InstallationReport {
            ok: problems.is_empty(),
            seconds: seconds(took),
            submissions: submissions.len(),
            verdicts,
            events,
            client_errors: errors.values().sum(),
            errors,
            slowest_verdict_seconds: seconds(slowest.unwrap_or_default()),
            restarts: actors.restarts.get(),
            crashes: actors.crashes.get(),
            problems,
        }
    }
}

fn verdict_problem(submission: &Submission, stored: &[Value]) -> Option<String> {
    let [stored] = stored else { return Some(format!("is stored {} times", stored.len())) };
    let text = |field: &str| stored[field].as_str().unwrap_or_default();
    Some(if submission.id.as_deref() != Some(text("id")) {
        format!("is stored under the id {}", text("id"))
    } else if text("state") != "judged" {
        let id = text("id");
        format!(
            "was still {}; `judge-relay submissions show {id}` with the drill's --tenant has its history",
            text("state")
        )
    } else if text("verdict") != submission.expected {
        format!("has the verdict {}, not {}", text("verdict"), submission.expected)
    } else if stored["generation"] != 1 {
        format!("was judged in generation {}", stored["generation"])
    } else {
        return None;
    })
}

fn events_problem(submission: &Submission) -> Option<String> {
    match submission.verdict_events.values().collect::<Vec<_>>()[..] {
        [event] if event["verdict"] == submission.expected => None,
        [event] => Some(format!("has an event with the verdict {}, not {}", event["verdict"], submission.expected)),
        ref events => Some(format!("has {} verdict events", events.len())),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn with_events(verdicts: &[&str]) -> Submission {
        let event = |(id, verdict): (usize, &&str)| (id.to_string(), json!({ "verdict": verdict }));
        let verdict_events = verdicts.iter().enumerate().map(event).collect();
        let (began, id) = (tokio::time::Instant::now(), Some("a".to_owned()));
        Submission { expected: "accepted", began, id, verdict_events, ended: None, stored: None }
    }

    #[test]
    fn a_submission_is_stored_once_with_the_right_verdict() {
        let good = json!({ "id": "a", "state": "judged", "verdict": "accepted", "generation": 1 });
        let problem = |stored: &[Value]| verdict_problem(&with_events(&[]), stored);
        assert_eq!(problem(std::slice::from_ref(&good)), None);
        assert!(problem(&[]).is_some() && problem(&[good.clone(), good.clone()]).is_some());
        for (field, value) in [
            ("id", json!("b")),
            ("state", json!("parked")),
            ("verdict", json!("wrong_answer")),
            ("generation", json!(2)),
        ] {
            let mut bad = good.clone();
            bad[field] = value;
            assert!(problem(&[bad]).is_some(), "{field}");
        }
    }

    #[test]
    fn a_submission_has_one_event_with_the_right_verdict() {
        assert_eq!(events_problem(&with_events(&["accepted"])), None);
        for verdicts in [&[][..], &["wrong_answer"], &["accepted", "accepted"]] {
            assert!(events_problem(&with_events(verdicts)).is_some(), "{verdicts:?}");
        }
    }
}
