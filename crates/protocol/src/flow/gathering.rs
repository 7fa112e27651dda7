//! How long a replica may gather work before it turns to PostgreSQL.
//!
//! A statement for one job costs nearly as much as one for ten. While hundreds of jobs run for seconds each, their
//! events arrive one by one, and a short pause is a small part of a job's time. There's no pause unless many long jobs
//! run, and then it applies to all lanes.

use std::time::Duration;

use super::Count;

/// The longest pause. The jobs that wait at the judger last for about three times as long.
const PAUSE_MAX: Duration = Duration::from_millis(100);
/// A job is long if it was sent this long ago.
const LONG_JOB: Duration = Duration::from_secs(2);
/// Each long job beyond this number adds a millisecond.
const FEW_JOBS: usize = 32;

/// The pause for a judger with this many slots. heng-controller allows none, because it sends one callback at a time.
pub(super) fn pause(count: &Count, slots: usize) -> Duration {
    let long_jobs = count.jobs.iter().filter(|job| job.has_started && job.sent_at + LONG_JOB < count.at).count();
    Duration::from_millis(long_jobs.min(slots).saturating_sub(FEW_JOBS) as u64).min(PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::Time;
    use crate::fair_order::FairTag;
    use crate::flow::CountedJob;

    #[test]
    fn only_many_long_jobs_cause_a_pause() {
        for (jobs, seconds, has_started, slots, expected_ms) in [
            (32, 60, true, 2_000, 0),
            (50, 3, true, 2_000, 18),
            (2_000, 3, true, 2_000, 100),
            (2_000, 1, true, 2_000, 0),
            (2_000, 3, false, 2_000, 0),
            (2_000, 3, true, 8, 0),
        ] {
            let job = CountedJob {
                judge_id: uuid::Uuid::nil(),
                lane: String::new(),
                user: FairTag(0),
                sent_at: Time::default(),
                answered_at: None,
                has_started,
            };
            let count = Count { at: job.sent_at + Duration::from_secs(seconds), jobs: vec![job; jobs] };
            assert_eq!(pause(&count, slots).as_millis(), expected_ms, "{jobs} jobs, {seconds} s, {slots} slots");
        }
    }
}
