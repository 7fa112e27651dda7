//! The delivery of four events of three aggregates to one webhook endpoint, in every order, with outages and lost leases.
//! The decisions are those of `protocol::webhook::delivery`. Every wait is zero, so anything that may happen later may happen now.

use std::time::Duration;

use chrono::{DateTime, Utc};
use judge_relay_protocol::retry::Backoff;
use judge_relay_protocol::webhook::delivery::{
    DeliveryDecision, DeliveryOutcome, DeliveryRules, EndpointHealth, HeadSelection, RequestStart, Tries,
};
use stateright::{Checker, HasDiscoveries, Model, Property};

/// The aggregate of each event, in the order of the log.
const AGGREGATES: [char; 4] = ['a', 'a', 'b', 'c'];
const NOW: DateTime<Utc> = DateTime::UNIX_EPOCH;
const RULES: DeliveryRules =
    DeliveryRules { concurrency: 2, attempts_max: 3, backoff: Backoff { base: Duration::ZERO, max: Duration::ZERO } };

const ORDER: &str = "an event is applied after the earlier ones of its aggregate, unless they are parked";
const NO_LOSS: &str = "a delivered event was applied";
const OUTAGE_IS_FREE: &str = "no attempt is used before the first success, or while the endpoint is down";
const COMPLETION: &str = "once the receiver is fixed, every event is delivered";
const PROGRESS: &str = "without more faults, everything is delivered that does not wait for a rejected event";

/// A mechanism that is removed to show that the model needs it.
#[derive(Clone, Copy, PartialEq)]
enum Without {
    HeadsOnly,
    ProbesOfOthers,
    ParkedRetries,
}

struct Webhooks {
    /// The event that the receiver rejects until it's fixed.
    rejected: Option<usize>,
    without: Option<Without>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Event {
    tries: Tries,
    is_delivered: bool,
    is_parked: bool,
    /// The request under lease, and its outcome once it has one.
    lease: Option<(RequestStart, Option<DeliveryOutcome>)>,
    /// A request whose lease has ended is still on its way.
    has_late_request: bool,
    is_applied: bool,
}

impl Event {
    fn is_pending(&self) -> bool {
        !self.is_delivered && !self.is_parked
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    events: [Event; 4],
    health: EndpointHealth,
    outage: Option<DeliveryOutcome>,
    is_disabled: bool,
    is_fixed: bool,
    faults: u8,
    was_charged_in_outage: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Lease,
    Arrive(usize),
    Record(usize),
    /// Its replica dies or stalls.
    LoseLease(usize),
    ArriveLate(usize),
    Outage(DeliveryOutcome),
    /// The outage ends, and an administrator enables the endpoint.
    Repair,
}

fn earlier(event: usize) -> impl Iterator<Item = usize> {
    (0..event).filter(move |other| AGGREGATES[*other] == AGGREGATES[event])
}

impl Webhooks {
    /// What `crates/store/src/events/webhooks/sending.rs` selects.
    fn next_head(&self, state: &State) -> Option<usize> {
        let events = &state.events;
        let is_head = |n| self.without == Some(Without::HeadsOnly) || earlier(n).all(|n| !events[n].is_pending());
        let is_free = |n: usize| {
            (0..events.len()).all(|other| {
                events[other].lease.is_none()
                    || (other != n && (AGGREGATES[other] != AGGREGATES[n] || self.without == Some(Without::HeadsOnly)))
            })
        };
        let heads = (0..events.len()).filter(|n| events[*n].is_pending() && is_free(*n) && is_head(*n));
        let retries_parked = state.health.probe_at.is_none() && self.without != Some(Without::ParkedRetries);
        let parked = (0..events.len()).find(|n| retries_parked && events[*n].is_parked && is_free(*n));
        let oldest = heads.clone().next();
        match state.health.select(&RULES, events.iter().filter(|event| event.lease.is_some()).count(), NOW) {
            _ if state.is_disabled => None,
            HeadSelection::Wait(_) | HeadSelection::Due(0) => None,
            HeadSelection::LeastTried { untried_only } if self.without != Some(Without::ProbesOfOthers) => {
                let requests = |n: &usize| events[*n].tries.requests;
                heads.rev().min_by_key(requests).filter(|n| !untried_only || requests(n) == 0).or(oldest)
            }
            _ => oldest.or(parked),
        }
    }

    fn receive(&self, state: &mut State, n: usize) -> DeliveryOutcome {
        let failure = state
            .outage
            .or((self.rejected == Some(n) && !state.is_fixed).then_some(DeliveryOutcome::Answered(500, None)));
        state.events[n].is_applied |= failure.is_none();
        failure.unwrap_or(DeliveryOutcome::Answered(200, None))
    }

    /// `None`: the action is not possible, and nothing has changed.
    fn apply(&self, state: &mut State, action: Action) -> Option<()> {
        match action {
            Action::Lease => {
                let n = self.next_head(state)?;
                state.events[n].lease = Some((state.health.start(n as i64), None));
            }
            Action::Arrive(n) => {
                let (start, None) = state.events[n].lease? else { return None };
                state.events[n].lease = Some((start, Some(self.receive(state, n))));
            }
            Action::Record(n) => {
                let event = &mut state.events[n];
                let (start, Some(outcome)) = event.lease? else { return None };
                let (used, is_outage) =
                    (event.tries.attempts_used, state.health.probe_at.is_some() || state.health.successes == 0);
                event.lease = None;
                let decision = if event.is_parked {
                    state.health.record_parked(&mut event.tries, outcome, NOW, 0.0)
                } else {
                    state.health.record(&RULES, &mut event.tries, start, outcome, NOW, 0.0)
                };
                match decision {
                    DeliveryDecision::Delivered => {
                        (event.is_delivered, event.is_parked, event.tries) = (true, false, Tries::default());
                    }
                    DeliveryDecision::Park(_) => event.is_parked = true,
                    DeliveryDecision::Disable => state.is_disabled = true,
                    DeliveryDecision::Retry(_) => {}
                }
                state.was_charged_in_outage |= is_outage && event.tries.attempts_used > used;
            }
            Action::LoseLease(n) => {
                state.events[n].has_late_request |= state.events[n].lease.take()?.1.is_none();
                state.faults += 1;
            }
            Action::ArriveLate(n) => {
                std::mem::take(&mut state.events[n].has_late_request).then(|| self.receive(state, n))?;
            }
            Action::Outage(outcome) => (state.outage, state.faults) = (Some(outcome), state.faults + 1),
            Action::Repair => (state.outage, state.is_disabled) = (None, false),
        }
        Some(())
    }

    fn finishes(&self, state: &State, is_fixed: bool) -> bool {
        let mut state = State { is_fixed, ..state.clone() };
        let may_wait = |n| !is_fixed && earlier(n).chain([n]).any(|n| self.rejected == Some(n));
        (0..50).any(|_| {
            let requests = (0..AGGREGATES.len()).flat_map(|n| [Action::Arrive(n), Action::Record(n)]);
            for action in [Action::Repair, Action::Lease, Action::Lease].into_iter().chain(requests) {
                self.apply(&mut state, action);
            }
            state.events.iter().enumerate().all(|(n, event)| event.is_delivered || may_wait(n))
        })
    }
}

impl Model for Webhooks {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Lease, Action::Repair]);
        actions
            .extend((0..AGGREGATES.len()).flat_map(|n| [Action::Arrive(n), Action::Record(n), Action::ArriveLate(n)]));
        if state.faults < 2 {
            actions.extend((0..AGGREGATES.len()).map(Action::LoseLease));
        }
        if state.faults == 0 {
            actions.extend(
                [DeliveryOutcome::NotSent, DeliveryOutcome::Answered(500, None), DeliveryOutcome::Answered(410, None)]
                    .map(Action::Outage),
            );
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut state = state.clone();
        self.apply(&mut state, action)?;
        // Bounds the counters, so that the number of states is finite.
        let health = &mut state.health;
        (health.failures, health.probes) = (health.failures.min(3), health.probes % 12);
        health.first_failed.take_if(|_| health.several_fail);
        state.events.iter_mut().for_each(|event| event.tries.requests = event.tries.requests.min(2));
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always(ORDER, |_, State { events, .. }| {
                (0..events.len())
                    .filter(|n| events[*n].is_applied)
                    .flat_map(earlier)
                    .all(|n| events[n].is_applied || events[n].is_parked)
            }),
            Property::<Self>::always(NO_LOSS, |_, state| {
                state.events.iter().all(|one| one.is_applied || !one.is_delivered)
            }),
            Property::<Self>::always(OUTAGE_IS_FREE, |_, state| !state.was_charged_in_outage),
            Property::<Self>::always(PROGRESS, |model, state| model.finishes(state, false)),
            Property::<Self>::always(COMPLETION, |model, state| model.finishes(state, true)),
            Property::<Self>::sometimes("the second event of an aggregate is delivered", |_, state| {
                state.events[1].is_delivered
            }),
        ]
    }
}

#[test]
fn webhooks_arrive_in_order_whatever_fails() {
    for rejected in [None, Some(0)] {
        let checker = Webhooks { rejected, without: None }.checker().spawn_bfs().join();
        println!("webhooks, rejected event {rejected:?}: {} states", checker.unique_state_count());
        checker.assert_properties();
    }
}

#[test]
fn webhooks_need_retries_of_parked_events_for_completion() {
    let checker = Webhooks { rejected: Some(0), without: Some(Without::ParkedRetries) }.checker();
    checker.finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join().assert_any_discovery(COMPLETION);
}

#[test]
fn webhooks_need_heads_for_order_and_other_probes_for_progress() {
    for (without, broken) in [(Without::HeadsOnly, ORDER), (Without::ProbesOfOthers, PROGRESS)] {
        let checker = Webhooks { rejected: Some(0), without: Some(without) }.checker().target_max_depth(14);
        checker.spawn_bfs().join().assert_any_discovery(broken);
    }
}
