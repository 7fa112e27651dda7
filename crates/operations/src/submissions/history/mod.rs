//! What happened to a submission, in order, from its rows alone.
//!
//! A pure function. A row remembers only its last lease and its newest progress, so the timeline has no more than those.

use chrono::{DateTime, SecondsFormat, Utc};
use judge_relay_protocol::JudgeId;
use judge_relay_store::reports::{AttemptRow, DeadLetterRow, IntentRow, Journey, ResultRow};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::current_status::cause_text;

/// One thing that happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct TimelineEvent {
    /// When, by the database's clock.
    pub at: DateTime<Utc>,
    /// The kind of event; a stable value for programs.
    pub event: Happened,
    /// A readable description.
    pub detail: String,
}

/// The kinds of things that happen to a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Happened {
    /// It was committed with its first intent.
    Submitted,
    /// Another intent to have it judged was written.
    DueAgain,
    /// A process leased an intent.
    Claimed,
    /// An intent entered its lane's stream.
    Published,
    /// An intent became obsolete before it was published.
    Superseded,
    /// An intent was found to be unpublishable.
    Quarantined,
    /// An attempt was begun and its POST sent.
    Dispatched,
    /// The controller answered the POST, or sent its first callback for the attempt.
    Answered,
    /// The newest progress update of an attempt came.
    Progress,
    /// An attempt ended without a verdict of its own.
    AttemptClosed,
    /// A result came.
    Callback,
    /// A result became the current verdict.
    Applied,
    /// The submission or its rejudge was cancelled.
    Cancelled,
    /// An operator took it out of the counters.
    Excluded,
    /// An operator put it back.
    Included,
    /// An event was published for consumers.
    EventPublished,
    /// It was parked until an operator acts.
    Parked,
    /// Its dead letter was resolved.
    Resolved,
    /// Earlier history was deleted after its retention period.
    Swept,
}

/// Everything that the rows remember, oldest first.
pub fn timeline(journey: &Journey) -> Vec<TimelineEvent> {
    let submission = &journey.submission;
    let mut events = Events(Vec::new());
    let origin = journey.imported_at.map_or_else(|| first_lane(journey), |_| ", imported".to_owned());
    events.add(submission.created_at, Happened::Submitted, format!("generation 1{origin}"));
    if let Some(at) = submission.swept_at {
        let detail = "its history up to here was removed after the retention period; the current verdict was kept";
        events.add(at, Happened::Swept, detail.to_owned());
    }
    journey.intents.iter().for_each(|intent| events.of_intent(intent));
    journey.attempts.iter().for_each(|attempt| events.of_attempt(attempt));
    journey.results.iter().for_each(|result| events.of_result(result));
    journey.dead_letters.iter().for_each(|dead_letter| events.of_dead_letter(dead_letter));
    // A stable sort keeps events with equal times in processing order.
    events.0.sort_by_key(|event| event.at);
    events.0
}

/// A rejudge moves a submission to another lane, so only its first intent shows the original one. Without that row the
/// lane is unknown.
fn first_lane(journey: &Journey) -> String {
    let first = journey.intents.iter().find(|intent| intent.cause == "submit");
    let lane = first.and_then(|intent| intent.destination.strip_prefix("judge:"));
    let now = journey.submission.swept_at.is_none().then_some(&*journey.submission.lane);
    lane.or(now).map(|lane| format!(", lane {lane}")).unwrap_or_default()
}

struct Events(Vec<TimelineEvent>);

impl Events {
    fn add(&mut self, at: DateTime<Utc>, event: Happened, detail: String) {
        self.0.push(TimelineEvent { at, event, detail });
    }

    fn of_intent(&mut self, intent: &IntentRow) {
        let entry = intent.stream_id.as_deref().unwrap_or_default();
        if intent.destination == "events" {
            if intent.event_type == "SubmissionCancelled" {
                let (event, detail) = match intent.change.as_deref() {
                    Some("excluded") => (Happened::Excluded, "its verdict stays and is not counted".to_owned()),
                    Some("included") => (Happened::Included, "its verdict is counted again".to_owned()),
                    _ => (Happened::Cancelled, format!("generation {}", intent.generation)),
                };
                self.add(intent.occurred_at, event, detail);
            }
            if let Some(at) = intent.published_at {
                self.add(at, Happened::EventPublished, format!("{} as entry {entry} of events", intent.event_type));
            }
        } else {
            self.of_judge_intent(intent, entry);
        }
        if let Some(at) = intent.quarantined_at {
            let error = intent.last_error.as_deref().unwrap_or("no reason was recorded");
            self.add(at, Happened::Quarantined, format!("{}: {error}", intent.event_type));
        }
    }

    fn of_judge_intent(&mut self, intent: &IntentRow, entry: &str) {
        if intent.cause != "submit" {
            let due = at_text(intent.available_at);
            let detail = format!("generation {}, due at {due}: {}", intent.generation, cause_text(&intent.cause));
            self.add(intent.occurred_at, Happened::DueAgain, detail);
        }
        if let Some(at) = intent.claimed_at {
            let nth = intent.attempt_count;
            // The row does not record the holder of a lease that has ended.
            let holder = match intent.claimed_by {
                Some(_) => format!(" by {}", host_text(intent.claimed_host.as_deref())),
                None => String::new(),
            };
            self.add(at, Happened::Claimed, format!("leased{holder}, for the {} time", ordinal(nth)));
        }
        if let Some(at) = intent.published_at {
            self.add(at, Happened::Published, format!("entry {entry} of {}", intent.destination));
        }
        if let Some(at) = intent.superseded_at {
            let detail = format!("its intent of generation {} was not needed any more", intent.generation);
            self.add(at, Happened::Superseded, detail);
        }
    }

    fn of_attempt(&mut self, attempt: &AttemptRow) {
        let name = attempt_name(attempt.judge_id);
        let kind = if attempt.is_rescue { "rescue of an attempt whose sender died, attempt" } else { "attempt" };
        let host = host_text(attempt.host.as_deref());
        let dispatched = format!("{kind} {name} of generation {} by {host}", attempt.generation);
        self.add(attempt.started_at, Happened::Dispatched, dispatched);
        if let Some(at) = attempt.answered_at {
            self.add(at, Happened::Answered, answer_text(attempt, &name));
        }
        if let (Some(at), Some(progress)) = (attempt.progress_at, &attempt.progress) {
            self.add(at, Happened::Progress, format!("attempt {name}: {progress}"));
        }
        if let (Some(at), Some(reason)) = (attempt.finished_at, &attempt.close_reason) {
            self.add(at, Happened::AttemptClosed, format!("attempt {name}: {reason}"));
        }
        if attempt.duplicate_count > 0 || attempt.conflict_count > 0 {
            let (same, other) = (attempt.duplicate_count, attempt.conflict_count);
            let at = attempt.finished_at.unwrap_or(attempt.started_at);
            let detail = format!("attempt {name}: its result came again, {same} times the same, {other} times another");
            self.add(at, Happened::Callback, detail);
        }
    }

    fn of_result(&mut self, result: &ResultRow) {
        let name = attempt_name(result.judge_id);
        let via = match result.via.as_str() {
            "stream" => "by callback, buffered in Redis while PostgreSQL was unavailable",
            "shadow" => "from its shadow rejudge, applied by an operator",
            _ => "by callback",
        };
        let reason = result.reason.as_deref().map(|reason| format!(": {reason}")).unwrap_or_default();
        let received = format!("result of attempt {name} {via}, {}{reason}", result.disposition);
        self.add(result.received_at, Happened::Callback, received);
        if result.disposition == "applied" {
            let detail = format!("the result of attempt {name} is the verdict of generation {}", result.generation);
            self.add(result.applied_at, Happened::Applied, detail);
        }
    }

    fn of_dead_letter(&mut self, dead_letter: &DeadLetterRow) {
        let detail = format!("by {}: {}: {}", dead_letter.boundary, dead_letter.cause_class, dead_letter.message);
        self.add(dead_letter.created_at, Happened::Parked, detail);
        if let (Some(at), Some(who), Some(how)) =
            (dead_letter.resolved_at, &dead_letter.resolved_by, &dead_letter.resolution)
        {
            self.add(at, Happened::Resolved, format!("by {who}: {how}"));
        }
    }
}

fn answer_text(attempt: &AttemptRow, name: &str) -> String {
    let status = attempt.http_status.map(|status| format!(" with status {status}")).unwrap_or_default();
    let took = attempt.answer_ms.map(|ms| format!(" after {ms} ms")).unwrap_or_default();
    let answer = attempt.answer.as_deref().map(|answer| format!(": {answer}")).unwrap_or_default();
    // The row's state is the newest one: an answer that once was ambiguous shows as what it turned out to be.
    format!("attempt {name}{status}{took}, now {}{answer}", attempt.state)
}

/// A time as it is written inside sentences.
pub(super) fn at_text(at: DateTime<Utc>) -> String {
    at.to_rfc3339_opts(SecondsFormat::Millis, true)
}

/// An attempt's name as it is in its callback URLs.
pub fn attempt_name(judge_id: Uuid) -> String {
    JudgeId(judge_id).to_string()
}

/// A process by its host.
pub(super) fn host_text(host: Option<&str>) -> String {
    host.map_or_else(|| "a process that has ended".to_owned(), |host| format!("the process on {host}"))
}

fn ordinal(number: i32) -> String {
    let ending = match (number % 10, number % 100) {
        (_, 11..=13) => "th",
        (1, _) => "st",
        (2, _) => "nd",
        (3, _) => "rd",
        _ => "th",
    };
    format!("{number}{ending}")
}

#[cfg(test)]
pub mod tests;
