//! Runs the cases of a job, several at once while its sandbox has idle slots.
//!
//! A result counts only when all earlier cases have theirs. So the job ends exactly as if its cases had run one by one,
//! and a case that ran ahead in vain leaves no trace.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::task::Poll;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use judge_relay_protocol::job::result::Kind;

use super::compiler::Executable;
use super::confirmation::{Doubt, Step};
use super::{JudgedCase, Judging, Stop};
use crate::test_data::Archive;

/// How far a job may run ahead of its first unfinished case.
const CASES_AHEAD_MAX: usize = 32;

/// The cases that have started and do not count yet, by index.
#[derive(Default)]
struct Window<'a> {
    running: BTreeMap<usize, RunningCase<'a>>,
    ended: BTreeMap<usize, EndedCase>,
}

/// Dropping this ends the case's processes.
struct RunningCase<'a> {
    future: LocalBoxFuture<'a, Result<JudgedCase, Stop>>,
    /// Whether a case of any job has run in a borrowed slot of this sandbox at the same time.
    had_neighbour: bool,
}

struct EndedCase {
    result: Result<JudgedCase, Stop>,
    had_neighbour: bool,
}

impl Judging<'_> {
    pub(super) async fn judge_cases(
        &self,
        executables: &[Executable<'_>],
        archive: Option<&Archive>,
    ) -> Result<(), Stop> {
        let idle_slots = &self.runner.idle_slots;
        let mut loan = idle_slots.empty_loan();
        let mut veto = None;
        let mut window = Window::default();
        loop {
            let Some(first) = self.progress.borrow_mut().next_case(&self.job.spec) else { return Ok(()) };
            window.ended.retain(|index, _| *index >= first);
            if let Some(ended) = window.ended.remove(&first) {
                self.count(first, ended, &mut window).await?;
                continue;
            }
            if self.progress.borrow().doubts.runs_one_by_one {
                // Another job must not take the slots that this one leaves empty.
                veto.get_or_insert_with(|| idle_slots.veto());
            }
            let mut cases = self.cases_worth_running(first, &window);
            cases.truncate(1 + loan.resize(cases.len() - 1));
            window.run_only(&cases, |index| self.judge_case(index, executables, archive).boxed_local());
            if veto.is_none() && idle_slots.is_any_borrowed() {
                window.running.values_mut().for_each(|case| case.had_neighbour = true);
            }
            tokio::select! {
                () = window.until_one_ends() => {}
                () = loan.changed() => {}
            }
        }
    }

    /// The first unfinished case, and those that may run beside it.
    fn cases_worth_running(&self, first: usize, window: &Window<'_>) -> Vec<usize> {
        let progress = self.progress.borrow();
        let mut cases = vec![first];
        // A failure may make the cases after it needless.
        let failure = window.first_failure().unwrap_or(usize::MAX);
        let is_open = |index: &usize| {
            window.running.contains_key(index) || (*index < failure && !window.ended.contains_key(index))
        };
        let ahead = (first + 1..self.job.spec.cases.len()).take(CASES_AHEAD_MAX);
        cases.extend(ahead.filter(is_open).filter(|index| progress.needs_case(&self.job.spec, *index)));
        cases
    }

    /// Adds the result of the first unfinished case to the job's progress, unless the case must run again.
    async fn count(&self, index: usize, ended: EndedCase, window: &mut Window<'_>) -> Result<(), Stop> {
        let job = &self.job.spec;
        let JudgedCase { result, explanation, doubt } = ended.result?;
        let doubt = doubt.filter(|_| self.progress.borrow().can_change_result(job, index, result.kind));
        let needs_second_run = doubt.is_some_and(Doubt::may_pass);
        let is_time_out = matches!(result.kind, Kind::TimeLimitExceeded | Kind::SystemTimeLimitExceed);
        if is_time_out || needs_second_run {
            self.progress.borrow_mut().doubts.runs_one_by_one = true;
            *window = Window::default();
        }
        // Neighbours share caches and the memory bus, so they can raise even a program's CPU time.
        if is_time_out && ended.had_neighbour && !needs_second_run {
            return Ok(());
        }
        self.confirm(Step::Case(index), doubt).await?;
        let mut progress = self.progress.borrow_mut();
        let explanation = explanation.filter(|_| progress.is_explained(job, index, result.kind));
        progress.add_case(job, result, explanation);
        Ok(())
    }
}

impl<'a> Window<'a> {
    /// Starts those of these cases that do not run yet, and ends all others.
    fn run_only(&mut self, cases: &[usize], start: impl Fn(usize) -> LocalBoxFuture<'a, Result<JudgedCase, Stop>>) {
        self.running.retain(|index, _| cases.contains(index));
        for &index in cases {
            let started = || RunningCase { future: start(index), had_neighbour: false };
            self.running.entry(index).or_insert_with(started);
        }
    }

    async fn until_one_ends(&mut self) {
        let (index, ended) = poll_fn(|context| {
            for (index, case) in &mut self.running {
                if let Poll::Ready(result) = case.future.poll_unpin(context) {
                    return Poll::Ready((*index, EndedCase { result, had_neighbour: case.had_neighbour }));
                }
            }
            Poll::Pending
        })
        .await;
        self.running.remove(&index);
        self.ended.insert(index, ended);
    }

    fn first_failure(&self) -> Option<usize> {
        let is_accepted = |case: &EndedCase| case.result.as_ref().is_ok_and(|case| case.result.kind == Kind::Accepted);
        self.ended.iter().find(|(_, case)| !is_accepted(case)).map(|(index, _)| *index)
    }
}
