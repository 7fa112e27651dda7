//! Describes the current status of a submission: its stage, what holds it, and what happens next and when.
//!
//! A pure function of its rows. `timeline` describes the past.

#[cfg(test)]
mod tests;

use chrono::{DateTime, Duration, Utc};
use judge_relay_protocol::submission::{AttemptState, State};
use judge_relay_store::reports::{AttemptRow, IntentRow, Journey};
use serde::Serialize;
use utoipa::ToSchema;

use crate::submissions::history::{at_text, attempt_name, host_text};

/// A lease that ends further ahead than this predates a clock jump, and counts as expired.
const LEASE_HOURS_MAX: i64 = 1;

/// A due time further ahead than this predates a clock jump, and counts as due.
const DUE_DAYS_MAX: i64 = 1;

/// The current status of a submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Whereabouts)]
pub struct CurrentStatus {
    /// The processing stage; a stable value for programs.
    pub stage: Stage,
    /// The component that holds it, and since when.
    pub holder: String,
    /// What happens next, and what an operator can do if nothing happens by itself.
    pub next: String,
    /// When that happens at the latest, if that is known; by the database's clock.
    pub next_at: Option<DateTime<Utc>>,
}

/// The processing stages of a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// Its intent waits in the outbox.
    WaitingInOutbox,
    /// Its next attempt is due later.
    WaitingForRetry,
    /// A process is publishing its intent.
    BeingPublished,
    /// Its intent cannot be published as it is.
    Quarantined,
    /// Its entry waits in the lane's stream.
    InStream,
    /// A process is sending it to the controller.
    BeingSent,
    /// The controller has it.
    AtController,
    /// It was sent, and whether the controller has it is not known.
    AnswerAmbiguous,
    /// It is orphaned; Reconciler looks for such submissions.
    Unheld,
    /// It needs an operator.
    Parked,
    /// It has a verdict.
    Judged,
    /// It was cancelled.
    Cancelled,
}

const NO_REQUEST: &str = "Nothing. It cannot be rejudged: it was imported without a request.";

/// Derives the current status from one snapshot of the submission's rows.
pub fn current_status(journey: &Journey) -> CurrentStatus {
    match journey.submission.state.known() {
        Some(State::Judged) => judged(journey),
        Some(State::Parked) => parked(journey),
        Some(State::Cancelled) => CurrentStatus {
            stage: Stage::Cancelled,
            holder: format!("nobody: it was cancelled at {}", at_text(journey.submission.updated_at)),
            next: if journey.has_request { "Nothing. An operator can still rejudge it." } else { NO_REQUEST }
                .to_owned(),
            next_at: None,
        },
        _ => match live_attempt(journey) {
            Some(attempt) => at_attempt(journey, attempt),
            None => pending(journey),
        },
    }
}

fn live_attempt(journey: &Journey) -> Option<&AttemptRow> {
    let is_live =
        |attempt: &&AttemptRow| attempt.purpose == "live" && attempt.state.known().is_some_and(AttemptState::is_live);
    journey.attempts.iter().rfind(is_live)
}

fn judged(journey: &Journey) -> CurrentStatus {
    let submission = &journey.submission;
    let verdict = submission.verdict.as_ref().map_or("unknown", |verdict| verdict.as_str());
    let since = submission.judged_at.map(|at| format!(" since {}", at_text(at))).unwrap_or_default();
    let waiting = journey.intents.iter().find(|intent| intent.destination == "events" && is_open(intent));
    let next = match waiting {
        Some(event) if event.quarantined_at.is_some() => {
            "The event for the judge's consumers cannot be published as it is; an operator must look at the outbox row."
        }
        Some(_) => "The event for the judge's consumers is published to the stream.",
        None if !journey.has_request => NO_REQUEST,
        None => "Nothing. Only a rejudge changes the verdict.",
    };
    let generation = submission.generation;
    CurrentStatus {
        stage: Stage::Judged,
        holder: format!("PostgreSQL: {verdict} is the verdict of generation {generation}{since}"),
        next: next.to_owned(),
        next_at: None,
    }
}

fn parked(journey: &Journey) -> CurrentStatus {
    let dead_letter = journey.dead_letters.iter().rfind(|dead_letter| dead_letter.resolved_at.is_none());
    let holder = match dead_letter {
        Some(dead_letter) => format!(
            "a dead letter of {} since {}: {}: {}",
            dead_letter.boundary,
            at_text(dead_letter.created_at),
            dead_letter.cause_class,
            dead_letter.message
        ),
        None => format!("nobody since {}; its dead letter was resolved", at_text(journey.submission.updated_at)),
    };
    CurrentStatus {
        stage: Stage::Parked,
        holder,
        next: "Nothing by itself, except that a late verdict of this generation still counts. After the cause is removed, \
               an operator can redrive it (same generation, fresh budget) or rejudge it (new generation)."
            .to_owned(),
        next_at: None,
    }
}

fn at_attempt(journey: &Journey, attempt: &AttemptRow) -> CurrentStatus {
    let name = attempt_name(attempt.judge_id);
    let since = at_text(attempt.answered_at.unwrap_or(attempt.started_at));
    let deadline = at_text(attempt.deadline_at);
    match attempt.state.known() {
        Some(AttemptState::Sending) => CurrentStatus {
            stage: Stage::BeingSent,
            holder: format!("{}, which is sending it as attempt {name} since {since}", host_text(attempt.host.as_deref())),
            next: "The controller answers. If the sending process dies first, another one closes this attempt and sends a \
                   new one."
                .to_owned(),
            next_at: None,
        },
        Some(AttemptState::Ambiguous) => {
            let answer = attempt.answer.as_deref().unwrap_or("no answer");
            CurrentStatus {
                stage: Stage::AnswerAmbiguous,
                holder: format!("perhaps the controller, as attempt {name} since {since}; its answer was: {answer}"),
                next: overdue_or(journey, attempt, format!(
                    "The controller calls back if it has it; without a callback until {deadline} it is sent again."
                )),
                next_at: Some(attempt.deadline_at),
            }
        }
        _ => {
            let progress = attempt.progress.as_deref().map(|word| format!(", last heard: {word}")).unwrap_or_default();
            CurrentStatus {
                stage: Stage::AtController,
                holder: format!("the controller, as attempt {name} since {since}{progress}"),
                next: overdue_or(journey, attempt, format!(
                    "The controller calls back with the result; without a callback until {deadline} it is sent again."
                )),
                next_at: Some(attempt.deadline_at),
            }
        }
    }
}

fn overdue_or(journey: &Journey, attempt: &AttemptRow, next: String) -> String {
    if attempt.deadline_at > journey.now {
        return next;
    }
    "Its deadline has passed: the reconciler sends it again, unless the whole controller is silent; then look whether the \
     judgers are up and whether callbacks reach BASE_URL."
        .to_owned()
}

/// Neither published nor superseded.
fn is_open(intent: &IntentRow) -> bool {
    intent.published_at.is_none() && intent.superseded_at.is_none()
}

fn pending(journey: &Journey) -> CurrentStatus {
    let wanted = |intent: &&IntentRow| {
        intent.destination != "events"
            && intent.generation == journey.submission.generation
            && intent.superseded_at.is_none()
    };
    let Some(intent) = journey.intents.iter().rfind(wanted) else { return unheld(journey) };
    if let (Some(published), Some(entry)) = (intent.published_at, &intent.stream_id) {
        // If the entry was consumed and its attempt has ended, only Reconciler can requeue the submission.
        return if journey.submission.state == State::Judging {
            unheld(journey)
        } else {
            in_stream(journey, intent, published, entry)
        };
    }
    if let Some(quarantined) = intent.quarantined_at {
        return quarantine(intent, quarantined);
    }
    let now = journey.now;
    let lease = intent.claim_until.filter(|end| *end > now && *end <= now + Duration::hours(LEASE_HOURS_MAX));
    if let Some(end) = lease {
        return CurrentStatus {
            stage: Stage::BeingPublished,
            holder: format!(
                "{}, which leased its intent until {}",
                host_text(intent.claimed_host.as_deref()),
                at_text(end)
            ),
            next:
                "It is published to its lane's stream; if that has not happened when the lease ends, another process \
                   does it."
                    .to_owned(),
            next_at: Some(end),
        };
    }
    if intent.available_at > now && intent.available_at <= now + Duration::days(DUE_DAYS_MAX) {
        return CurrentStatus {
            stage: Stage::WaitingForRetry,
            holder: format!(
                "the outbox in PostgreSQL since {} ({})",
                at_text(intent.occurred_at),
                cause_text(&intent.cause)
            ),
            next: stopped_or(journey, retry_text(intent)),
            next_at: Some(intent.available_at),
        };
    }
    waiting(journey, intent)
}

fn retry_text(intent: &IntentRow) -> String {
    let text = match intent.cause.as_str() {
        "streak" => {
            "The judgers were at fault: look at them. It waits for its back-off, and for the next verdict if every job fails. \
             It costs no attempt."
        }
        _ => "It is due again after its back-off.",
    };
    text.to_owned()
}

fn waiting(journey: &Journey, intent: &IntentRow) -> CurrentStatus {
    let cause = if intent.cause == "submit" { String::new() } else { format!(" ({})", cause_text(&intent.cause)) };
    let error = intent.last_error.as_deref().map(|error| format!("; the last try failed: {error}")).unwrap_or_default();
    let lane = &journey.submission.lane;
    CurrentStatus {
        stage: Stage::WaitingInOutbox,
        holder: format!("the outbox in PostgreSQL since {}{cause}{error}", at_text(intent.occurred_at)),
        next: stopped_or(
            journey,
            format!("It is published when lane {lane} has room in its window and its turn comes; users take turns."),
        ),
        next_at: None,
    }
}

/// Describes what blocks the lane or the controller, or else returns the next step.
fn stopped_or(journey: &Journey, next: String) -> String {
    let lane = &journey.submission.lane;
    match &journey.blocked_by {
        _ if journey.lane_paused => format!("Lane {lane} is paused: nothing, until an operator resumes it."),
        Some(why) => format!(
            "The controller accepts no jobs now ({why}). The service keeps probing it and resumes automatically."
        ),
        None => next,
    }
}

fn in_stream(journey: &Journey, intent: &IntentRow, published: DateTime<Utc>, entry: &str) -> CurrentStatus {
    CurrentStatus {
        stage: Stage::InStream,
        holder: format!("entry {entry} of the Redis stream {} since {}", intent.destination, at_text(published)),
        next: stopped_or(
            journey,
            "A dispatcher reads it when the controller has room for it. If the entry is lost, the reconciler makes it due \
             again."
                .to_owned(),
        ),
        next_at: None,
    }
}

fn quarantine(intent: &IntentRow, since: DateTime<Utc>) -> CurrentStatus {
    let error = intent.last_error.as_deref().unwrap_or("no reason was recorded");
    CurrentStatus {
        stage: Stage::Quarantined,
        holder: format!("the outbox in PostgreSQL, quarantined since {}: {error}", at_text(since)),
        next: "Nothing by itself. After the cause is removed, an operator can redrive it.".to_owned(),
        next_at: None,
    }
}

fn unheld(journey: &Journey) -> CurrentStatus {
    CurrentStatus {
        stage: Stage::Unheld,
        holder: format!("nobody since {}", at_text(journey.submission.updated_at)),
        next: stopped_or(journey, "The reconciler finds it and makes it due again.".to_owned()),
        next_at: None,
    }
}

/// Describes why an intent was written.
pub(super) fn cause_text(cause: &str) -> &str {
    match cause {
        "submit" => "submitted",
        "deadline" => "no result of the attempt before it arrived",
        "system_error" => "the judge failed on the attempt before it",
        "streak" => "a judger failed on the attempt before it, which does not count",
        "door" => "the controller did not accept the attempt before it",
        "redrive" => "an operator redrove it",
        "rejudge" => "an operator had it rejudged",
        "loss" => "its stream entry was lost",
        other => other,
    }
}
