//! What the schedule promises to lanes and users, with 1, 2 and 64 slots.

mod link;
mod placement;
mod simulation;
mod waste;

use std::time::Duration;

use judge_relay_judging::job::Origin;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use simulation::{COMPILE_MS, HANGING_MS, Program, Simulation};

use super::{Continuation, Demand, Placement, Schedule};

const SLOTS: [usize; 3] = [1, 2, 64];
const ANN: usize = 1_000_000;
/// How long [`correct`] takes by itself.
const CORRECT_MS: u64 = COMPILE_MS + 4 * 500;

fn correct(lane: &'static str, user: usize) -> Program {
    Program { lane, user, cases: 4, case_ms: 500, needs_sandbox_alone: false }
}

fn hanging(lane: &'static str, user: usize) -> Program {
    Program { cases: 1_000, case_ms: HANGING_MS, ..correct(lane, user) }
}

/// Gives each slot a job, at different times.
fn fill(simulation: &mut Simulation, slots: usize, program: impl Fn(usize) -> Program) {
    for number in 0..slots {
        simulation.submit(program(number));
        simulation.run_for(100);
    }
}

#[test]
fn lanes_share_time_by_weight() {
    for slots in SLOTS {
        let mut simulation = Simulation::new(slots);
        fill(&mut simulation, slots, |user| hanging("default", user));
        // The contest saves up nothing in this time.
        simulation.run_for(100_000);
        fill(&mut simulation, slots, |user| Program { cases: 10_000, ..correct("contest", user) });
        simulation.used.clear();
        simulation.run_for(200_000);
        let ratio = simulation.used["contest"] as f64 / simulation.used["default"] as f64;
        assert!((1.8..2.25).contains(&ratio), "{ratio} with {slots} slots");
    }
}

#[test]
fn gaps_cost_a_lane_no_turn() {
    let mut simulation = Simulation::new(1);
    fill(&mut simulation, 1, |user| hanging("default", user));
    simulation.run_for(8_000);
    let began = simulation.now;
    for user in 0..20 {
        let job = simulation.submit(Program { case_ms: 1, ..correct("contest", user) });
        simulation.finish(job);
        simulation.run_for(20);
    }
    assert!(simulation.now - began < 3 * HANGING_MS, "{} ms", simulation.now - began);
}

#[test]
fn others_wait_for_one_case() {
    let programs: [fn(usize) -> Program; 3] = [
        |_| hanging("default", 0),
        |number| hanging("default", number % 3),
        // It never times out, but its user takes all slots.
        |_| Program { case_ms: HANGING_MS - 100, ..hanging("default", 0) },
    ];
    for (slots, kinds) in [(1, &programs[..2]), (2, &programs), (64, &programs)] {
        for (kind, program) in kinds.iter().enumerate() {
            let mut random = StdRng::seed_from_u64(kind as u64);
            let mut simulation = Simulation::new(slots);
            fill(&mut simulation, slots + 10, program);
            simulation.run_for(10 * HANGING_MS);
            for _ in 0..5 {
                for job in [correct("default", ANN), Program { cases: 1, ..correct("run", ANN) }] {
                    simulation.run_for(random.random_range(0..10_000));
                    let job = simulation.submit(job);
                    let wait = simulation.finish(job);
                    assert!(wait <= HANGING_MS + CORRECT_MS, "{wait} ms behind kind {kind} with {slots} slots");
                }
            }
        }
    }
}

#[test]
fn ten_clicks_are_one_turn() {
    for case_ms in [HANGING_MS, HANGING_MS - 1] {
        let mut simulation = Simulation::new(1);
        fill(&mut simulation, 10, |_| Program { cases: 1, case_ms, ..correct("run", 0) });
        let job = simulation.submit(correct("run", ANN));
        assert!(simulation.finish(job) <= HANGING_MS + CORRECT_MS);
    }
}

#[test]
fn ordinary_jobs_are_not_sliced() {
    for slots in SLOTS {
        let rounds = if slots > 2 { 4 } else { 20 };
        for users in [1, 3, 1_000] {
            let mut simulation = Simulation::new(slots);
            let long = |number| Program { cases: 20, ..correct("default", number % users) };
            let jobs: Vec<_> = (0..rounds * slots).map(|number| simulation.submit(long(number))).collect();
            let mean = jobs.iter().map(|job| simulation.finish(*job)).sum::<u64>() / jobs.len() as u64;
            let in_order = (COMPILE_MS + 20 * 500) * (rounds as u64 + 1) / 2;
            assert!(mean <= in_order * 11 / 10, "{mean} ms for {users} users with {slots} slots, not {in_order}");
        }
    }
}

#[test]
fn slow_jobs_end_under_a_backlog() {
    for lane in ["contest", "rejudge"] {
        let mut simulation = Simulation::new(2);
        let slow = simulation.submit(Program { cases: 5, ..hanging(lane, ANN) });
        let backlog: Vec<_> = (0..200).map(|user| simulation.submit(correct("contest", user))).collect();
        simulation.finish(slow);
        assert!(!simulation.waits.contains_key(&backlog[180]), "{lane}");
    }
}

#[test]
fn a_whole_class_may_hang() {
    let mut simulation = Simulation::new(2);
    let jobs: Vec<_> =
        (0..80).map(|user| simulation.submit(Program { cases: 5, ..hanging("default", user) })).collect();
    let last = jobs.into_iter().map(|job| simulation.finish(job)).max().unwrap();
    assert!(last <= 42 * (COMPILE_MS + 5 * HANGING_MS), "{last} ms");
}

#[test]
fn every_job_ends_whatever_happens() {
    for slots in SLOTS {
        for seed in 0..4 {
            let mut random = StdRng::seed_from_u64(seed);
            let mut simulation = Simulation::new(slots);
            let mut jobs = Vec::new();
            for _ in 0..100 + 2 * slots {
                jobs.push(simulation.submit(Program {
                    lane: ["contest", "default", "run"][random.random_range(0..3)],
                    user: random.random_range(0..20),
                    cases: random.random_range(1..6),
                    case_ms: [100, 500, HANGING_MS][random.random_range(0..3)],
                    needs_sandbox_alone: random.random_bool(0.02),
                }));
                match random.random_range(0..30) {
                    0 => simulation.kill_sandbox(random.random_range(0..4)),
                    1..=4 => simulation.revive_sandboxes(),
                    5..=7 => {
                        let index = random.random_range(0..jobs.len());
                        if simulation.cancel(jobs[index]) {
                            jobs.remove(index);
                        }
                    }
                    _ => {}
                }
                simulation.run_for(100 * random.random_range(0..=100 / slots as u64));
            }
            simulation.revive_sandboxes();
            for job in &jobs {
                simulation.finish(*job);
            }
            assert!(simulation.waits.keys().eq(&jobs), "seed {seed} with {slots} slots");
        }
    }
}

#[test]
fn a_job_needs_a_plan_only_after_its_slice_and_with_a_rival() {
    for slots in SLOTS {
        for (waiting_lane, has_one_user, has_rival) in [
            (None, true, false),
            (Some("default"), false, false),
            (Some("default"), true, slots > 1),
            (Some("rejudge"), false, true),
        ] {
            let mut simulation = Simulation::new(slots);
            let long = |lane, user| Program { cases: 1_000, case_ms: 10, ..correct(lane, user) };
            for user in 0..slots {
                simulation.submit(long("default", if has_one_user { 0 } else { user }));
            }
            simulation.run_for(1);
            if let Some(lane) = waiting_lane {
                simulation.submit(long(lane, ANN));
            }
            simulation.run_for(1);
            let plans = simulation.plans;
            simulation.run_for(COMPILE_MS + 997);
            assert_eq!(simulation.plans, plans);
            simulation.run_for(1);
            assert_eq!(simulation.plans > plans, has_rival, "{slots} slots, {waiting_lane:?}, {has_one_user}");
        }
    }
}

#[test]
fn a_lone_job_waits_for_one_case() {
    let mut simulation = Simulation::new(2);
    simulation.submit(Program { cases: 1_000, case_ms: 10, ..correct("default", 0) });
    simulation.run_for(COMPILE_MS);
    let lone = simulation.submit(Program { cases: 1, needs_sandbox_alone: true, ..correct("default", ANN) });
    assert_eq!(simulation.finish(lone), 10 + COMPILE_MS + 500);
}

#[test]
fn only_many_jobs_delay_a_plan() {
    for (jobs, pause_ms) in [(19, 0), (20, 1), (256, 12), (4_000, 200), (4_020, 200)] {
        let mut schedule = Schedule::default();
        (0..jobs).for_each(|number| schedule.add(number, &Origin::default()));
        assert_eq!(schedule.wait_for_plan(Duration::ZERO).as_millis(), pause_ms);
    }
}

#[test]
fn a_plan_waits_longer_while_few_jobs_have_changed() {
    let mut simulation = Simulation::new(64);
    let submit = |simulation: &mut Simulation, jobs| {
        for user in 0..jobs {
            simulation.submit(correct("default", user));
        }
    };
    submit(&mut simulation, 400);
    simulation.run_for(1);
    let waits = |schedule: &Schedule| {
        [20, 100, 150, 160].map(|ms| schedule.wait_for_plan(Duration::from_millis(ms)).as_millis())
    };
    submit(&mut simulation, 7);
    assert_eq!(waits(&simulation.schedule), [20, 20, 10, 0]);
    submit(&mut simulation, 1);
    assert_eq!(waits(&simulation.schedule), [0; 4]);
}

#[test]
fn the_long_pause_has_a_lower_limit_without_a_queue() {
    for (slots, pause_ms) in [(1_999, 400), (2_000, 100)] {
        let mut schedule = Schedule::default();
        (0..2_000).for_each(|number| schedule.add(number, &Origin::default()));
        let demand =
            || Demand { placement: Placement { usable: ["a"].into(), ..Placement::default() }, ..Demand::default() };
        let demands = (0..2_000).map(|number| (number, demand())).collect();
        schedule.plan(Duration::ZERO, &[("a", slots)].into(), &demands, &placement::Cached::default());
        assert_eq!((0..1_000).find(|ms| schedule.wait_for_plan(Duration::from_millis(*ms)).is_zero()), Some(pause_ms));
    }
}

#[test]
fn a_slow_user_s_quick_cases_share_a_pause() {
    for (jobs, is_preparing, runs_for_ms) in [(19, false, 0), (400, false, 20), (400, true, 0)] {
        let mut schedule = Schedule::default();
        (0..jobs).for_each(|number| schedule.add(number, &Origin::default()));
        schedule.mark_slow(0);
        let demand =
            || Demand { placement: Placement { usable: ["a"].into(), ..Placement::default() }, ..Demand::default() };
        schedule.plan(
            Duration::ZERO,
            &[("a", 1)].into(),
            &[(0, Demand { is_preparing, ..demand() })].into(),
            &placement::Cached::default(),
        );
        let stops =
            |ms: &u64| schedule.continue_job(Duration::from_millis(*ms), 0, &demand()) == Continuation::AwaitsPlan;
        assert_eq!((0..100).find(stops), Some(runs_for_ms));
    }
}

#[test]
fn jobs_stay_with_their_programs() {
    let mut simulation = Simulation::new(64);
    let program = |user: usize| Program { cases: 20, ..correct(["contest", "default", "run"][user % 3], user) };
    fill(&mut simulation, 300, program);
    simulation.run_for(100_000);
    assert_eq!(simulation.waits.len(), 300);
    assert_eq!(simulation.moves, 0);
    assert!(simulation.compilations <= 320, "{} compilations", simulation.compilations);
}
