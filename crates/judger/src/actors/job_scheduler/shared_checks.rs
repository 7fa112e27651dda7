//! Holds back the finishes of small jobs that have crashed, until a check of their sandbox's languages has passed.
//!
//! A check costs as much as such a job, so the jobs wait without a slot, and one check serves all that ended before it
//! began. If it does not pass, they are judged again. Then each has a check of its own, which reports the fault.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use actix::{Context, StreamHandler};
use judge_relay_protocol::job::result::Finish;
use judge_relay_supervision::catch_item;
use tokio::time::timeout;
use uuid::Uuid;

use super::{JobScheduler, OpenJob};
use crate::job::AdmittedJob;
use crate::metrics::Counter;
use crate::scheduling::JobNumber;
use crate::tasks::Tasks;

/// A fault of a sandbox does not interrupt these checks, so they need a limit.
const LIMIT: Duration = Duration::from_secs(30);

#[derive(Default)]
pub struct SharedChecks {
    waiting: BTreeMap<JobNumber, UncheckedJob>,
    /// Each subject has one check at a time.
    running: BTreeSet<Subject>,
    tasks: Tasks<EndedCheck>,
}

/// What a check is about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Subject {
    sandbox: String,
    languages: BTreeSet<String>,
}

struct UncheckedJob {
    job: Rc<AdmittedJob>,
    finish: Finish,
    subject: Subject,
}

pub struct EndedCheck {
    subject: Subject,
    /// The jobs that were waiting when it began.
    numbers: Vec<JobNumber>,
    has_passed: bool,
}

impl SharedChecks {
    /// To be called at each start of the actor, whose restart has dropped the running checks.
    pub fn attach(&mut self, ctx: &mut Context<JobScheduler>) {
        self.tasks.attach(ctx);
        self.running.clear();
    }

    pub fn add(&mut self, number: JobNumber, job: Rc<AdmittedJob>, finish: Finish, sandbox: String) {
        let subject = Subject { sandbox, languages: job.languages().cloned().collect() };
        self.waiting.insert(number, UncheckedJob { job, finish, subject });
    }

    pub fn withdraw(&mut self, id: Uuid) {
        self.waiting.retain(|_, unchecked| unchecked.job.spec.id != id);
    }

    pub fn jobs(&self) -> impl ExactSizeIterator<Item = &AdmittedJob> {
        self.waiting.values().map(|unchecked| &*unchecked.job)
    }
}

impl JobScheduler {
    /// While jobs wait for a slot, the checks start only at a tick, so that crashes gather.
    pub(super) fn start_checks_unless_busy(&mut self) {
        if self.jobs.values().all(|open| open.sandbox.is_some()) {
            self.start_checks();
        }
    }

    pub(super) fn start_checks(&mut self) {
        let checks = &mut self.checks;
        let mut due = BTreeMap::new();
        for (number, UncheckedJob { job, subject, .. }) in &checks.waiting {
            if !checks.running.contains(subject) {
                due.entry(subject.clone()).or_insert_with(|| (Rc::clone(job), Vec::new())).1.push(*number);
            }
        }
        for (subject, (job, numbers)) in due {
            checks.running.insert(subject.clone());
            let runner = self.sandboxes.get(&subject.sandbox).map(|state| Rc::clone(&state.runner));
            checks.tasks.spawn(async move {
                let check = async { runner?.check_languages(job.programs(), false).await.ok() };
                let has_passed = matches!(timeout(LIMIT, catch_item(check)).await, Ok(Ok(Some(()))));
                EndedCheck { subject, numbers, has_passed }
            });
        }
    }

    /// After a fault of a sandbox, or of one language there. It may have caused the crashes, and be over before their
    /// check begins.
    pub(super) fn reopen_unchecked(&mut self, sandbox: &str, language: Option<&str>) {
        self.reopen_where(|subject| {
            subject.sandbox == sandbox && language.is_none_or(|language| subject.languages.contains(language))
        });
    }

    fn reopen_where(&mut self, is_affected: impl Fn(&Subject) -> bool) {
        for (number, unchecked) in std::mem::take(&mut self.checks.waiting) {
            if is_affected(&unchecked.subject) {
                self.reopen(number, unchecked.job, &unchecked.subject.sandbox);
            } else {
                self.checks.waiting.insert(number, unchecked);
            }
        }
    }

    fn reopen(&mut self, number: JobNumber, job: Rc<AdmittedJob>, sandbox: &str) {
        log::info!(
            submission_id = job.log_ids.submission, attempt_id:% = job.log_ids.attempt;
            "a job is judged again, because sandbox {sandbox} has not passed the check after its program's failure"
        );
        Counter::Repeats.count(sandbox);
        self.ended.retain(|id| *id != job.spec.id);
        // So many jobs may have ended meanwhile that its id is forgotten.
        self.numbers.insert(job.spec.id, number);
        self.schedule.add(number, &job.spec.origin);
        self.jobs.insert(number, OpenJob::again(job));
    }
}

impl StreamHandler<EndedCheck> for JobScheduler {
    fn handle(&mut self, EndedCheck { subject, numbers, has_passed }: EndedCheck, ctx: &mut Context<Self>) {
        self.checks.running.remove(&subject);
        if has_passed {
            for number in numbers {
                let Some(UncheckedJob { job, finish, .. }) = self.checks.waiting.remove(&number) else { continue };
                self.deliver(number, job, finish, ctx);
            }
        } else {
            // Also the jobs that crashed during the check, because the next one may find the fault gone.
            self.reopen_where(|other| *other == subject);
            self.finish_hopeless(ctx);
            self.request_plan(ctx);
        }
        self.start_checks_unless_busy();
    }
}
