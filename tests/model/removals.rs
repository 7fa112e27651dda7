//! Every mechanism is taken away once, and the checker must find what it was for. What it does not find is covered by another mechanism;
//! then both are taken away.

use judge_relay_lab::model::{Mechanism, ModelRules};
use judge_relay_protocol::Generation;
use judge_relay_protocol::submission::{self, Applied, Begin, Budget, Finish, Lifecycle, LiveAttempt, State};
use stateright::{Checker, HasDiscoveries, Model};

use super::protocol::{Care, DEAD, HELD, MINTED, ONCE, ONE_LIVE, ORDER, PROMISES, PUBLISHED, Protocol, SETTLES};
use super::world::{Left, NOTHING};

/// What is taken away, under which faults, and the promise that is broken then; none: it is kept by something else.
struct Removal {
    name: &'static str,
    cares: &'static [Care],
    tables: &'static [Mechanism],
    /// Another decision.
    rules: Option<fn(ModelRules) -> ModelRules>,
    left: Left,
    breaks: Option<&'static str>,
}

const DEATH: Left = Left { deaths: 1, ..NOTHING };
const LOSS: Left = Left { losses: 1, ..NOTHING };

const fn care(name: &'static str, cares: &'static [Care], left: Left, breaks: Option<&'static str>) -> Removal {
    Removal { name, cares, tables: &[], rules: None, left, breaks }
}

const fn table(name: &'static str, tables: &'static [Mechanism], left: Left, breaks: Option<&'static str>) -> Removal {
    Removal { name, cares: &[], tables, rules: None, left, breaks }
}

const REMOVALS: &[Removal] = &[
    care("a submit of two transactions", &[Care::SubmitWhole], DEATH, Some(HELD)),
    care("no reaper", &[Care::Reaper], DEATH, Some(SETTLES)),
    care("no Reconciler", &[Care::Reconciler], LOSS, Some(SETTLES)),
    care("a reaper that takes from the living", &[Care::DeadCheck], NOTHING, Some(DEAD)),
    care("a mark before the append", &[Care::MarkAfterAppend], DEATH, Some(SETTLES)),
    care("an ack before the outcome is recorded", &[Care::AckAfterRecord], DEATH, None),
    care("the same, and no Reconciler", &[Care::AckAfterRecord, Care::Reconciler], DEATH, Some(SETTLES)),
    care("a 2xx before the commit", &[Care::AnswerAfterCommit], DEATH, None),
    care("the same, and no Reconciler", &[Care::AnswerAfterCommit, Care::Reconciler], DEATH, Some(SETTLES)),
    care("a verdict whose event is a transaction of its own", &[Care::EventWithVerdict], DEATH, Some(PUBLISHED)),
    care(
        "a redrive that mints a generation",
        &[Care::GenerationByRejudgeOnly],
        Left { redrives: 1, rejections: 1, ..NOTHING },
        Some(MINTED),
    ),
    care("a decision without the lock", &[Care::DecideUnderLock], Left { stalls: 1, ..NOTHING }, Some(ONCE)),
    table("no index of live attempts", &[Mechanism::AttemptIndex], Left { stalls: 1, ..NOTHING }, None),
    Removal {
        name: "neither: the one live attempt is only looked for",
        cares: &[Care::DecideUnderLock],
        tables: &[Mechanism::AttemptIndex],
        rules: None,
        left: Left { stalls: 1, ..NOTHING },
        breaks: Some(ONE_LIVE),
    },
    Removal {
        name: "the deduplication key as the truth: a second entry begins a second attempt",
        cares: &[],
        tables: &[Mechanism::AttemptIndex],
        rules: Some(|rules| ModelRules { begin: whatever_is_live, ..rules }),
        left: Left { stalls: 1, ..NOTHING },
        breaks: Some(ONE_LIVE),
    },
    table("no fence", &[Mechanism::Fence], LOSS, Some(SETTLES)),
    table(
        "events that do not wait for each other",
        &[Mechanism::EventOrder],
        Left { rejudges: 1, ..NOTHING },
        Some(ORDER),
    ),
    care("streams that whoever appends creates", &[Care::StreamsByReconcilerOnly], LOSS, Some(SETTLES)),
    table("no inbox", &[Mechanism::Inbox], DEATH, None),
    Removal {
        name: "no look at the submission's state",
        cares: &[],
        tables: &[],
        rules: Some(|rules| ModelRules { finish: whatever_stands, ..rules }),
        left: NOTHING,
        breaks: Some(ONCE),
    },
    Removal {
        name: "a finish of whatever generation",
        cares: &[],
        tables: &[],
        rules: Some(|rules| ModelRules { finish: of_any_generation, ..rules }),
        left: Left { rejudges: 1, ..NOTHING },
        breaks: Some(ONCE),
    },
];

pub fn whatever_is_live(
    standing: Option<&Lifecycle>,
    _: Option<&LiveAttempt>,
    generation: Generation,
    budget: Budget,
) -> Begin {
    submission::begin(standing, None, generation, budget)
}

fn whatever_stands(standing: Option<&Lifecycle>, finish: &Finish, budget: Budget) -> Applied {
    let open = standing.map(|standing| Lifecycle { state: State::Judging, ..*standing });
    submission::finish(open.as_ref(), finish, budget)
}

fn of_any_generation(standing: Option<&Lifecycle>, finish: &Finish, budget: Budget) -> Applied {
    let generation = standing.map_or(finish.generation, |standing| standing.generation);
    submission::finish(standing, &Finish { generation, ..finish.clone() }, budget)
}

/// What the checker finds: the promise that is broken, or another one, or none in all that can happen.
fn found(removal: &Removal) -> Option<&'static str> {
    let mut protocol = Protocol::new(removal.left);
    protocol.without = removal.cares;
    protocol.rules.without = removal.tables;
    if let Some(change) = removal.rules {
        protocol.rules = change(protocol.rules);
        protocol.heeds_state = false;
    }
    let until = removal.breaks.map_or(HasDiscoveries::AnyFailures, |promise| HasDiscoveries::AnyOf([promise].into()));
    let checker = protocol.checker().threads(2).finish_when(until).spawn_bfs().join();
    let mut broken = PROMISES.iter().map(|(name, _)| *name).filter(|name| checker.discovery(name).is_some());
    let found = removal.breaks.filter(|promise| checker.discovery(promise).is_some()).or_else(|| broken.next());
    let (name, states) = (removal.name, checker.unique_state_count());
    println!("{name}: {} ({states} states)", found.unwrap_or("nothing is broken"));
    found
}

#[test]
#[ignore = "slow"]
fn whatever_is_taken_away_is_missed_or_covered_by_something_that_is_then_missed() {
    for removal in REMOVALS {
        assert_eq!(found(removal), removal.breaks, "{}", removal.name);
    }
}
