//! The in-flight limit against simulated judgers with an endless backlog.

use std::collections::VecDeque;
use std::time::Duration;

use uuid::Uuid;

use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time, elapsed};
use crate::flow::limit::{Bounds, News, Room, Start, Unstarted};
use crate::random::Random;

const TICK: Duration = Duration::from_millis(10);
/// Ten problems whose test data takes from nothing to three seconds.
const MIXED: [f64; 10] = [0.0, 0.33, 0.67, 1.0, 1.33, 1.67, 2.0, 2.33, 2.67, 3.0];

#[derive(Clone, Copy, Debug)]
struct Case<'a> {
    places: usize,
    /// Each job takes about one of these seconds before its first update.
    preparing: &'a [f64],
    judging: f64,
    has_observer: bool,
    /// Ticks between two counts. A busy PostgreSQL is asked less often.
    count_every: u32,
    /// One update in this many takes a fifth of a second to arrive.
    slow_one_in: Option<u64>,
    seed: u64,
}

const PLAIN: Case<'static> = Case {
    places: 64,
    preparing: &[0.0],
    judging: 1.0,
    has_observer: false,
    count_every: 25,
    slow_one_in: None,
    seed: 1,
};

/// What the judgers and the controller's queue did after the warm-up.
#[derive(Debug, Default)]
struct Figures {
    busy_share: f64,
    mean_queue: f64,
    longest_queue: usize,
}

/// A job that has a place.
struct Placed {
    job: Unstarted,
    /// None once it has been sent.
    update_at: Option<Time>,
    finish_at: Time,
}

/// Measures the second of two minutes.
fn simulate(case: Case<'_>) -> Figures {
    let (mut random, mut figures) = (Random::new(case.seed), Figures::default());
    let mut model = ControllerModel::default();
    let mut news = News::default();
    let mut room = Room::default();
    let (mut queue, mut placed) = (VecDeque::<Unstarted>::new(), Vec::<Placed>::new());
    let (mut finished_at, mut report) = (Time::default(), None);
    for tick in 0..12_000 {
        let now = Time::default() + TICK * tick;
        for _ in placed.extract_if(.., |one| one.update_at.is_none() && one.finish_at <= now) {
            finished_at = now;
            room.finished(1);
        }
        while placed.len() < case.places
            && let Some(job) = queue.pop_front()
        {
            let preparing = case.preparing[random.below(case.preparing.len() as u64) as usize];
            let update_at = now + Duration::from_secs_f64(preparing * (0.9 + 0.2 * random.fraction()));
            let finish_at = update_at + Duration::from_secs_f64(case.judging * (0.5 + random.fraction()));
            let is_slow = case.slow_one_in.is_some_and(|n| random.below(n) == 0);
            placed.push(Placed { job, update_at: Some(update_at + TICK * 20 * u32::from(is_slow)), finish_at });
        }
        for Placed { job: Unstarted { judge_id, sent_at, .. }, update_at, .. } in &mut placed {
            if update_at.take_if(|at| *at <= now).is_some() {
                let (waited, since_finish) = (elapsed(*sent_at, now), elapsed(finished_at, now));
                let start = Start { judge_id: *judge_id, sent_at: *sent_at, waited, since_finish };
                room.started(&start);
                news.starts.push(start);
            }
        }
        if case.has_observer && tick % 100 == 10 {
            let status = report.insert(SystemStatus::default());
            (status.at, status.queued) = (now, queue.len());
        }
        if tick % case.count_every == 0 {
            model.hear(&News { running: room.running, ..std::mem::take(&mut news) }, TICK / 2, now);
            let silent = placed.iter().filter(|one| one.update_at.is_some()).map(|one| &one.job).chain(&queue);
            let unstarted = silent.filter(|job| job.answered_at >= model.started_until).copied().collect();
            let limit = model.limit(Bounds { reserve_min: 1, cap: 512 }, now);
            room = Room::new(&model, limit, unstarted, placed.len() + queue.len(), report.as_ref(), 1, now);
        }
        for _ in 0..room.free(0) {
            let judge_id = Uuid::from_u128(random.bits().into());
            room.sent(judge_id);
            queue.push_back(Unstarted { judge_id, sent_at: now, answered_at: Some(now) });
        }
        if tick >= 6_000 {
            figures.busy_share += placed.len() as f64 / case.places as f64 / 6_000.0;
            figures.mean_queue += queue.len() as f64 / 6_000.0;
            figures.longest_queue = figures.longest_queue.max(queue.len());
        }
    }
    figures
}

#[test]
fn judgers_stay_busy_and_the_queue_short_also_if_the_first_update_is_late() {
    for places in [2, 8, 64] {
        for (preparing, judging) in [(0.0, 0.5), (0.0, 5.0), (0.2, 0.5), (0.5, 5.0), (1.5, 0.5), (1.5, 5.0)] {
            let case = Case { places, preparing: &[preparing], judging, ..PLAIN };
            let (found, is_late) = (simulate(case), preparing > 0.0);
            assert!(found.busy_share >= if is_late { 0.95 } else { 0.97 }, "{case:?}: {found:?}");
            assert!(found.longest_queue <= places + usize::from(is_late), "{case:?}: {found:?}");
        }
    }
}

#[test]
fn judgers_stay_busy_and_the_queue_short_if_problems_differ_in_their_preparation() {
    for (places, has_observer) in [(2, false), (8, false), (8, true), (64, false), (64, true)] {
        for (preparing, judging) in [(&MIXED[..], 1.0), (&MIXED, 5.0), (&[0.0, 0.0, 0.0, 0.0, 6.0], 1.0)] {
            for (seed, count_every) in [(1, 25), (2, 120)] {
                let case = Case { places, preparing, judging, has_observer, count_every, seed, ..PLAIN };
                let found = simulate(case);
                assert!(found.busy_share >= 0.95 && found.mean_queue <= places as f64, "{case:?}: {found:?}");
            }
        }
    }
}

#[test]
fn a_few_slow_callbacks_do_not_pass_for_preparation() {
    for seed in 1..=3 {
        let found = simulate(Case { slow_one_in: Some(200), seed, ..PLAIN });
        assert!(found.busy_share >= 0.97 && found.longest_queue <= 16, "{seed}: {found:?}");
    }
}
