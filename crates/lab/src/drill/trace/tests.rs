//! Histories that can have happened, and one for each kind that cannot.

use uuid::Uuid;

use super::*;
use crate::sql::histories::{AttemptRecord, OutboxRecord, ResultRecord};

const INTENT: Uuid = Uuid::from_u128(1);

fn outbox_row(sequence: i64, generation: i32, cause: &str, occurred: i64) -> OutboxRecord {
    let is_event = matches!(cause, "verdict" | "parked" | "cancelled");
    OutboxRecord {
        event_id: Uuid::from_u128(sequence.unsigned_abs().into()),
        sequence,
        generation,
        cause: cause.to_owned(),
        occurred,
        published: Some(occurred + if is_event { 5 } else { 1 }),
        ..OutboxRecord::default()
    }
}

fn tried(number: u128, generation: i32, intent: Uuid, started: i64, end: (&str, Option<&str>)) -> AttemptRecord {
    AttemptRecord {
        judge_id: Uuid::from_u128(100 + number),
        generation,
        event_id: Some(intent),
        stream_id: Some(format!("{number}-0")),
        state: end.0.to_owned(),
        close_reason: end.1.map(str::to_owned),
        started,
        ..AttemptRecord::default()
    }
}

fn came(number: u128, generation: i32, disposition: &str, applied: i64) -> ResultRecord {
    ResultRecord { judge_id: Uuid::from_u128(100 + number), generation, disposition: disposition.to_owned(), applied }
}

/// Submitted, failed once, judged; rejudged, and judged again after a redrive of what was parked.
fn history() -> History {
    let intent = |sequence: u128| Uuid::from_u128(sequence);
    let mut parked = outbox_row(5, 2, "parked", 151);
    parked.letter = Some("refused_400".to_owned());
    History {
        id: Uuid::from_u128(7),
        state: "judged".to_owned(),
        generation: 2,
        verdict_generation: Some(2),
        outbox: vec![
            outbox_row(1, 1, "submit", 0),
            outbox_row(2, 1, "system_error", 21),
            outbox_row(3, 1, "verdict", 61),
            outbox_row(4, 2, "rejudge", 100),
            parked,
            outbox_row(6, 2, "redrive", 200),
            outbox_row(7, 2, "verdict", 251),
        ],
        attempts: vec![
            tried(1, 1, INTENT, 10, ("closed", Some("system_error"))),
            tried(2, 1, intent(2), 40, ("finished", None)),
            tried(3, 2, intent(4), 120, ("closed", Some("refused"))),
            tried(4, 2, intent(6), 220, ("finished", None)),
        ],
        results: vec![
            came(1, 1, "system_error", 20),
            came(2, 1, "applied", 60),
            came(1, 1, "stale", 130),
            came(4, 2, "applied", 250),
            came(4, 2, "conflicting", 260),
        ],
    }
}

fn rules() -> ModelRules {
    rules_of(&[("JUDGE_RELAY_ATTEMPTS_MAX".to_owned(), "3".to_owned())])
}

/// Its sender was taken for dead, or it was overdue; then its verdict came, and nothing is left of why it had been closed.
#[test]
fn a_late_verdict_hides_why_its_attempt_was_closed() {
    for cause in ["loss", "deadline"] {
        let mut again = outbox_row(2, 1, cause, 20);
        (again.published, again.is_superseded) = (None, true);
        let history = History {
            id: Uuid::from_u128(7),
            state: "judged".to_owned(),
            generation: 1,
            verdict_generation: Some(1),
            outbox: vec![outbox_row(1, 1, "submit", 0), again, outbox_row(3, 1, "verdict", 31)],
            attempts: vec![tried(1, 1, INTENT, 10, ("finished", None))],
            results: vec![came(1, 1, "applied", 30)],
        };
        assert!(replay(&history, &rules()).is_ok(), "{cause}: {:?}", replay(&history, &rules()));
    }
}

#[test]
fn what_can_have_happened_is_replayed_to_its_last_step() {
    assert_eq!(
        replay(&history(), &rules()),
        Ok(4 + 5 + 3 + 3),
        "attempts, results, events published, and what no other row tells of"
    );
}

#[test]
fn timestamps_of_one_transaction_may_be_read_in_any_order() {
    let mut history = history();
    // A microsecond is all that lies between them, or nothing.
    for row in &mut history.outbox {
        row.occurred /= 20;
        row.published = row.published.map(|at| at / 20);
    }
    history.attempts.iter_mut().for_each(|attempt| attempt.started /= 20);
    history.results.iter_mut().for_each(|result| result.applied /= 20);
    assert!(replay(&history, &rules()).is_ok(), "{:?}", replay(&history, &rules()));
}

/// A change that makes the history impossible, and what must be said of it.
type Planted = (&'static str, fn(&mut History), &'static str);

const PLANTED: &[Planted] = &[
    (
        "two verdicts of one generation",
        |history| history.results[4].disposition = "applied".to_owned(),
        "was applied, but it was to be duplicate",
    ),
    (
        "a POST without an intent",
        |history| history.attempts[1].event_id = Some(Uuid::max()),
        "no intent had asked for it",
    ),
    (
        "an event before its verdict",
        |history| history.results[1].applied = 70,
        "row 3 of the outbox was written (verdict, generation 1), but nothing had led to it",
    ),
    (
        "an older generation after a newer one",
        |history| {
            history.results[2].disposition = "applied".to_owned();
            history.outbox.insert(4, outbox_row(5, 1, "verdict", 131));
        },
        "was applied, but it was to be stale",
    ),
    (
        "two attempts at once",
        |history| (history.attempts[1].started, history.attempts[1].event_id) = (15, Some(INTENT)),
        "Ack(LiveElsewhere) was to be done with the entry",
    ),
    (
        "a rescue of what was answered",
        |history| {
            let attempt = AttemptRecord { answered: Some(12), ..history.attempts[0].clone() };
            let rescue = AttemptRecord {
                judge_id: Uuid::from_u128(9),
                is_rescue: true,
                started: 1_000_000,
                answered: None,
                ..attempt.clone()
            };
            history.attempts = vec![attempt, rescue];
            history.outbox.truncate(1);
            history.results.clear();
        },
        "was to be done with the entry",
    ),
    (
        "an event before an earlier one",
        |history| history.outbox[2].published = Some(300),
        "an earlier event of the submission had not left",
    ),
    (
        "a generation that nobody asked for",
        |history| history.outbox[5].generation = 3,
        "row 6 of the outbox was written (redrive, generation 3), but nothing had led to it",
    ),
    ("another end", |history| history.state = "parked".to_owned(), "it was to be judged in generation 2, not parked"),
];

#[test]
fn what_cannot_have_happened_is_found_and_named() {
    for (name, plant, expected) in PLANTED {
        let mut history = history();
        plant(&mut history);
        let found = replay(&history, &rules()).expect_err(name);
        assert!(found.contains(expected), "{name}: {found}");
        assert!(found.contains("the model allows"), "{name}: {found}");
    }
}
