//! Decisions for operator commands: redrive, rejudge, cancel, exclude.
//!
//! The API does the authorisation.

use std::fmt;

use super::super::Generation;
use super::{Lifecycle, State};

/// Why a command is refused. The message is shown to the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CommandRefusal {
    /// Only what is parked can be redriven; it is in this state.
    NotParked(State),
    /// It is judged, so there is nothing to cancel.
    VerdictStands,
    /// The caller wanted to cancel it only if it has no verdict.
    HasVerdict,
    /// It was cancelled before.
    CancelledAlready,
    /// It can't be included while its user is disqualified.
    UserDisqualified,
    /// It was excluded before.
    ExcludedAlready,
    /// Only an excluded submission can be included.
    NotExcluded,
    /// It was imported, and then judged live under another ID.
    Replaced,
}

impl fmt::Display for CommandRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CommandRefusal::NotParked(State::Judged) => {
                f.write_str("it is judged, not parked; rejudge it to have it judged again")
            }
            CommandRefusal::NotParked(State::Cancelled) => {
                f.write_str("it is cancelled, not parked; rejudge it to have it judged after all")
            }
            CommandRefusal::NotParked(state) => write!(f, "it is {state}, not parked: it is already being processed"),
            CommandRefusal::VerdictStands => f.write_str("it is already judged: there is nothing to cancel"),
            CommandRefusal::HasVerdict => f.write_str("it has a verdict, so nothing was cancelled"),
            CommandRefusal::CancelledAlready => f.write_str("it is cancelled already"),
            CommandRefusal::UserDisqualified => f.write_str("its user is disqualified; reinstate the user first"),
            CommandRefusal::ExcludedAlready => f.write_str("it is excluded already"),
            CommandRefusal::NotExcluded => f.write_str("it is not excluded"),
            CommandRefusal::Replaced => {
                f.write_str("it was imported, and the live submission with the same external ID counts instead")
            }
        }
    }
}

/// May it be sent again in the same generation, with a fresh budget?
pub fn redrive(lifecycle: &Lifecycle) -> Result<(), CommandRefusal> {
    match lifecycle.state {
        State::Parked => Ok(()),
        state => Err(CommandRefusal::NotParked(state)),
    }
}

/// The generation of a new rejudge, which every state allows. It exceeds all earlier ones, including one that was lost
/// in a failover and is known only from a finish (`newest_heard`).
pub fn rejudge(lifecycle: &Lifecycle, newest_heard: Option<Generation>) -> Generation {
    let newest = lifecycle.last_generation.max(newest_heard.unwrap_or(lifecycle.last_generation));
    Generation(newest.0.saturating_add(1))
}

/// Whether a submission is left out of the counters, and why. This is independent of its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exclusion {
    /// It counts.
    None,
    /// It was excluded by its ID or by a filter.
    Direct,
    /// It's only excluded because its user is disqualified.
    ByDisqualification,
}

/// Excluding a disqualified user's submission keeps it excluded when the user is reinstated.
pub fn exclude(current: Exclusion) -> Result<Exclusion, CommandRefusal> {
    match current {
        Exclusion::Direct => Err(CommandRefusal::ExcludedAlready),
        Exclusion::None | Exclusion::ByDisqualification => Ok(Exclusion::Direct),
    }
}

/// Nothing of a disqualified user may count.
pub fn include(current: Exclusion, is_user_disqualified: bool) -> Result<Exclusion, CommandRefusal> {
    match current {
        Exclusion::None => Err(CommandRefusal::NotExcluded),
        _ if is_user_disqualified => Err(CommandRefusal::UserDisqualified),
        _ => Ok(Exclusion::None),
    }
}

/// The exclusion that agrees with the user's disqualifications. They never change a direct one.
pub fn follow_disqualification(current: Exclusion, is_user_disqualified: bool) -> Exclusion {
    match current {
        Exclusion::Direct => Exclusion::Direct,
        _ if is_user_disqualified => Exclusion::ByDisqualification,
        _ => Exclusion::None,
    }
}

/// The state after a cancellation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cancelled {
    /// `cancelled`, or `judged` if it has an earlier verdict.
    pub state: State,
    /// The generation of the earlier verdict, if there is one. Entries, attempts and finishes of the cancelled one are
    /// stale from now on.
    pub generation: Generation,
}

/// Decides a cancellation. Cancelling a rejudge restores the previous state. Only `last_generation` keeps its number,
/// so that its late verdict is stale and the next rejudge uses a higher one.
pub fn cancel(lifecycle: &Lifecycle, verdict_generation: Option<Generation>) -> Result<Cancelled, CommandRefusal> {
    match (lifecycle.state, verdict_generation) {
        (State::Judged, _) => Err(CommandRefusal::VerdictStands),
        (State::Cancelled, _) => Err(CommandRefusal::CancelledAlready),
        (_, Some(generation)) => Ok(Cancelled { state: State::Judged, generation }),
        (_, None) => Ok(Cancelled { state: State::Cancelled, generation: lifecycle.generation }),
    }
}

/// Like [`cancel`], but a rejudge that may replace a verdict goes on.
pub fn cancel_unjudged(
    lifecycle: &Lifecycle,
    verdict_generation: Option<Generation>,
) -> Result<Cancelled, CommandRefusal> {
    if verdict_generation.is_some() { Err(CommandRefusal::HasVerdict) } else { cancel(lifecycle, None) }
}
