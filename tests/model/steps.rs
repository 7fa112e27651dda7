//! The promises about one step, which no single state can show.

use judge_relay_lab::model::Says;
use judge_relay_protocol::submission::State;

use super::actions::Action;
use super::world::World;

/// The finish that an action applies: its attempt, unless that row was lost, and its content.
fn finish_of(world: &World, action: Action) -> Option<(Option<usize>, Says)> {
    match action {
        Action::Deliver(attempt, says) => Some((Some(attempt), says)),
        Action::ApplyBuffered(at, _) => world.redis.results.get(at).map(|(attempt, says)| (Some(*attempt), *says)),
        Action::FailUncounted(attempt) => Some((Some(attempt), Says::Failed)),
        Action::DeliverUnknown(says) => Some((None, says)),
        _ => None,
    }
}

/// What this step does wrong.
pub fn broken_step(before: &World, action: Action, after: &World) -> Option<&'static str> {
    let old = &before.rows;
    let new = &after.rows;
    let finish = finish_of(before, action);
    let is_current = |attempt: usize| old.attempts[attempt].generation == old.generation;
    let is_usable = matches!(finish, Some((attempt, Says::Verdict(_))) if attempt.is_none_or(is_current));
    let has_failed_before = matches!(finish, Some((Some(attempt), Says::Failed)) if old.attempts[attempt].inbox[0]);
    let awaits_verdict = old.state.is_open() || old.state == State::Parked;
    let is_replaced = old.verdict != new.verdict;
    let [old_judged, new_judged] = [old, new].map(|rows| rows.verdict.map(|(generation, _)| generation));
    let is_rejudge = action == Action::Rejudge;
    let is_cancel = action == Action::Cancel;
    let mistakes = [
        (is_replaced && new_judged <= old_judged, "a verdict is replaced, but not by that of a later generation"),
        (is_usable && awaits_verdict && new.state != State::Judged, "a usable finish does not become the verdict"),
        (has_failed_before && new != old, "an attempt fails twice"),
        (matches!(action, Action::DeliverFuture(_)) && new != old, "a finish of a future generation has an effect"),
        ((is_rejudge || is_cancel) && is_replaced, "a rejudge or a cancel changes the verdict"),
        (!is_rejudge && new.generation > old.generation, "the generation rises without a rejudge"),
        (!is_cancel && new.generation < old.generation, "the generation falls without a cancel"),
        (is_cancel && new.state.is_open(), "a cancel leaves the submission open"),
    ];
    mistakes.into_iter().find(|(is_made, _)| *is_made).map(|(_, mistake)| mistake)
}
