//! Which of the free sandboxes a job gets.
//!
//! A job never waits for a better sandbox. It prefers one that has already compiled its program, then one that already
//! has its test data if that data is large (see `locality`), and then the one with the most free slots.

use std::cmp::Reverse;
use std::rc::Rc;

use super::link::Link;
use super::{Caches, Capacity, DataSample, JobNumber};

/// Names of sandboxes, sorted. All jobs in the same languages share one list.
pub type Names<'a> = Rc<[&'a str]>;

/// Where a job's next step can run.
#[derive(Default)]
pub struct Placement<'a> {
    pub usable: Names<'a>,
    /// The sandboxes that have compiled its program.
    pub with_program: Vec<&'a str>,
    /// The sandbox that may have caused the failure that is being repeated.
    pub avoided: Option<&'a str>,
    /// `None` if its test data and outputs are small, or not known yet.
    pub data: Option<DataSample>,
}

/// The best comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Preference {
    HasProgram,
    Neutral,
    Avoided,
}

impl<'a> Placement<'a> {
    pub(super) fn allows(&self, sandbox: &str) -> bool {
        self.usable.binary_search(&sandbox).is_ok()
    }

    /// Whether the job may use this sandbox, and has no reason to avoid it.
    pub(super) fn accepts(&self, sandbox: &str) -> bool {
        self.avoided != Some(sandbox) && self.allows(sandbox)
    }

    fn preference(&self, sandbox: &str) -> Preference {
        if self.avoided == Some(sandbox) {
            Preference::Avoided
        } else if self.with_program.contains(&sandbox) {
            Preference::HasProgram
        } else {
            Preference::Neutral
        }
    }

    fn allows_as(&self, sandbox: &str, preference: Preference) -> bool {
        self.preference(sandbox) == preference && self.allows(sandbox)
    }

    /// A free sandbox with the best preference that the job can get. It seldom visits more than one.
    pub(super) fn any_of_the_best(&self, free: &Capacity<'a>) -> Option<(&'a str, Preference)> {
        let mut with_program = self.with_program.iter().copied().filter(|name| free.contains_key(name));
        let sandbox = with_program
            .find(|name| self.allows_as(name, Preference::HasProgram))
            // The last one, because sandboxes fill in the order of their names.
            .or_else(|| free.keys().copied().rfind(|name| self.allows_as(name, Preference::Neutral)))
            .or_else(|| self.avoided.filter(|name| free.contains_key(name) && self.allows(name)))?;
        Some((sandbox, self.preference(sandbox)))
    }

    /// The best free sandbox for which the link has room.
    pub(super) fn best(
        &self,
        number: JobNumber,
        free: &Capacity<'a>,
        link: &Link,
        caches: &dyn Caches,
    ) -> Option<&'a str> {
        let is_admitted = |name: &str| self.data.as_ref().is_none_or(|data| link.admits(number, data, name, caches));
        // While another sandbox is free, a repetition rather waits for the link than return to the suspected one.
        let may_return = self.any_of_the_best(free)?.1 == Preference::Avoided;
        let preferences = [Preference::HasProgram, Preference::Neutral].into_iter();
        preferences.chain(may_return.then_some(Preference::Avoided)).find_map(|preference| {
            let Some(data) = self.data.as_ref().filter(|data| data.is_large) else {
                return emptiest(free, |name| self.allows_as(name, preference) && is_admitted(name));
            };
            // A sandbox with little other test data is one that few other jobs need.
            let room = |name: &str, slots: usize| (Reverse(slots), caches.bytes(name));
            let candidates = free.iter().filter(|(name, _)| self.allows_as(name, preference));
            let complete = candidates.clone().filter(|(name, _)| data.is_in(name, caches) && is_admitted(name));
            let (best, _) = complete.min_by_key(|(name, slots)| room(name, **slots)).or_else(|| {
                candidates.filter(|(name, _)| is_admitted(name)).min_by_key(|(name, slots)| {
                    (data.gap(name, caches, link.is_arriving(data, name)), room(name, **slots))
                })
            })?;
            Some(*best)
        })
    }

    /// Whether both jobs need the same of the link, and can use the same sandboxes.
    pub(super) fn is_like(&self, other: &Placement<'a>) -> bool {
        self.data == other.data && self.avoided == other.avoided && Rc::ptr_eq(&self.usable, &other.usable)
    }
}

/// Of the candidates, the first with the most free slots.
fn emptiest<'a>(free: &Capacity<'a>, is_candidate: impl Fn(&str) -> bool) -> Option<&'a str> {
    let mut emptiest = None;
    let mut most_slots = 0;
    for (name, slots) in free {
        if *slots > most_slots && is_candidate(name) {
            emptiest = Some(*name);
            most_slots = *slots;
        }
    }
    emptiest
}
