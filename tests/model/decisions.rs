//! The decisions of `protocol::submission` under several faults and commands at once, and wrong decisions that the same
//! explorations must find.

use judge_relay_protocol::Generation;
use judge_relay_protocol::heng::result::FinishOutcome;
use judge_relay_protocol::submission::{
    Applied, AttemptState, Begin, Budget, Finish, Lifecycle, LiveAttempt, NoNeed, begin, finish,
};
use stateright::{Checker, HasDiscoveries, Model};

use super::promises::explore;
use super::protocol::{BUDGET_KEPT, COUNTERS, Care, JUDGED, ONCE, ONE_LIVE, Protocol, STEPS, WORK};
use super::removals::whatever_is_live;
use super::world::{Left, NOTHING};

const DEATHS: Left = Left { deaths: 2, ..NOTHING };
const LOST_ROW: Left = Left { unknown_attempts: 1, rejections: 1, ..NOTHING };
const REJUDGE: Left = Left { rejudges: 1, cancels: 1, ..NOTHING };
const UNHEALTHY: Left = Left { uncounted_errors: 1, ..NOTHING };
const REDRIVE: Left = Left { parks: 1, redrives: 1, ..NOTHING };

#[test]
fn decisions_keep_the_promises() {
    for left in [DEATHS, LOST_ROW, REJUDGE, UNHEALTHY, REDRIVE] {
        explore(Protocol::of_decisions(left));
    }
}

/// Asserts that the change breaks this promise.
fn breaks(promise: &'static str, left: Left, change: fn(&mut Protocol)) {
    let mut protocol = Protocol::of_decisions(left);
    change(&mut protocol);
    let checker = protocol.checker().finish_when(HasDiscoveries::AnyOf([promise].into())).spawn_bfs().join();
    checker.assert_any_discovery(promise);
}

#[test]
fn a_finish_that_ignores_generations_is_found() {
    fn mutant(lifecycle: Option<&Lifecycle>, one: &Finish, budget: Budget) -> Applied {
        let older = |current: &Lifecycle| Lifecycle { generation: current.generation.min(one.generation), ..*current };
        finish(lifecycle.map(older).as_ref(), one, budget)
    }
    breaks(JUDGED, REJUDGE, |protocol| protocol.rules.finish = mutant);
}

#[test]
fn a_finish_that_judges_again_is_found() {
    fn mutant(lifecycle: Option<&Lifecycle>, one: &Finish, budget: Budget) -> Applied {
        match (lifecycle, &one.outcome) {
            (Some(lifecycle), FinishOutcome::Verdict(verdict)) if one.generation == lifecycle.generation => {
                Applied::Verdict(*verdict)
            }
            _ => finish(lifecycle, one, budget),
        }
    }
    breaks(ONCE, LOST_ROW, |protocol| protocol.rules.finish = mutant);
}

#[test]
fn a_system_error_that_counts_again_is_found() {
    fn mutant(lifecycle: Option<&Lifecycle>, one: &Finish, budget: Budget) -> Applied {
        let attempt = one.attempt.map(|_| AttemptState::Accepted);
        finish(lifecycle, &Finish { attempt, ..one.clone() }, budget)
    }
    breaks(STEPS, UNHEALTHY, |protocol| protocol.rules.finish = mutant);
}

#[test]
fn a_begin_that_ignores_the_live_attempt_is_found() {
    breaks(ONE_LIVE, DEATHS, |protocol| protocol.rules.begin = whatever_is_live);
}

#[test]
fn a_begin_that_rescues_without_end_is_found() {
    fn mutant(lifecycle: Option<&Lifecycle>, live: Option<&LiveAttempt>, of: Generation, budget: Budget) -> Begin {
        begin(lifecycle, live, of, Budget { rescues_max: u32::MAX, ..budget })
    }
    breaks(BUDGET_KEPT, DEATHS, |protocol| protocol.rules.begin = mutant);
}

#[test]
fn a_begin_that_acks_a_retry_is_found() {
    fn mutant(lifecycle: Option<&Lifecycle>, live: Option<&LiveAttempt>, of: Generation, budget: Budget) -> Begin {
        let is_retry = lifecycle.is_some_and(|lifecycle| lifecycle.attempts_used > 0);
        match begin(lifecycle, live, of, budget) {
            Begin::Attempt if is_retry => Begin::Ack(NoNeed::LiveElsewhere),
            decision => decision,
        }
    }
    breaks(WORK, DEATHS, |protocol| protocol.rules.begin = mutant);
}

#[test]
fn deltas_that_forget_the_counted_verdict_are_found() {
    breaks(COUNTERS, REJUDGE, |protocol| protocol.without = &[Care::CountedVerdict]);
}

#[test]
fn a_cancel_that_keeps_the_new_generation_is_found() {
    breaks(JUDGED, REJUDGE, |protocol| protocol.without = &[Care::CancelRestoresGeneration]);
}

#[test]
fn an_unsent_post_without_a_new_intent_is_found() {
    breaks(WORK, LOST_ROW, |protocol| protocol.without = &[Care::RequeueWhilePending]);
}
