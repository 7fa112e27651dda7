//! Which of the free sandboxes a job gets.

use std::rc::Rc;

use super::Capacity;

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

    /// Of the sandboxes with this preference, the first with the most free slots.
    pub(super) fn emptiest(&self, free: &Capacity<'a>, preference: Preference) -> Option<&'a str> {
        let mut emptiest = None;
        let mut most_slots = 0;
        for (name, slots) in free {
            if *slots > most_slots && self.allows_as(name, preference) {
                emptiest = Some(*name);
                most_slots = *slots;
            }
        }
        emptiest
    }
}
