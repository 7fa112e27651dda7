//! Detects that a stage of the journey has due work and makes no progress, without knowing why.
//!
//! [`Activity::stall`] is the rule. The other functions say what is due, and what is progress, at each stage. The stages
//! before a result hold each other back, so they count together, and a step within its limits excuses them.
//!
//! These are the stages' labels in the `stage_stalled` metric, and what the work is waiting for at each of them:
//!
//! * `publish`: OutboxPoller.
//! * `send`: JudgeDispatcher.
//! * `judge`: the judge.
//! * `receive`: a result that hasn't reached CallbackVerifier.
//! * `test_data`: a file that the judger can't download. Each problem is tracked separately.
//! * `store`: ResultApplier.
//! * `log`: EventLogWriter.
//! * `webhook`: WebhookSender. Each endpoint is tracked separately.

use std::time::Duration;

use crate::controller::judge::Queue;
use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time, elapsed};

const STALLED_AFTER: Duration = Duration::from_secs(30);
/// An actor that keeps failing reports its next error within this time.
const RECURS_WITHIN: Duration = Duration::from_secs(20);
/// An error can precede its stall by this much, because the jobs that were sent before it still run.
const QUOTED_FOR: Duration = Duration::from_secs(300);
/// An error of one of these can keep jobs from the judge.
const BEFORE_RESULT: [&str; 7] = [
    "StreamPublisher",
    "JudgeDispatcher",
    "OutboxPoller",
    "ResultApplier",
    "CallbackVerifier",
    "ControllerMonitor",
    "Reconciler",
];

/// The place at which work stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stage {
    /// No job is at the judge, and a submission in this lane is due in the outbox.
    Publishing { lane: String },
    /// No job is at the judge, and a submission waits in this lane's stream.
    Dispatching { lane: String },
    /// The judge has confirmed none of the jobs that were sent.
    Sending,
    /// The judge holds jobs.
    Judging,
    /// The judger cannot get a file of this problem.
    TestData { tenant: String, problem_id: String },
    /// The judge holds results that it has not delivered.
    Delivering,
    /// Results arrive, and are not stored.
    Storing,
    /// Events wait for the event log.
    Logging,
    /// Events wait for this endpoint.
    Webhook { tenant: String, name: String },
}

impl Stage {
    /// All values of [`Stage::label`].
    pub const LABELS: [&str; 8] = ["publish", "send", "judge", "test_data", "receive", "store", "log", "webhook"];

    /// Its name in the metrics.
    pub const fn label(&self) -> &'static str {
        match self {
            Stage::Publishing { .. } => "publish",
            Stage::Dispatching { .. } | Stage::Sending => "send",
            Stage::Judging => "judge",
            Stage::TestData { .. } => "test_data",
            Stage::Delivering => "receive",
            Stage::Storing => "store",
            Stage::Logging => "log",
            Stage::Webhook { .. } => "webhook",
        }
    }

    /// The actor that takes work on from here; none if the judge does.
    pub const fn actor(&self) -> Option<&'static str> {
        match self {
            Stage::Publishing { .. } => Some("OutboxPoller"),
            Stage::Dispatching { .. } | Stage::Sending => Some("JudgeDispatcher"),
            Stage::Judging | Stage::TestData { .. } => None,
            Stage::Delivering => Some("CallbackVerifier"),
            Stage::Storing => Some("ResultApplier"),
            Stage::Logging => Some("EventLogWriter"),
            Stage::Webhook { .. } => Some("WebhookSender"),
        }
    }

    /// The tenant, if the stage concerns only one.
    pub fn tenant(&self) -> Option<&str> {
        match self {
            Stage::TestData { tenant, .. } | Stage::Webhook { tenant, .. } => Some(tenant),
            _ => None,
        }
    }

    /// Whether it is one of the stages that count together.
    pub const fn is_before_result(&self) -> bool {
        !matches!(self, Stage::TestData { .. } | Stage::Storing | Stage::Logging | Stage::Webhook { .. })
    }

    /// Whether a stall here stops all verdicts.
    pub const fn stops_verdicts(&self) -> bool {
        self.is_before_result() || matches!(self, Stage::Storing)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    pub stage: Stage,
    pub since: Time,
    /// The last error of the judge, or of the way to it.
    pub judge_error: Option<String>,
    /// The last error of the stage's actor, or else of one that holds it back.
    pub actor_error: Option<ActorError>,
}

/// The latest series of errors of an actor in one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActorError {
    pub actor: String,
    /// The last error.
    pub text: String,
    pub first_at: Time,
    pub last_at: Time,
    /// The longest wait of an item that has met one of these errors, up to its next try, if the actor knows it.
    pub longest_wait: Duration,
}

impl ActorError {
    /// Whether the actor is still failing.
    pub fn recurs(&self, now: Time) -> bool {
        elapsed(self.last_at, now) <= RECURS_WITHIN
    }
}

/// What the tables show of the work.
#[derive(Clone, Debug, Default)]
pub struct Activity {
    pub now: Time,
    /// When the service could last begin to work: after a start of PostgreSQL, or of all replicas.
    pub resumed_at: Option<Time>,
    /// When a result last had an effect.
    pub last_result_at: Option<Time>,
    /// When the oldest job in flight was first sent. Stuck jobs are left out, here and in the next fields.
    pub sent_since: Option<Time>,
    /// Whether the judge has confirmed a job in flight.
    pub has_accepted_job: bool,
    /// The latest deadline of the jobs that may be running.
    pub running_until: Option<Time>,
    /// The last error of a POST.
    pub post_error: Option<String>,
    /// Since when the next events have waited for the log.
    pub unlogged_since: Option<Time>,
    pub last_logged_at: Option<Time>,
    pub errors: Vec<ActorError>,
}

/// The lane whose submissions have been due for longest, of those that are open and below their cap.
#[derive(Clone, Debug)]
pub struct DueLane {
    pub name: String,
    pub since: Time,
    /// Whether one of them waits in its stream.
    pub has_entry: bool,
}

/// A webhook endpoint that is not disabled.
#[derive(Clone, Debug, Default)]
pub struct EndpointActivity {
    pub tenant: String,
    pub name: String,
    /// Since when it needs a step: for a new event, a retry, or a request in flight.
    pub step_due_at: Option<Time>,
    /// Since when its first delivery is due or in flight.
    pub delivery_due_at: Option<Time>,
    /// The latest of its creation, the end of a request, the end of its pause, and its next probe.
    pub last_progress_at: Option<Time>,
    /// When its requests in flight are checked next.
    pub in_flight_until: Option<Time>,
}

impl Activity {
    /// The stall, if for long enough work has been due and none has reached the next stage.
    fn stall(&self, stage: Stage, due_since: Time, progress_at: Option<Time>) -> Option<Stall> {
        let since = [progress_at, self.resumed_at].into_iter().flatten().fold(due_since, Time::max);
        if elapsed(since, self.now) < STALLED_AFTER {
            return None;
        }
        let quoted_from = self.resumed_at.unwrap_or_default().max(since - QUOTED_FOR);
        let others = BEFORE_RESULT.into_iter().filter(|_| stage.is_before_result());
        let errors = stage.actor().into_iter().chain(others).flat_map(|actor| self.errors_of(actor));
        let error = errors.filter(|error| error.last_at >= quoted_from).min_by_key(|error| !error.recurs(self.now));
        Some(Stall { actor_error: error.cloned(), stage, since, judge_error: None })
    }

    fn errors_of(&self, actor: &'static str) -> impl Iterator<Item = &ActorError> {
        self.errors.iter().filter(move |error| error.actor == actor)
    }

    /// The errors with which the stage's actor is still failing.
    fn recurring_errors(&self, stage: &Stage) -> impl Iterator<Item = &ActorError> + use<'_> {
        let errors = stage.actor().into_iter().flat_map(|actor| self.errors_of(actor));
        errors.filter(|error| error.recurs(self.now))
    }

    /// Since when no job has progressed towards its result, if that is long enough for a stall.
    pub fn quiet_since(&self, model: &ControllerModel, queue: Queue<'_>) -> Option<Time> {
        let worked_at = match queue {
            Queue::Jobs(report, _) => self.listing_judge_worked_at(model, report),
            Queue::Length(report) if report.is_busy() => Some(self.now),
            Queue::Length(_) | Queue::Stale(_) | Queue::Unknown => self.in_order_judge_worked_at(model),
        };
        let replaced_at = queue.fresh_report().and_then(|report| report.starts.changed_at);
        let signs = [worked_at, self.last_result_at, self.resumed_at, model.changed_at(), replaced_at];
        let since = signs.into_iter().flatten().max().unwrap_or_default();
        (elapsed(since, self.now) >= STALLED_AFTER).then_some(since)
    }

    /// The judger limits the time of each step, and repeats the updates of a long one. So its callbacks show its work.
    fn listing_judge_worked_at(&self, model: &ControllerModel, report: &SystemStatus) -> Option<Time> {
        if report.is_busy() && !model.limit.has_updates() {
            Some(self.now)
        } else if !report.is_busy() && report.queued > 0 {
            // It also repeats the updates of jobs that have lost their slot.
            None
        } else {
            model.last_heard_at
        }
    }

    /// heng-controller is silent during a step, so a job may be running until its deadline.
    fn in_order_judge_worked_at(&self, model: &ControllerModel) -> Option<Time> {
        if self.running_until > Some(self.now) { Some(self.now) } else { model.last_heard_at }
    }

    /// The stall of the stages before a result. It names the furthest at which work stands.
    pub fn of_jobs(&self, quiet_since: Time, lane: Option<DueLane>, report: Option<&SystemStatus>) -> Option<Stall> {
        let due_since = lane.iter().map(|lane| lane.since).chain(self.sent_since).min()?;
        let judger_error = report.and_then(|report| report.last_error.clone());
        let (stage, judge_error) = match lane.filter(|_| self.sent_since.is_none()) {
            Some(lane) if lane.has_entry => (Stage::Dispatching { lane: lane.name }, None),
            Some(lane) => (Stage::Publishing { lane: lane.name }, None),
            None if !self.has_accepted_job => (Stage::Sending, self.post_error.clone()),
            None if report.is_some_and(|report| report.callbacks_queued > 0) => (Stage::Delivering, judger_error),
            None => (Stage::Judging, judger_error),
        };
        Some(Stall { judge_error, ..self.stall(stage, due_since, Some(quiet_since))? })
    }

    /// The stall of a problem whose file the judger has failed to get since then.
    pub fn of_test_data(&self, tenant: String, problem_id: String, since: Time, error: &str) -> Option<Stall> {
        let stall = self.stall(Stage::TestData { tenant, problem_id }, since, None)?;
        Some(Stall { judge_error: Some(error.to_owned()), ..stall })
    }

    /// A result that is not stored leaves no row, so only ResultApplier's errors show that one is due. Other verdicts
    /// do not excuse a result that keeps failing, because a fault may hit only some, such as the accepted ones.
    pub fn of_verdicts(&self) -> Option<Stall> {
        let lasts =
            |error: &&ActorError| error.longest_wait.min(elapsed(error.first_at, error.last_at)) >= STALLED_AFTER;
        let mut overdue = self.recurring_errors(&Stage::Storing).filter(lasts);
        if let Some(stall) = overdue.find_map(|error| self.stall(Stage::Storing, error.first_at, None)) {
            return Some(stall);
        }
        let unstored = self.recurring_errors(&Stage::Storing).filter(|error| Some(error.last_at) > self.last_result_at);
        self.stall(Stage::Storing, unstored.map(|error| error.first_at).min()?, self.last_result_at)
    }

    pub fn of_log(&self) -> Option<Stall> {
        self.stall(Stage::Logging, self.unlogged_since?, self.last_logged_at)
    }

    /// A lease stands for a request in flight, unless WebhookSender fails: then it may never have sent the request.
    pub fn of_endpoint(&self, endpoint: EndpointActivity) -> Option<Stall> {
        let stage = Stage::Webhook { tenant: endpoint.tenant, name: endpoint.name };
        let sender_fails = self.recurring_errors(&stage).next().is_some();
        let due_since =
            endpoint.delivery_due_at.filter(|_| sender_fails).into_iter().chain(endpoint.step_due_at).min()?;
        let in_flight_until = endpoint.in_flight_until.filter(|_| !sender_fails);
        self.stall(stage, due_since, endpoint.last_progress_at.max(in_flight_until))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::report::Judger;

    fn ago(seconds: u64) -> Time {
        Time::UNIX_EPOCH + Duration::from_secs(1000 - seconds)
    }

    fn error(actor: &str, first_seconds: u64, last_seconds: u64) -> ActorError {
        let first_at = ago(first_seconds);
        let last_at = ago(last_seconds);
        ActorError { actor: actor.to_owned(), text: String::new(), first_at, last_at, longest_wait: Duration::ZERO }
    }

    fn with_errors(errors: &[ActorError]) -> Activity {
        Activity { now: ago(0), errors: errors.to_vec(), ..Activity::default() }
    }

    /// A job was sent 30 s ago. The words say what else is the case.
    fn stage(words: &str) -> Option<Stage> {
        let is = |word: &str| words.split(' ').any(|one| one == word);
        let recently = |word| is(word).then_some(ago(29));
        let activity = Activity {
            resumed_at: recently("resumed"),
            last_result_at: recently("verdict"),
            sent_since: recently("new").or(Some(ago(30))).filter(|_| !is("unsent")),
            has_accepted_job: !is("unconfirmed"),
            running_until: is("in-deadline").then_some(ago(0) + STALLED_AFTER),
            ..with_errors(&[])
        };
        let model = ControllerModel { last_heard_at: recently("update"), ..ControllerModel::default() };
        let mut report = SystemStatus::default();
        report.waiting = (!is("heng")).then(Default::default);
        report.judgers = vec![Judger { name: String::new(), capacity: 1, load: is("busy").into() }];
        report.queued = is("queued").into();
        report.callbacks_queued = is("undelivered").into();
        let lane = DueLane { name: "contest".to_owned(), since: ago(30), has_entry: is("published") };
        let quiet_since = activity.quiet_since(&model, Queue::of(Some(&report), report.at))?;
        Some(activity.of_jobs(quiet_since, is("backlog").then_some(lane), Some(&report))?.stage)
    }

    #[test]
    fn a_stall_names_its_stage() {
        for (words, expected) in [
            ("unsent backlog", Stage::Publishing { lane: "contest".to_owned() }),
            ("unsent backlog published", Stage::Dispatching { lane: "contest".to_owned() }),
            ("unconfirmed", Stage::Sending),
            ("new backlog", Stage::Judging),
            ("queued update in-deadline", Stage::Judging),
            ("heng", Stage::Judging),
            ("undelivered busy", Stage::Delivering),
        ] {
            assert!(Stage::LABELS.contains(&expected.label()));
            assert_eq!(stage(words), Some(expected), "{words}");
        }
    }

    #[test]
    fn progress_is_no_stall() {
        for words in ["unsent", "new", "resumed", "verdict", "busy queued update", "heng in-deadline", "heng busy"] {
            assert_eq!(stage(words), None, "{words}");
        }
    }

    #[test]
    fn verdicts_stall_while_no_result_is_stored() {
        for (actor, first, last, result, expected) in [
            ("ResultApplier", 30, 20, 99, Some(30)),
            ("ResultApplier", 99, 1, 40, Some(40)),
            ("ResultApplier", 29, 1, 99, None),
            ("ResultApplier", 99, 21, 99, None),
            ("ResultApplier", 99, 1, 29, None),
            ("Reconciler", 99, 1, 99, None),
        ] {
            let activity = Activity { last_result_at: Some(ago(result)), ..with_errors(&[error(actor, first, last)]) };
            assert_eq!(activity.of_verdicts().map(|stall| stall.since), expected.map(ago), "{activity:?}");
        }
    }

    #[test]
    fn other_verdicts_excuse_no_overdue_result() {
        for (wait, first, last, is_stall) in
            [(30, 31, 1, true), (29, 99, 1, false), (99, 44, 15, false), (99, 99, 21, false)]
        {
            let error = ActorError { longest_wait: Duration::from_secs(wait), ..error("ResultApplier", first, last) };
            let activity = Activity { last_result_at: Some(ago(0)), ..with_errors(&[error]) };
            assert_eq!(activity.of_verdicts().is_some(), is_stall, "{activity:?}");
        }
    }

    #[test]
    fn the_likeliest_error_is_quoted() {
        let lane = DueLane { name: String::new(), since: ago(30), has_entry: false };
        for (errors, expected) in [
            ([error("Reconciler", 9, 1), error("OutboxPoller", 9, 9)], Some("OutboxPoller")),
            ([error("Reconciler", 9, 1), error("OutboxPoller", 21, 21)], Some("Reconciler")),
            ([error("WebhookSender", 9, 1), error("JudgeDispatcher", 330, 330)], Some("JudgeDispatcher")),
            ([error("WebhookSender", 9, 1), error("JudgeDispatcher", 331, 331)], None),
        ] {
            let stall = with_errors(&errors).of_jobs(ago(30), Some(lane.clone()), None).unwrap();
            assert_eq!(stall.actor_error.map(|error| error.actor).as_deref(), expected, "{errors:?}");
        }
    }

    #[test]
    fn a_lease_is_no_progress_while_the_sender_fails() {
        let leased = EndpointActivity {
            step_due_at: Some(ago(0)),
            delivery_due_at: Some(ago(30)),
            in_flight_until: Some(ago(0)),
            ..EndpointActivity::default()
        };
        let failing = with_errors(&[error("WebhookSender", 30, 1)]);
        assert!(with_errors(&[]).of_endpoint(leased.clone()).is_none());
        assert!(failing.of_endpoint(leased.clone()).is_some());
        assert!(failing.of_endpoint(EndpointActivity { last_progress_at: Some(ago(29)), ..leased }).is_none());
    }
}
