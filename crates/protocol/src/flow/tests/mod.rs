//! The properties of flow control, in seeded simulations.

mod judge;
mod rules;
mod simulation;

use std::ops::Range;
use std::time::Duration;

use self::simulation::{Figures, simulate};
use super::{Bounds, LaneBounds};
use crate::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// `judge-relay judger`, which chooses among its jobs.
    Judger,
    /// heng-controller, which starts them in order.
    Heng,
    /// The same, with a status that gives the length of its queue.
    ObservedHeng,
}

/// All times are in seconds.
#[derive(Clone, Debug)]
struct Case {
    judge: Kind,
    slots: usize,
    replicas: usize,
    bounds: Bounds,
    lanes: [LaneBounds<'static>; 2],
    /// In each lane.
    users: [usize; 2],
    /// A job holds its slot for about one of these times before its first update.
    preparing: &'static [f64],
    /// The mean time from then until its finish.
    judging: f64,
    has_updates: bool,
    /// The shares of updates that are late, of hints that are lost, and of jobs that the judge forgets.
    slow_updates: f64,
    lost_hints: f64,
    lost_jobs: f64,
    /// The first jobs of the second lane's users go to problems without test data.
    broken_jobs_of_each_user: u32,
    broken_problems: u32,
    /// The judge loses its jobs, and refuses all others.
    outage: Range<u64>,
    count_every: f64,
    tick: Duration,
    seconds: f64,
    seed: u64,
}

impl Case {
    fn ticks(&self, seconds: f64) -> usize {
        (seconds / self.tick.as_secs_f64()).round() as usize
    }

    #[track_caller]
    fn expect(&self, holds: impl Fn(&Figures) -> bool) {
        let figures = simulate(self);
        assert!(holds(&figures), "{self:?}: {figures:?}");
    }
}

const CONTEST: LaneBounds<'_> = LaneBounds { name: "contest", cap: None, reserve: 0 };
const PRACTICE: LaneBounds<'_> = LaneBounds { name: "default", cap: None, reserve: 0 };
const KINDS: [Kind; 3] = [Kind::Judger, Kind::Heng, Kind::ObservedHeng];

const PLAIN: Case = Case {
    judge: Kind::Heng,
    slots: 64,
    replicas: 1,
    bounds: Bounds { limit_min: 1, cap: None },
    lanes: [CONTEST, PRACTICE],
    users: [0, 20],
    preparing: &[0.0],
    judging: 1.0,
    has_updates: true,
    slow_updates: 0.0,
    lost_hints: 0.0,
    lost_jobs: 0.0,
    broken_jobs_of_each_user: 0,
    broken_problems: 1,
    outage: 0..0,
    count_every: 0.25,
    tick: Duration::from_millis(20),
    seconds: 30.0,
    seed: 1,
};

fn one_of<T: Clone>(random: &mut Random, all: &[T]) -> T {
    all[random.below(all.len() as u64) as usize].clone()
}

/// Any installation, with any faults.
fn random_case(seed: u64) -> Case {
    let random = &mut Random::new(seed);
    Case {
        judge: one_of(random, &KINDS),
        slots: one_of(random, &[2, 8, 32]),
        replicas: one_of(random, &[1, 2, 3]),
        users: one_of(random, &[[0, 1], [0, 6], [3, 3]]),
        judging: one_of(random, &[0.1, 0.5, 2.0]),
        has_updates: !random.happens(0.15),
        lost_hints: one_of(random, &[0.0, 0.0, 0.1]),
        lost_jobs: one_of(random, &[0.0, 0.0, 0.005]),
        outage: one_of(random, &[0..0, 3..6]),
        count_every: one_of(random, &[0.25, 0.25, 1.0]),
        seed,
        ..PLAIN
    }
}

#[test]
fn slots_stay_busy_and_nobody_starves() {
    for seed in 0..40 {
        random_case(seed).expect(|found| found.busy_share >= 0.9 && found.fewest_starts_of_a_user > 0);
    }
}

#[test]
fn caps_and_reserves_hold() {
    for seed in 0..30 {
        let case = Case {
            bounds: Bounds { cap: Some(12), ..PLAIN.bounds },
            slots: 32,
            judging: 0.5,
            seconds: 12.0,
            ..random_case(seed)
        };
        let replicas = case.replicas;
        case.expect(|found| (12..=12 * replicas).contains(&found.most_jobs));
        let capped = Case { lanes: [CONTEST, LaneBounds { cap: Some(3), ..PRACTICE }], ..case.clone() };
        capped.expect(|found| (3..=3 * replicas).contains(&found.most_jobs_by_lane[1]));
        let reserved = Case { lanes: [LaneBounds { reserve: 8, ..CONTEST }, PRACTICE], users: [0, 6], ..case };
        reserved.expect(|found| (4..=4 * replicas).contains(&found.most_jobs));
    }
}

#[test]
fn the_queue_stays_short_if_updates_are_late() {
    for slots in [2, 8, 64] {
        for (preparing, judging) in
            [(&[0.0], 0.5), (&[0.0], 5.0), (&[0.2], 0.5), (&[0.5], 5.0), (&[1.5], 0.5), (&[1.5], 5.0)]
        {
            let is_late = preparing[0] > 0.0;
            Case { slots, preparing, judging, seconds: 120.0, ..PLAIN }.expect(|found| {
                found.busy_share >= if is_late { 0.95 } else { 0.97 }
                    && found.longest_queue <= slots + usize::from(is_late)
            });
        }
    }
}

#[test]
fn the_queue_stays_short_if_preparation_varies() {
    const MIXED: &[f64] = &[0.0, 0.33, 0.67, 1.0, 1.33, 1.67, 2.0, 2.33, 2.67, 3.0];
    use Kind::{Heng, ObservedHeng};
    for (slots, judge) in [(2, Heng), (8, Heng), (8, ObservedHeng), (64, Heng), (64, ObservedHeng)] {
        for (preparing, judging) in [(MIXED, 1.0), (MIXED, 5.0), (&[0.0, 0.0, 0.0, 0.0, 6.0], 1.0)] {
            for (seed, count_every) in [(1, 0.25), (2, 1.2)] {
                Case { slots, judge, preparing, judging, count_every, seed, seconds: 120.0, ..PLAIN }
                    .expect(|found| found.busy_share >= 0.95 && found.mean_queue <= slots as f64);
            }
        }
    }
}

#[test]
fn a_few_slow_updates_are_no_preparation() {
    for seed in 1..=3 {
        Case { slow_updates: 0.005, seed, seconds: 120.0, ..PLAIN }
            .expect(|found| found.busy_share >= 0.97 && found.longest_queue <= 16);
    }
}

#[test]
fn thousands_of_slots_are_used() {
    for (slots, replicas) in [(1_000, 3), (5_000, 1)] {
        let tick = Duration::from_millis(50);
        Case {
            judge: Kind::Judger,
            slots,
            replicas,
            users: [0, 2 * slots],
            judging: 10.0,
            count_every: 0.5,
            tick,
            ..PLAIN
        }
        .expect(|found| found.busy_share >= 0.97);
    }
}

#[test]
fn slots_stay_busy_while_work_is_gathered() {
    for (users, replicas) in [(1, 1), (20, 3), (1_000, 1)] {
        let case = Case { judge: Kind::Judger, slots: 250, replicas, users: [0, users], judging: 5.0, ..PLAIN };
        Case { count_every: 0.8, ..case }.expect(|found| found.busy_share >= 0.97);
    }
}

#[test]
fn jobs_that_cannot_start_hold_up_none() {
    for (users, broken_jobs_of_each_user, broken_problems) in [(1, 12, 1), (20, 7, 10), (20, 40, 20)] {
        for lane_cap in [None, Some(4)] {
            let lanes = [CONTEST, LaneBounds { cap: lane_cap, ..PRACTICE }];
            let users = [0, users];
            let case = Case { judge: Kind::Judger, slots: 2, lanes, users, judging: 0.2, ..PLAIN };
            Case { broken_jobs_of_each_user, broken_problems, ..case }
                .expect(|found| found.busy_share >= 0.95 && found.fewest_starts_of_a_user > 0);
        }
    }
}
