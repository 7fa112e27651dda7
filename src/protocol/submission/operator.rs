//! What a person may change about a submission: redrive, rejudge, cancel, exclude. Only decisions, as in the rest of the state machine.
//!
//! Not who may do it: that is the API's business.

use std::fmt;

use super::super::Generation;
use super::{Standing, State};

/// Why a submission is left as it is, to be read by whoever asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Refusal {
    /// Only what is parked can be redriven; it is in this state.
    NotParked(State),
    /// Its verdict stands: there is nothing under way that could be cancelled.
    VerdictStands,
    /// It was cancelled before.
    CancelledAlready,
    /// Only a judged submission can be excluded or included; it is in this state.
    NotJudged(State),
    /// It was excluded before.
    ExcludedAlready,
    /// Only an excluded submission can be included.
    NotExcluded,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::NotParked(State::Judged) => f.write_str(
                "it is judged, not parked: nothing waits to be sent again; rejudge it to have it judged anew",
            ),
            Refusal::NotParked(State::Cancelled) => {
                f.write_str("it is cancelled, not parked; rejudge it to have it judged after all")
            }
            Refusal::NotParked(state) => write!(f, "it is {state}, not parked: it is on its way already"),
            Refusal::VerdictStands => f.write_str("its verdict stands: nothing is under way that could be cancelled"),
            Refusal::CancelledAlready => f.write_str("it is cancelled already"),
            Refusal::NotJudged(State::Cancelled) => f.write_str("it is cancelled, so it is not counted anyway"),
            Refusal::NotJudged(state) => {
                write!(f, "it is {state}, not judged; wait for its verdict, or cancel the judging first")
            }
            Refusal::ExcludedAlready => f.write_str("it is excluded already"),
            Refusal::NotExcluded => f.write_str("it is not excluded"),
        }
    }
}

/// May it be sent again in the same generation, with a fresh budget?
pub fn redrive(standing: &Standing) -> Result<(), Refusal> {
    match standing.state {
        State::Parked => Ok(()),
        state => Err(Refusal::NotParked(state)),
    }
}

/// The generation that a rejudge mints: above everything that was ever minted, also by a PostgreSQL that a failover forgot and of
/// which only a finish (`newest_heard`) still tells. Every state allows it.
pub fn rejudge(standing: &Standing, newest_heard: Option<Generation>) -> Generation {
    let newest = standing.last_generation.max(newest_heard.unwrap_or(standing.last_generation));
    Generation(newest.0.saturating_add(1))
}

/// May it be excluded, or included again?
pub fn set_excluded(standing: &Standing, is_excluded: bool, requested: bool) -> Result<(), Refusal> {
    match (is_excluded, requested, standing.state) {
        (true, true, _) => Err(Refusal::ExcludedAlready),
        (false, false, _) => Err(Refusal::NotExcluded),
        (_, _, State::Judged) => Ok(()),
        (_, _, state) => Err(Refusal::NotJudged(state)),
    }
}

/// Where a cancel leaves a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cancelled {
    /// `cancelled`, or `judged` when an older verdict stands.
    pub state: State,
    /// The work that is left: the one that stands, if any. Entries, attempts and finishes of the cancelled one are stale from now on.
    pub generation: Generation,
}

/// May it be cancelled, and what is left then? A rejudge that is cancelled leaves what stood before it, as if it had never been asked
/// for; only `last_generation` remembers it, so that its late verdict is stale and the next rejudge mints above it.
pub fn cancel(standing: &Standing, verdict_generation: Option<Generation>) -> Result<Cancelled, Refusal> {
    match (standing.state, verdict_generation) {
        (State::Judged, _) => Err(Refusal::VerdictStands),
        (State::Cancelled, _) => Err(Refusal::CancelledAlready),
        (_, Some(generation)) => Ok(Cancelled { state: State::Judged, generation }),
        (_, None) => Ok(Cancelled { state: State::Cancelled, generation: standing.generation }),
    }
}
