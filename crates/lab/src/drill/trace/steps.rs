//! One step of a replay: applies a recorded step to the model and compares the result with the tables.

use judge_relay_protocol::submission::{AttemptState, Begin, State};
use judge_relay_protocol::{OutboxCause, Verdict};

use crate::model::{Answer, Callback, DeadLetter, Entry, Fate, ModelRules, Rows, Says};
use crate::sql::histories::{AttemptRecord, History, OutboxRecord};

/// A row other than one of the outbox. Named by its place in the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Happened {
    /// An attempt's row was written.
    Begun(usize),
    /// The answer to its POST, or its first progress, was recorded.
    Answered(usize),
    /// An attempt was taken off the budget.
    Refunded(usize),
    /// A finish was applied.
    Came(usize),
    /// An event was marked as published.
    Published(usize),
}

/// The state of a replay.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct TraceState {
    pub(super) rows: Rows,
    /// Maps each attempt of the history to one of the model.
    names: Vec<Option<usize>>,
}

impl TraceState {
    pub(super) fn first(history: &History) -> TraceState {
        TraceState { rows: Rows::submitted(), names: vec![None; history.attempts.len()] }
    }

    /// The recorded attempt behind the model's live one.
    fn live(&self) -> Option<(usize, usize)> {
        let live = self.rows.live().next()?;
        Some((live, self.names.iter().position(|name| *name == Some(live))?))
    }

    /// The state after the step that this row records.
    pub(super) fn after(
        &self,
        happened: Happened,
        history: &History,
        rules: &ModelRules,
    ) -> Result<TraceState, String> {
        let mut place = self.clone();
        match happened {
            Happened::Begun(attempt) => place.begin(attempt, history, rules)?,
            Happened::Answered(attempt) => {
                let live = place.names[attempt].filter(|name| place.rows.attempts[*name].state.is_live());
                place.rows.heard(live.ok_or("it was over already")?);
            }
            Happened::Refunded(_) => place.rows.refund(),
            Happened::Came(result) => place.apply(result, history, rules)?,
            Happened::Published(row) => {
                if !place.rows.outbox.get(row).is_some_and(|_| place.rows.is_due(row, rules)) {
                    return Err("an earlier event of the submission had not left".to_owned());
                }
                place.publish(row, rules);
            }
        }
        place.agrees(self.rows.outbox.len(), history)?;
        Ok(place)
    }

    fn publish(&mut self, row: usize, rules: &ModelRules) {
        let fence = self.rows.claim(row);
        self.rows.mark(fence, Entry { row, copy: 0 }, rules);
    }

    fn begin(&mut self, attempt: usize, history: &History, rules: &ModelRules) -> Result<(), String> {
        let tried = &history.attempts[attempt];
        let row = history.outbox.iter().position(|row| Some(row.event_id) == tried.event_id);
        let row = row.filter(|row| *row < self.rows.outbox.len()).ok_or("no intent had asked for it")?;
        let intent = &self.rows.outbox[row];
        if intent.cause.is_event() || intent.generation != tried.generation {
            return Err(format!("its intent is of generation {}", intent.generation));
        }
        // The entry id distinguishes an entry from its duplicate.
        let copy = history.attempts.iter().position(|other| other.stream_id == tried.stream_id).unwrap_or_default();
        let entry = Entry { row, copy: u8::try_from(copy).unwrap_or(u8::MAX) };
        let decided = self.rows.decide(entry, rules);
        let is_as_decided = match decided {
            Begin::Attempt => !tried.is_rescue,
            Begin::Rescue(_) => tried.is_rescue,
            Begin::Park(_) | Begin::Ack(_) => false,
        };
        if !is_as_decided {
            return Err(format!("{decided:?} was to be done with the entry"));
        }
        self.names[attempt] = self.rows.write(entry, decided, rules).map_err(|_| "another attempt was live")?;
        Ok(())
    }

    fn apply(&mut self, result: usize, history: &History, rules: &ModelRules) -> Result<(), String> {
        let came = &history.results[result];
        let attempt = history.attempts.iter().position(|attempt| attempt.judge_id == came.judge_id);
        let known = attempt.and_then(|attempt| self.names[attempt]);
        if known.is_none() && attempt.is_some_and(|attempt| history.attempts[attempt].event_id.is_some()) {
            return Err("the attempt had not begun".to_owned());
        }
        let next = history.outbox.get(self.rows.outbox.len()).map(|row| &*row.cause);
        let says = match &*came.disposition {
            "applied" => Some(Says::Verdict(Verdict::Accepted)),
            "system_error" => Some(Says::Failed),
            _ => None,
        };
        let callback =
            |says| Callback { attempt: known, generation: came.generation, says, is_uncounted: next == Some("streak") };
        let Some(says) = says else {
            // The content is unknown, so one of the two possibilities must have no effect.
            let is_vain = |says| !self.rows.clone().finish(callback(says), rules).has_effect();
            let is_possible = is_vain(Says::Failed) || is_vain(Says::Verdict(Verdict::Accepted));
            return if is_possible { Ok(()) } else { Err("it was to take effect".to_owned()) };
        };
        let (written, attempts) = (self.rows.outbox.len(), self.rows.attempts.len());
        let applied = self.rows.finish(callback(says), rules);
        if !applied.has_effect() {
            return Err(format!("it was to be {}", applied.disposition()));
        }
        if let (None, Some(attempt)) = (known, attempt) {
            self.names[attempt] = Some(attempts);
        }
        // A verdict in the same transaction: the intent that it would supersede is not even written.
        if next == Some("verdict") && says == Says::Failed {
            self.rows.outbox.truncate(written);
        }
        Ok(())
    }

    /// The steps that could have written the next outbox row without leaving any other row.
    pub(super) fn outbox_row(&self, history: &History, rules: &ModelRules) -> Vec<TraceState> {
        let written = self.rows.outbox.len();
        let Some(next) = history.outbox.get(written) else { return Vec::new() };
        let mut ways = Vec::new();
        let mut way = |act: &dyn Fn(&mut TraceState) -> bool| {
            let mut place = self.clone();
            if act(&mut place) && place.agrees(written, history).is_ok() {
                ways.push(place);
            }
        };
        let live = self.live();
        let closed_as = |reason: &str| {
            // A late verdict of the attempt has wiped out why it had been closed before.
            let was_closed = |attempt: &AttemptRecord| {
                attempt.close_reason.as_deref() == Some(reason) || attempt.state == AttemptState::Finished.as_str()
            };
            live.filter(|(_, attempt)| was_closed(&history.attempts[*attempt])).map(|one| one.0)
        };
        match &*next.cause {
            "redrive" => way(&|place| place.rows.redrive()),
            "cancelled" => way(&|place| place.rows.cancel()),
            "rejudge" => way(&|place| {
                // Skips a generation that is known only from a finish.
                place.rows.rejudge(Some(next.generation - 1));
                true
            }),
            "door" => {
                if let Some(attempt) = closed_as("door") {
                    way(&|place| {
                        place.rows.not_sent(attempt);
                        true
                    });
                }
                if let Some(attempt) = closed_as("refused") {
                    way(&|place| place.rows.failed(attempt, rules));
                }
            }
            "streak" => way(&|place| place.rows.reinstate(rules)),
            "deadline" => {
                for (reason, is_probe) in [("deadline", false), ("probe", true)] {
                    if let Some(attempt) = closed_as(reason) {
                        way(&|place| place.rows.overdue(attempt, is_probe, rules));
                    }
                }
            }
            "loss" => match closed_as("sender_died") {
                Some(attempt) => way(&|place| place.rows.sender_died(attempt, rules)),
                None => way(&|place| place.lose(history, rules)),
            },
            "parked" => way(&|place| place.park(next, live.map(|one| one.0), rules)),
            _ => {}
        }
        ways
    }

    /// The newest intent had entered its stream, and was lost there.
    fn lose(&mut self, history: &History, rules: &ModelRules) -> bool {
        let newest = self.rows.outbox.iter().rposition(|row| !row.cause.is_event() && row.fate != Fate::Superseded);
        newest.is_some_and(|row| {
            if self.rows.outbox[row].fate == Fate::Waiting && history.outbox[row].published.is_some() {
                self.publish(row, rules);
            }
            self.rows.lost(row)
        })
    }

    fn park(&mut self, next: &OutboxRecord, live: Option<usize>, rules: &ModelRules) -> bool {
        let letter = next.letter.as_deref().unwrap_or_default();
        match (letter, live) {
            ("attempt_budget_spent", Some(attempt)) => self.rows.overdue(attempt, false, rules),
            ("rescue_budget_spent", Some(attempt)) => {
                let Some(entry) = self.rows.attempts[attempt].entry else { return false };
                let decided = self.rows.decide(entry, rules);
                matches!(decided, Begin::Park(_)) && self.rows.write(entry, decided, rules).is_ok()
            }
            ("attempt_budget_spent" | "rescue_budget_spent", None) => false,
            (refused, Some(attempt)) if refused.starts_with("refused_") => {
                self.rows.answered(attempt, Answer::Refused);
                self.rows.state == State::Parked
            }
            _ => self.rows.park(next.generation, DeadLetter::Other),
        }
    }

    /// Is what the step has written what the tables have?
    fn agrees(&self, written: usize, history: &History) -> Result<(), String> {
        for (at, row) in self.rows.outbox.iter().enumerate().skip(written) {
            let outbox_row = history.outbox.get(at).ok_or_else(|| format!("{:?} was to follow", row.cause))?;
            if outbox_row.cause.parse::<OutboxCause>() != Ok(row.cause) || outbox_row.generation != row.generation {
                let (cause, generation) = (&outbox_row.cause, outbox_row.generation);
                let (meant, of) = (row.cause, row.generation);
                return Err(format!("{meant:?} of generation {of} was to follow, not {cause} of {generation}"));
            }
        }
        Ok(())
    }

    /// Does the model end where the tables are?
    pub(super) fn ends_as(&self, history: &History) -> Result<(), String> {
        let rows = &self.rows;
        let verdict_generation = rows.verdict.map(|(generation, _)| generation);
        if (rows.state.as_str(), rows.generation, verdict_generation)
            != (&*history.state, history.generation, history.verdict_generation)
        {
            let (state, generation) = (&history.state, history.generation);
            return Err(format!(
                "it was to be {} in generation {}, not {state} in {generation}",
                rows.state, rows.generation
            ));
        }
        for (attempt, name) in history.attempts.iter().zip(&self.names) {
            let state = name.map_or(AttemptState::Closed, |name| rows.attempts[name].state);
            let is_alike = |recorded: AttemptState| recorded == state || recorded.is_live() && state.is_live();
            if !attempt.state.parse().is_ok_and(is_alike) {
                let (name, recorded) = (attempt.judge_id.simple(), &attempt.state);
                return Err(format!("attempt {name} was to be {}, not {recorded}", state.as_str()));
            }
        }
        let is_superseded = |(row, outbox_row): (&crate::model::OutboxRow, &OutboxRecord)| {
            !outbox_row.is_superseded || row.fate == Fate::Superseded
        };
        if !rows.outbox.iter().zip(&history.outbox).all(is_superseded) {
            return Err("an intent was superseded that was still needed".to_owned());
        }
        Ok(())
    }
}
