//! The protocol as a transition function: what PostgreSQL holds of one submission, and each transaction that may change it.
//!
//! Two read it. `tests/model` puts processes, stores and messages around it and walks through everything that can happen; the drills replay
//! what the tables remember of a run. What is decided is decided by `protocol::submission`, as in the service; how the store carries it out is
//! told here once more, so that the statements can be held against it. No times: whatever may be late may come at any moment.

mod dispatch;
mod effects;
mod operator;
mod relay;
mod types;

pub use dispatch::Refused;
pub use effects::Callback;
pub use types::{Answer, Cause, Mechanism, Says};

use super::submission::{self, Applied, AttemptState, Begin, Budget, Finish, LiveAttempt, Standing, State};
use super::{Generation, Verdict};

/// The decisions, and what the tables refuse. Production's rules, unless somebody wants to see what happens without one of them.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// How many tries a generation has.
    pub budget: Budget,
    /// What a stream entry begins.
    pub begin: fn(Option<&Standing>, Option<&LiveAttempt>, Generation, Budget) -> Begin,
    /// What a finish does.
    pub finish: fn(Option<&Standing>, &Finish, Budget) -> Applied,
    /// Mechanisms that are not there; none in production.
    pub without: &'static [Mechanism],
}

impl Rules {
    /// The service's own.
    pub const fn production(budget: Budget) -> Rules {
        Rules { budget, begin: submission::begin, finish: submission::finish, without: &[] }
    }

    fn has(&self, mechanism: Mechanism) -> bool {
        !self.without.contains(&mechanism)
    }
}

/// A stream entry: which row it tells of, and the how manieth append of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Entry {
    /// The row's place in the outbox.
    pub row: usize,
    /// 0 for the first append.
    pub copy: u8,
}

/// Where an outbox row is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Fate {
    /// It has not left, or not as far as anybody wrote down.
    Waiting,
    /// It is marked as this entry.
    Published(Entry),
    /// It became pointless before it left.
    Superseded,
}

/// A row of the outbox. Its place is its sequence, counted from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct OutboxRow {
    /// Of which work.
    pub generation: i32,
    /// Why it was written, which also says what it is.
    pub cause: Cause,
    /// Where it is.
    pub fate: Fate,
    /// Grows with every lease.
    pub fence: u8,
    /// How often it was sent again on purpose.
    pub replay: u8,
}

/// A row of the attempts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Attempt {
    /// Of which work.
    pub generation: i32,
    /// Where it is.
    pub state: AttemptState,
    /// What asked for it; none when only a callback's address knew of it.
    pub entry: Option<Entry>,
    /// Does it repeat one whose sender died?
    pub is_rescue: bool,
    /// What its last finish with an effect said.
    pub said: Option<Says>,
    /// Inbox rows: its system error, its verdict.
    pub inbox: [bool; 2],
}

/// Everything that PostgreSQL holds of one submission.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Rows {
    /// Where it is.
    pub state: State,
    /// The work in hand.
    pub generation: i32,
    /// The highest generation ever minted.
    pub last_generation: i32,
    /// What is used of the budget of attempts.
    pub attempts_used: i32,
    /// What is used of the budget of rescues.
    pub rescues_used: i32,
    /// What stands, and of which generation.
    pub verdict: Option<(i32, Verdict)>,
    /// Its outbox rows in their sequence.
    pub outbox: Vec<OutboxRow>,
    /// Its attempts in the order in which they were written.
    pub attempts: Vec<Attempt>,
    /// What its open dead letter says.
    pub letter: Option<DeadLetter>,
}

/// Why a submission is parked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DeadLetter {
    /// Its attempts are spent.
    Attempts,
    /// Its rescues are spent: whoever sent it died.
    Rescues,
    /// The controller refused the request.
    Refused,
    /// Something else that a person must look at.
    Other,
}

impl Rows {
    /// What a submit commits: the submission and its first intent, together.
    pub fn submitted() -> Rows {
        let mut rows = Rows {
            state: State::Pending,
            generation: 1,
            last_generation: 1,
            attempts_used: 0,
            rescues_used: 0,
            verdict: None,
            outbox: Vec::new(),
            attempts: Vec::new(),
            letter: None,
        };
        rows.tell(Cause::Submit);
        rows
    }

    /// What a row lock shows.
    pub fn standing(&self) -> Standing {
        Standing {
            state: self.state,
            generation: Generation(self.generation),
            last_generation: Generation(self.last_generation),
            attempts_used: self.attempts_used.unsigned_abs(),
            rescues_used: self.rescues_used.unsigned_abs(),
        }
    }

    /// The attempts that may be at the controller; more than one is a mistake.
    pub fn live(&self) -> impl Iterator<Item = usize> {
        (0..).zip(&self.attempts).filter(|(_, attempt)| attempt.state.is_live()).map(|(at, _)| at)
    }

    /// Writes an outbox row of the generation in hand.
    fn tell(&mut self, cause: Cause) {
        self.tell_of(cause, self.generation);
    }

    fn tell_of(&mut self, cause: Cause, generation: i32) {
        self.outbox.push(OutboxRow { generation, cause, fate: Fate::Waiting, fence: 0, replay: 0 });
    }

    fn due_again(&mut self, cause: Cause) {
        self.state = State::Pending;
        self.tell(cause);
    }

    fn close_live(&mut self) {
        self.attempts.iter_mut().filter(|one| one.state.is_live()).for_each(|one| one.state = AttemptState::Closed);
    }

    /// Intents that have not left are pointless from now on.
    fn supersede(&mut self) {
        let waiting = |row: &&mut OutboxRow| !row.cause.is_event() && row.fate == Fate::Waiting;
        self.outbox.iter_mut().filter(waiting).for_each(|row| row.fate = Fate::Superseded);
    }

    /// Parks an open submission of this generation with its dead letter, and tells consumers.
    pub fn park(&mut self, generation: i32, letter: DeadLetter) -> bool {
        let is_open = self.state.is_open() && self.generation == generation;
        if is_open {
            self.close_live();
            (self.state, self.letter) = (State::Parked, Some(letter));
            self.tell(Cause::Parked);
        }
        is_open
    }
}
