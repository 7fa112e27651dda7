//! Detects that work is due and nothing progresses, without knowing why.

use std::time::Duration;

use super::report::SystemStatus;
use super::{ControllerModel, Time, elapsed};

const STALLED_AFTER: Duration = Duration::from_secs(30);

/// The furthest place at which work stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stage {
    /// No job is at the judge, and a submission in this lane is due.
    Waiting { lane: String },
    /// The judge has confirmed none of the jobs that were sent.
    Sending,
    /// The judge holds jobs.
    Judging,
    /// The judge holds results that it has not delivered.
    Delivering,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    pub stage: Stage,
    pub since: Time,
    /// The last error at that stage.
    pub error: Option<String>,
}

/// What the tables show of the work.
#[derive(Clone, Debug, Default)]
pub struct Activity {
    /// When the service could last begin to work: after a start of PostgreSQL, or of all replicas.
    pub resumed_at: Option<Time>,
    pub last_result_at: Option<Time>,
    /// When the oldest job in flight was first sent.
    pub sent_since: Option<Time>,
    /// Whether the judge has confirmed a job in flight.
    pub has_accepted_job: bool,
    /// The latest deadline of the jobs that may be running.
    pub running_until: Option<Time>,
    /// The last error of a POST, or without jobs in flight, of publishing a submission.
    pub error: Option<String>,
}

/// The lane whose submissions have been due for longest, of those that are open and below their cap.
#[derive(Clone, Debug)]
pub struct DueLane {
    pub name: String,
    pub since: Time,
}

impl Activity {
    /// Since when nothing has progressed, if that is long enough for a stall. `report` must be fresh.
    pub fn quiet_since(&self, model: &ControllerModel, report: Option<&SystemStatus>, now: Time) -> Option<Time> {
        let is_busy = report.is_some_and(|report| report.judgers.iter().any(|judger| judger.load > 0));
        let judger = report.filter(|report| report.waiting.is_some());
        // The judger limits the time of each step, and repeats the updates of a long one. Of heng-controller's jobs,
        // only the deadlines are known.
        let is_in_step = match judger {
            Some(_) => is_busy && !model.limit.has_updates(),
            None => is_busy || self.running_until > Some(now),
        };
        // The judger also repeats the updates of jobs that have lost their slot.
        let only_waits = judger.is_some_and(|report| !is_busy && report.queued > 0);
        let called_back_at = model.last_heard_at.filter(|_| !only_waits);
        let replaced_at = report.and_then(|report| report.starts.changed_at);
        let signs = [called_back_at, self.last_result_at, self.resumed_at, model.changed_at(), replaced_at];
        let since = signs.into_iter().flatten().max().unwrap_or_default();
        (!is_in_step && elapsed(since, now) >= STALLED_AFTER).then_some(since)
    }

    /// The stall, if work has been due for long enough since `quiet_since`.
    pub fn stall(
        self,
        quiet_since: Time,
        lane: Option<DueLane>,
        report: Option<&SystemStatus>,
        now: Time,
    ) -> Option<Stall> {
        let due_since = lane.iter().map(|lane| lane.since).chain(self.sent_since).min()?;
        let since = due_since.max(quiet_since);
        let judger_error = report.and_then(|report| report.last_error.clone());
        let (stage, error) = if self.sent_since.is_none() {
            (Stage::Waiting { lane: lane?.name }, self.error)
        } else if !self.has_accepted_job {
            (Stage::Sending, self.error)
        } else if report.is_some_and(|report| report.callbacks_queued > 0) {
            (Stage::Delivering, judger_error)
        } else {
            (Stage::Judging, judger_error)
        };
        (elapsed(since, now) >= STALLED_AFTER).then_some(Stall { stage, since, error })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::report::Judger;

    /// A job was sent 30 s ago. The words say what else is the case.
    fn stage(words: &str) -> Option<Stage> {
        let is = |word: &str| words.split(' ').any(|one| one == word);
        let now = Time::UNIX_EPOCH + Duration::from_secs(1000);
        let due_at = now - STALLED_AFTER;
        let recently = |word| is(word).then_some(due_at + Duration::from_secs(1));
        let activity = Activity {
            resumed_at: recently("resumed"),
            last_result_at: recently("verdict"),
            sent_since: recently("new").or(Some(due_at)).filter(|_| !is("unsent")),
            has_accepted_job: !is("unconfirmed"),
            running_until: is("in-deadline").then_some(now + STALLED_AFTER),
            error: None,
        };
        let model = ControllerModel { last_heard_at: recently("update"), ..ControllerModel::default() };
        let mut report = SystemStatus::default();
        report.waiting = (!is("heng")).then(Default::default);
        report.judgers = vec![Judger { name: String::new(), capacity: 1, load: is("busy").into() }];
        report.queued = is("queued").into();
        report.callbacks_queued = is("undelivered").into();
        let lane = is("backlog").then(|| DueLane { name: "contest".to_owned(), since: due_at });
        let quiet_since = activity.quiet_since(&model, Some(&report), now)?;
        Some(activity.stall(quiet_since, lane, Some(&report), now)?.stage)
    }

    #[test]
    fn a_stall_names_its_stage() {
        for (words, expected) in [
            ("unsent backlog", Stage::Waiting { lane: "contest".to_owned() }),
            ("unconfirmed", Stage::Sending),
            ("new backlog", Stage::Judging),
            ("queued update in-deadline", Stage::Judging),
            ("heng", Stage::Judging),
            ("undelivered busy", Stage::Delivering),
        ] {
            assert_eq!(stage(words), Some(expected), "{words}");
        }
    }

    #[test]
    fn progress_is_no_stall() {
        for words in ["unsent", "new", "resumed", "verdict", "busy queued update", "heng in-deadline", "heng busy"] {
            assert_eq!(stage(words), None, "{words}");
        }
    }
}
