//! Gives out the free slots of one plan. `order` says which jobs win them, and `placement` where a job would best run.

use std::collections::BTreeMap;

use super::order::{Contest, occupy};
use super::{Caches, Capacity, Demands, JobNumber, Neighbours, Schedule};

/// For the jobs that have just released a slot: the sandbox in which they go on if they win one again.
pub(super) type Homes = BTreeMap<JobNumber, String>;

struct Assignment<'a> {
    contest: Contest<'a>,
    demands: &'a Demands<'a>,
    caches: &'a dyn Caches,
    /// By sandbox: the jobs that this plan has brought there. They have started nothing, so they can still move.
    newcomers: BTreeMap<&'a str, Vec<JobNumber>>,
}

impl Schedule {
    /// A borrowed slot counts as free.
    fn free_slots<'a>(&self, capacity: &Capacity<'a>) -> Capacity<'a> {
        let mut free = capacity.clone();
        for slot in self.slots() {
            occupy(&mut free, &slot.sandbox, slot.neighbours);
        }
        free
    }

    /// Moves starved jobs to free sandboxes that have their test data. Once all slots are taken, the next job has no
    /// choice of sandbox. Without these moves, nearly every job would then need a copy, and the link would stay full.
    pub(super) fn move_starved_jobs(&mut self, capacity: &Capacity<'_>, demands: &Demands<'_>, caches: &dyn Caches) {
        let mut free = None;
        let mut holders = BTreeMap::new();
        for (number, demand) in demands.iter().filter(|(_, demand)| demand.is_starved) {
            let (Some(data), Some(slot)) = (&demand.placement.data, &self.jobs[number].slot) else { continue };
            let free = free.get_or_insert_with(|| self.free_slots(capacity));
            let holders: &Vec<&str> = holders
                .entry(data)
                .or_insert_with(|| free.keys().copied().filter(|name| data.is_in(name, caches)).collect());
            let better = holders.iter().find(|name| free.contains_key(*name) && demand.placement.accepts(name));
            let Some(better) = better else { continue };
            if slot.neighbours == Neighbours::None || data.is_in(&slot.sandbox, caches) {
                continue;
            }
            // The slot that the job leaves must serve whoever is next.
            if self.waiting(demands).any(|(_, _, next)| next.allows(better) && !next.allows(&slot.sandbox)) {
                continue;
            }
            if !self.link.admits(*number, data, better, caches) {
                continue;
            }
            occupy(free, better, slot.neighbours);
            self.move_slot(*number, better, caches);
        }
    }

    fn move_slot(&mut self, number: JobNumber, sandbox: &str, caches: &dyn Caches) {
        if let Some(slot) = self.jobs.get_mut(&number).and_then(|job| job.slot.as_mut()) {
            slot.sandbox = sandbox.to_owned();
            slot.borrowed = 0;
            slot.lacks_data = true;
            slot.use_link(number, &mut self.link, caches);
        }
    }

    pub(super) fn give_free_slots(
        &mut self,
        capacity: &Capacity<'_>,
        demands: &Demands<'_>,
        homes: &Homes,
        caches: &dyn Caches,
    ) {
        let contest = self.contest(self.free_slots(capacity), demands);
        let mut assignment = Assignment { contest, demands, caches, newcomers: BTreeMap::new() };
        while self.job_window.has_room(self.order.held_slots())
            && let Some(number) = self.order.next(&mut assignment.contest)
        {
            let demand = &demands[&number];
            if let Some(home) = homes.get(&number)
                && demand.placement.data.as_ref().is_none_or(|data| self.link.admits(number, data, home, caches))
                && self.reclaim(home, demand.neighbours, &mut assignment)
            {
                self.give_slot(number, home, demands, caches);
            } else if let Some(sandbox) = demand.placement.best(number, &assignment.contest.free, &self.link, caches) {
                self.give_slot(number, sandbox, demands, caches);
                assignment.add_newcomer(number, sandbox);
            } else {
                // The link has no room for it. Thousands of jobs may be like it, and need not be ranked one by one.
                let is_alike =
                    |other, placement: &_| demand.placement.is_like(placement) && !homes.contains_key(&other);
                self.awaiting_link.insert(number);
                self.awaiting_link.extend(assignment.contest.withdraw(is_alike));
            }
        }
    }

    /// Takes a slot in `home`: a free one, or that of a newcomer which can run elsewhere. Returns whether there was one.
    fn reclaim(&mut self, home: &str, neighbours: Neighbours, assignment: &mut Assignment<'_>) -> bool {
        let Assignment { contest, demands, caches, newcomers } = assignment;
        if contest.free.contains_key(home) {
            contest.occupy(home, neighbours);
            return true;
        }
        // A sandbox that is being cleared for one job takes no other.
        if self.has_lone_job(home) {
            return false;
        }
        let Some(newcomers) = newcomers.get_mut(home) else { return false };
        let movable = newcomers.iter().enumerate().rev().find_map(|(index, number)| {
            let placement = &demands[number].placement;
            let other = placement.best(*number, &contest.free, &self.link, *caches)?;
            placement.accepts(other).then_some((index, other))
        });
        let Some((index, other)) = movable else { return false };
        let moved = newcomers.remove(index);
        self.move_slot(moved, other, *caches);
        assignment.add_newcomer(moved, other);
        true
    }
}

impl<'a> Assignment<'a> {
    fn add_newcomer(&mut self, number: JobNumber, sandbox: &'a str) {
        self.contest.occupy(sandbox, self.demands[&number].neighbours);
        self.newcomers.entry(sandbox).or_default().push(number);
    }
}
