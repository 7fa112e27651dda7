//! Asks the schedule what may run, and ends and starts steps accordingly: for all jobs by a plan, or for one without.

use std::collections::BTreeSet;
use std::rc::Rc;

use actix::{AsyncContext, Context};
use anyhow::anyhow;
use judge_relay_supervision::catch_item;
use tokio::time::Instant;

use super::able_sandboxes::AbleSandboxes;
use super::open_job::{Purpose, RunningStep};
use super::{EndedStep, JobScheduler};
use crate::actors::callback_sender::Callbacks;
use crate::judging::{Step, StepError};
use crate::scheduling::{Capacity, Continuation, Demands, JobNumber, Neighbours, Overload};

impl JobScheduler {
    /// Has the slots distributed anew: at once, or when the pause after the last plan ends. A drain has no
    /// pauses, because it ends as soon as no job holds a slot.
    pub(super) fn request_plan(&mut self, ctx: &mut Context<Self>) {
        if self.plan_timer.is_some() {
            return;
        }
        let wait = self.schedule.wait_for_plan(self.planned_at.elapsed());
        if wait.is_zero() || self.is_draining {
            return self.dispatch_all();
        }
        self.plan_timer = Some(ctx.run_later(wait, |scheduler, ctx| {
            scheduler.plan_timer = None;
            scheduler.request_plan(ctx);
        }));
    }

    pub(super) fn dispatch_all(&mut self) {
        self.plan();
        let mut starting = Vec::new();
        let mut kept_clear = BTreeSet::new();
        for (number, open) in &mut self.jobs {
            let grant = self.schedule.grant(*number);
            let steps = open.follow(grant);
            starting.extend(grant.map(|_| (*number, steps)));
            kept_clear.extend(open.sandbox.as_ref().filter(|_| open.judging.neighbours() != Neighbours::Any));
        }
        let now = Instant::now();
        for (name, state) in &mut self.sandboxes {
            if let Some(route) = &state.runner.route {
                route.busy_since.set(now);
            }
            state.runner.forbid_precompiling(kept_clear.contains(name));
            state.lending.forget_borrowers();
        }
        for (number, steps) in starting {
            self.start_steps(number, steps);
        }
        self.plan_timer = None;
        self.planned_at = Instant::now();
    }

    /// Continues a job one of whose steps has ended.
    pub(super) fn dispatch_one(&mut self, number: JobNumber, ctx: &mut Context<Self>) {
        if self.jobs.get(&number).is_some_and(|open| self.awaits_transfer(open)) {
            return self.request_plan(ctx);
        }
        let Some(open) = self.jobs.get_mut(&number) else { return };
        let may_borrow = self.settings.options.parallel_cases;
        let demand = open.demand(&mut AbleSandboxes::among(&self.sandboxes), Purpose::Continuation, may_borrow);
        let continuation = self.schedule.continue_job(self.created.elapsed(), number, &demand);
        // Even a job that must wait ends its void cases now, so that their results cannot arrive before the plan.
        let mut steps = open.follow(self.schedule.grant(number));
        if continuation == Continuation::AwaitsPlan {
            steps.clear();
        }
        self.start_steps(number, steps);
        if continuation != Continuation::Runs {
            self.request_plan(ctx);
        }
    }

    fn plan(&mut self) {
        let working = self.sandboxes.values().filter(|state| !state.has_fault());
        let capacity: Capacity<'_> = working.map(|state| (&*state.name, state.slots)).collect();
        let may_borrow = self.settings.options.parallel_cases;
        let mut able = AbleSandboxes::among(&self.sandboxes);
        let admitted = self.jobs.iter().filter(|(_, open)| !self.is_draining || open.updates.has_started());
        let admitted = admitted.filter(|(_, open)| self.transfers.is_empty() || self.can_use_slot(open));
        let demands: Demands<'_> =
            admitted.map(|(number, open)| (*number, open.demand(&mut able, Purpose::Plan, may_borrow))).collect();
        let is_lagging = self.lag.is_lagging();
        self.schedule.note_overload(Overload { link: self.network.full_directions(), is_lagging });
        self.schedule.plan(self.created.elapsed(), &capacity, &demands, &self.sandboxes);
    }

    /// Also notes whether the job is a borrower now, and since when it keeps its sandbox busy.
    fn start_steps(&mut self, number: JobNumber, steps: Vec<Step>) {
        let Some(open) = self.jobs.get_mut(&number) else { return };
        let Some(state) = open.sandbox.as_ref().and_then(|name| self.sandboxes.get_mut(name)) else { return };
        if let Some(route) = &state.runner.route {
            route.busy_since.update(|since| since.min(open.moved_at));
        }
        for step in steps {
            let update = open.updates.before(step).map(|update| self.sender.send(Callbacks(vec![update])));
            let task = open.judging.task(step, &state.runner);
            let data = Rc::clone(&self.data);
            let future = self.steps.spawn(async move {
                if let Some(update) = update {
                    update.await.unwrap_or(());
                }
                let caught = catch_item(Box::pin(task.run(&data))).await;
                let result = caught.unwrap_or_else(|panic| Err(StepError::Job(anyhow!("the judger {panic}"))));
                EndedStep { number, step, result }
            });
            open.running.insert(step, RunningStep { future, start: state.lending.mark(), began_at: Instant::now() });
        }
        state.lending.note(number, open.running.len(), state.runner.is_precompiling());
    }
}
