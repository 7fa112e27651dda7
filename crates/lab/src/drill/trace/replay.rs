//! The search for an order of steps that the model allows. Times decide where they can; what is equal, or was read at different moments of
//! one transaction, is tried in every order.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use judge_relay_protocol::submission::State;

use super::steps::{Happened, TraceState};
use crate::model::ModelRules;
use crate::sql::histories::History;

/// An answer is recorded without the submission's lock: it may belong before a step that is so much older, microseconds.
const UNLOCKED: i64 = 100_000;
/// The limit on search states. A history that needs more is too ambiguous to validate.
const PLACES_MAX: usize = 20_000;

/// A row, and the interval in which its step happened.
struct Item {
    happened: Happened,
    from: i64,
    to: i64,
}

/// Where the longest allowed prefix ends.
struct Stuck {
    steps: usize,
    place: TraceState,
    reasons: Vec<String>,
}

/// Looks for an order of the steps that the model allows, and returns how many steps they are.
///
/// # Errors
/// There is none. Says where the longest way ends, what the tables say came next, and what could have come.
pub fn replay(history: &History, rules: &ModelRules) -> Result<usize, String> {
    let items = items(history);
    if history.outbox.first().is_none_or(|row| row.cause != "submit" || row.generation != 1) {
        return Err("it was not submitted together with an intent of generation 1".to_owned());
    }
    let mut open = vec![(TraceState::first(history), vec![false; items.len()], 0)];
    let (mut seen, mut stuck) = (HashSet::new(), None::<Stuck>);
    while let Some((place, done, steps)) = open.pop() {
        let mut hasher = DefaultHasher::new();
        (&place, &done).hash(&mut hasher);
        if !seen.insert(hasher.finish()) {
            continue;
        }
        if seen.len() > PLACES_MAX {
            return Err(format!("no allowed order was found among {PLACES_MAX}"));
        }
        let mut reasons = Vec::new();
        if done.iter().all(|done| *done) && place.rows.outbox.len() == history.outbox.len() {
            match place.ends_as(history) {
                Ok(()) => return Ok(steps),
                Err(reason) => reasons.push(format!("it ends here, but {reason}")),
            }
        }
        let next = next(&place, &done, &items, history, rules, &mut reasons);
        if stuck.as_ref().is_none_or(|stuck| stuck.steps < steps) {
            stuck = Some(Stuck { steps, place, reasons });
        }
        // The earliest is tried first.
        open.extend(next.into_iter().rev().map(|(place, done)| (place, done, steps + 1)));
    }
    Err(stuck.map_or_else(String::new, |stuck| stuck.tell()))
}

/// All successor states, and why other steps are not allowed.
fn next(
    place: &TraceState,
    done: &[bool],
    items: &[Item],
    history: &History,
    rules: &ModelRules,
    reasons: &mut Vec<String>,
) -> Vec<(TraceState, Vec<bool>)> {
    let open = || items.iter().zip(done).filter(|(_, done)| !**done).map(|(item, _)| item);
    let outbox_row = history.outbox.get(place.rows.outbox.len()).map(|row| row.occurred);
    let earliest = open().map(|item| item.to).chain(outbox_row).min().unwrap_or(i64::MAX);
    let mut next = Vec::new();
    for (at, item) in items.iter().enumerate().filter(|(at, item)| !done[*at] && item.from <= earliest) {
        match place.after(item.happened, history, rules) {
            Ok(after) => {
                let mut done = done.to_vec();
                done[at] = true;
                next.push((after, done));
            }
            Err(reason) => reasons.push(format!("{}, but {reason}", words(item.happened, history))),
        }
    }
    if let Some(row) = history.outbox.get(place.rows.outbox.len()).filter(|row| row.occurred <= earliest) {
        let ways = place.outbox_row(history, rules);
        if ways.is_empty() {
            let (sequence, cause, generation) = (row.sequence, &row.cause, row.generation);
            reasons.push(format!(
                "row {sequence} of the outbox was written ({cause}, generation {generation}), but nothing had led to it"
            ));
        }
        next.extend(ways.into_iter().map(|after| (after, done.to_vec())));
    }
    next
}

fn items(history: &History) -> Vec<Item> {
    let exactly = |happened, at| Item { happened, from: at, to: at };
    let mut items = Vec::new();
    for (at, attempt) in history.attempts.iter().enumerate() {
        if attempt.event_id.is_some() {
            items.push(exactly(Happened::Begun(at), attempt.started));
        }
        items.extend(attempt.refunded.map(|refunded| exactly(Happened::Refunded(at), refunded)));
        // These ends are written with the answer.
        let is_end = matches!(attempt.close_reason.as_deref(), Some("door" | "refused"));
        if let Some(answered) = attempt.answered.filter(|_| !is_end) {
            items.push(Item { happened: Happened::Answered(at), from: answered - UNLOCKED, to: answered });
        }
    }
    for (at, result) in history.results.iter().enumerate() {
        // A finish and the outbox row that it writes are one transaction.
        let has_effect = matches!(&*result.disposition, "applied" | "system_error");
        let written = history.outbox.iter().map(|row| row.occurred).find(|occurred| *occurred >= result.applied);
        let to = written.filter(|_| has_effect).unwrap_or(result.applied);
        items.push(Item { happened: Happened::Came(at), from: result.applied, to });
    }
    let is_event = |cause: &str| matches!(cause, "verdict" | "parked" | "cancelled");
    for (at, row) in history.outbox.iter().enumerate().filter(|(_, row)| is_event(&row.cause) && row.replay == 0) {
        items.extend(row.published.map(|published| exactly(Happened::Published(at), published)));
    }
    items.sort_by_key(|item| item.to);
    items
}

fn words(happened: Happened, history: &History) -> String {
    match happened {
        Happened::Begun(at) => {
            let attempt = &history.attempts[at];
            format!("attempt {} of generation {} was begun", attempt.judge_id.simple(), attempt.generation)
        }
        Happened::Answered(at) => format!("attempt {} was answered", history.attempts[at].judge_id.simple()),
        Happened::Refunded(at) => format!("attempt {} was refunded", history.attempts[at].judge_id.simple()),
        Happened::Came(at) => {
            let result = &history.results[at];
            format!("a result of attempt {} was {}", result.judge_id.simple(), result.disposition)
        }
        Happened::Published(at) => {
            let row = &history.outbox[at];
            format!("event {} ({}) was published", row.sequence, row.cause)
        }
    }
}

impl Stuck {
    fn tell(&self) -> String {
        let rows = &self.place.rows;
        let could = match (rows.state, rows.live().next()) {
            (State::Pending | State::Judging, Some(_)) => "the end of the attempt that is live",
            (State::Pending | State::Judging, None) => "an attempt, or a late result",
            (State::Parked, _) => "a late verdict, a redrive",
            (State::Judged | State::Cancelled, _) => "nothing by itself",
        };
        let (state, generation) = (rows.state, rows.generation);
        let reasons =
            if self.reasons.is_empty() { "nothing more happened".to_owned() } else { self.reasons.join("; ") };
        let allowed = format!("the model allows {could}, or a person's command");
        format!(
            "after {} steps it was {state} in generation {generation}, and then {reasons}. Here {allowed}",
            self.steps
        )
    }
}
