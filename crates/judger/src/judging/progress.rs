//! What a job has achieved so far, which case comes next, and the finish that results from it.

use std::rc::Rc;

use judge_relay_protocol::job::result::{CaseResult, EXPLANATIONS_MAX, Explanation, Finish, Kind};
use judge_relay_protocol::job::{Explain, Job};
use judge_relay_protocol::problem::{Policy, scoring};

use super::compiler::{Compilation, Compiled};
use super::confirmation::Doubts;
use super::cut;
use super::rulings::is_judge_failure;
use crate::job::Role;

/// The messages of all cases together, so that a result stays far below the 10 MiB that the service takes.
const MESSAGES_BYTES_MAX: usize = 1 << 20;
/// A job ends as a system error once sandboxes have failed this often at one of its cases.
const FAILURES_MAX: u32 = 3;

#[derive(Default)]
pub struct Progress {
    /// Has the cases that have ended or were skipped.
    finish: Finish,
    /// Whether one of those cases is not accepted.
    has_failure: bool,
    /// The compiled programs, each with the name of the sandbox that has its file.
    programs: Vec<(String, Role, Rc<Compiled>)>,
    /// Failures of sandboxes since the last case ended.
    failures: u32,
    /// The sandbox that last had too little room or memory for this job.
    pub lacks_room_in: Option<String>,
    pub(super) doubts: Doubts,
}

impl Progress {
    pub fn cases_done(&self) -> usize {
        self.finish.result.cases.len()
    }

    /// Counts a failure of a sandbox.
    pub fn may_try_again(&mut self) -> bool {
        self.failures += 1;
        self.failures < FAILURES_MAX
    }

    pub fn has_programs_in(&self, sandbox: &str) -> bool {
        self.program(sandbox, Role::User).is_some()
    }

    pub fn forget_programs(&mut self) {
        self.programs.clear();
    }

    pub(super) fn program(&self, sandbox: &str, role: Role) -> Option<Rc<Compiled>> {
        let found = self.programs.iter().find(|(place, its_role, _)| place == sandbox && *its_role == role);
        found.map(|(_, _, compiled)| Rc::clone(compiled))
    }

    pub(super) fn add_compilation(&mut self, sandbox: &str, role: Role, compilation: &Compilation) {
        if let Some(report) = &compilation.report {
            self.finish.result.extra.insert(role.field(), report.clone());
        }
        if let Ok(compiled) = &compilation.result {
            self.programs.push((sandbox.to_owned(), role, Rc::clone(compiled)));
        }
    }

    pub(super) fn add_case(&mut self, job: &Job, case: CaseResult, explanation: Option<Explanation>) {
        let name = job.cases.get(self.cases_done()).map(|case| case.name.clone()).unwrap_or_default();
        let message = cut(&case.message, MESSAGES_BYTES_MAX / job.cases.len().max(1)).to_owned();
        self.has_failure |= case.kind != Kind::Accepted;
        self.finish.result.cases.push(CaseResult { name, message, ..case });
        self.finish.explanations.extend(explanation);
        self.failures = 0;
        self.doubts.runs_alone = false;
    }

    /// Skips the cases that the policy leaves out, and returns the index of the next one to run.
    pub(super) fn next_case(&mut self, job: &Job) -> Option<usize> {
        while self.cases_done() < job.cases.len() && self.failure_that_voids_score(job).is_none() {
            if self.needs_case(job, self.cases_done()) {
                return Some(self.cases_done());
            }
            self.add_case(job, CaseResult::default(), None);
        }
        None
    }

    /// Whether the policy asks for a case, by the results so far.
    pub(super) fn needs_case(&self, job: &Job, case: usize) -> bool {
        job.policy == Policy::All || !self.has_failure || self.matters_for_score(job, case)
    }

    /// Whether this kind for a case can change the score or the verdict, in any order of verdicts.
    pub(super) fn can_change_result(&self, job: &Job, case: usize, kind: Kind) -> bool {
        self.finish.result.cases.iter().all(|earlier| earlier.kind != kind) || self.matters_for_score(job, case)
    }

    /// Whether a case gets an explanation if it has this kind.
    pub(super) fn is_explained(&self, job: &Job, case: usize, kind: Kind) -> bool {
        let is_requested = match job.explain {
            Explain::Nothing => false,
            Explain::Failures => kind != Kind::Accepted && (!self.has_failure || job.cases[case].is_sample),
            Explain::Every => true,
        };
        is_requested && self.finish.explanations.len() < EXPLANATIONS_MAX
    }

    /// The cases that have not run get the kind `rest`.
    pub(super) fn finish(&self, job: &Job, rest: Kind, sandbox: &str) -> Finish {
        let mut finish = match self.failure_that_voids_score(job) {
            Some(case) => all_failed(job, case.kind, &format!("in the case {}, {}", case.name, case.message)),
            None => self.finish.clone(),
        };
        let result = &mut finish.result;
        for case in job.cases.iter().skip(result.cases.len()) {
            result.cases.push(CaseResult { name: case.name.clone(), kind: rest, ..CaseResult::default() });
        }
        if !job.groups.is_empty() && !result.cases.iter().any(|case| is_judge_failure(case.kind)) {
            result.score = Some(scoring::score(&job.groups, |case| result.cases[case].kind == Kind::Accepted));
        }
        result.sandbox = sandbox.to_owned();
        finish
    }

    fn matters_for_score(&self, job: &Job, case: usize) -> bool {
        let cases = &self.finish.result.cases;
        let has_failed = |index: usize| cases.get(index).is_some_and(|case| case.kind != Kind::Accepted);
        scoring::matters(&job.groups, case, has_failed)
    }

    /// The service takes the first failing case as the verdict, so a later failure of the judge would silently cost points.
    fn failure_that_voids_score(&self, job: &Job) -> Option<&CaseResult> {
        self.finish.result.cases.last().filter(|case| !job.groups.is_empty() && is_judge_failure(case.kind))
    }
}

/// The kind of the first case that is not accepted.
pub fn deciding_kind(finish: &Finish) -> Kind {
    finish.result.cases.iter().map(|case| case.kind).find(|kind| *kind != Kind::Accepted).unwrap_or(Kind::Accepted)
}

/// Every case is a `SystemError` with this message.
pub fn system_error(job: &Job, message: &str) -> Finish {
    all_failed(job, Kind::SystemError, message)
}

fn all_failed(job: &Job, kind: Kind, message: &str) -> Finish {
    let mut progress = Progress::default();
    for _ in 0..job.cases.len().max(1) {
        progress.add_case(job, CaseResult { kind, message: message.to_owned(), ..CaseResult::default() }, None);
    }
    progress.finish
}
