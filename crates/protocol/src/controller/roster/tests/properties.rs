//! Two replicas poll three judgers under random conditions.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::{Poll, Roster, at, response};

const JUDGERS: [&str; 3] = ["a", "b", "c"];
const FAULTS: &[&str] =
    &["", "", "no-c", "no-python", "no-sandbox", "no-service", "unprobed", "no-c:unprobed", "no-data", "no-jobs"];
/// The changes must have ended after this many seconds of the same conditions.
const SETTLED_AFTER: usize = 60;

#[derive(Clone, Debug)]
struct Condition {
    fault: &'static str,
    /// By replica. A judger that neither reaches is dead.
    is_reached: [bool; 2],
}

impl Condition {
    /// The languages in which it delivers verdicts.
    fn languages(&self) -> Vec<&'static str> {
        let works = self.is_reached.contains(&true) && !["no-sandbox", "no-service"].contains(&self.fault);
        let has = |language: &&str| !self.fault.contains(&format!("no-{language}"));
        ["c", "python"].into_iter().filter(has).filter(|_| works).collect()
    }

    fn is_better_than(&self, other: &Condition) -> bool {
        let is_unproven = self.fault.contains("unprobed") && other.fault == "no-service";
        let languages = self.languages();
        !is_unproven
            && languages.len() > other.languages().len()
            && other.languages().iter().all(|language| languages.contains(language))
    }
}

fn conditions() -> impl Strategy<Value = Vec<Condition>> {
    let is_reached = select(&[[true, true], [true, true], [true, false], [false, true], [false, false]][..]);
    vec((select(FAULTS), is_reached).prop_map(|(fault, is_reached)| Condition { fault, is_reached }), JUDGERS.len())
}

#[derive(Default)]
struct Cluster {
    stored: Roster,
    second: i64,
    is_idle: bool,
}

impl Cluster {
    /// Both replicas poll once. Returns the number of changes.
    fn poll(&mut self, conditions: &[Condition], first_replica: usize) -> usize {
        self.second += 1;
        let mut changes = 0;
        for replica in [first_replica, 1 - first_replica] {
            let reached = JUDGERS.iter().zip(conditions).filter(|(_, condition)| condition.is_reached[replica]);
            let responses = reached.map(|(name, condition)| response(&format!("{name}:long-up:{}", condition.fault)));
            let poll = Poll { responses: responses.collect(), ..Poll::default() };
            let mut next = self.stored.clone();
            changes += usize::from(next.follow(&poll, at(self.second)).is_some());
            assert!(next.active().is_none_or(|active| !next.is_standby(active)));
            if !(self.is_idle && self.stored.can_stand_for(&next)) {
                self.stored = next;
            }
        }
        changes
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn a_best_judger_becomes_active_and_stays(
        history in vec((conditions(), 1..20_usize, 0..10_i64), 0..4),
        last in conditions(),
        turns in vec(0..2_usize, 7),
        is_idle in any::<bool>(),
    ) {
        let mut cluster = Cluster { is_idle, ..Cluster::default() };
        let mut turns = turns.into_iter().cycle();
        for (conditions, polls, pause) in history {
            for turn in turns.by_ref().take(polls) {
                cluster.poll(&conditions, turn);
            }
            cluster.second += pause;
        }
        for turn in turns.by_ref().take(SETTLED_AFTER) {
            cluster.poll(&last, turn);
        }
        let later_changes: usize = turns.take(40).map(|turn| cluster.poll(&last, turn)).sum();
        prop_assert_eq!(later_changes, 0);
        let active = JUDGERS.iter().position(|name| Some(*name) == cluster.stored.active());
        let dead = Condition { fault: "", is_reached: [false; 2] };
        let active = active.map_or(&dead, |number| &last[number]);
        prop_assert!(!last.iter().any(|other| other.is_better_than(active)), "{:?}", cluster.stored);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 40, ..ProptestConfig::default() })]

    #[test]
    fn failing_jobs_cause_one_takeover_in_ten_minutes(
        faults in vec(select(&["", "no-data", "no-jobs"][..]), JUDGERS.len()),
        first_replica in 0..2_usize,
        is_idle in any::<bool>(),
    ) {
        let mut cluster = Cluster { is_idle, ..Cluster::default() };
        let mut changed_at = Vec::new();
        while cluster.second < 700 {
            // Only the active judger has jobs.
            let conditions = JUDGERS.iter().zip(&faults).map(|(name, fault)| Condition {
                fault: if cluster.stored.active() == Some(name) { fault } else { "" },
                is_reached: [true; 2],
            });
            if cluster.poll(&conditions.collect::<Vec<_>>(), first_replica) > 0 {
                changed_at.push(cluster.second);
            }
            cluster.second += 3;
        }
        let takeovers = &changed_at[1..];
        prop_assert_eq!(takeovers.first().is_some_and(|second| *second < 20), !faults[0].is_empty());
        prop_assert!(takeovers.windows(2).all(|pair| pair[1] - pair[0] >= 600), "{takeovers:?}");
    }
}
