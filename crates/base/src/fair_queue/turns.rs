//! Decides whose request is next, so that all who wait get the same amount of work: weighted fair queueing.
//!
//! A virtual clock counts the work that each member has had. The next request is the one that would end first on that
//! clock. So a request of cost 500 lets about 500 requests of cost 1 pass for each other member. A member pays by
//! waiting, before its turn, so nothing has to be remembered once it has no request left. The price is that members
//! who leave and join again are charged only 1 for a turn: their cheaper requests can delay a costly one for longer.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The virtual time of a request of cost 1.
const UNIT: u64 = 1 << 16;

/// The request that a member would run in its next turn.
#[derive(Clone, Copy)]
pub(super) struct Head {
    /// Unique, and higher for a later request.
    pub(super) number: u64,
    pub(super) cost: usize,
}

/// The requests of one member.
pub(super) trait Backlog: Default {
    fn head(&self) -> Option<Head>;
}

/// The members that have a request waiting.
#[derive(Default)]
pub(super) struct Turns<B> {
    members: HashMap<Arc<str>, Member<B>>,
    order: BTreeMap<Place, Arc<str>>,
    clock: u64,
}

pub(super) struct Member<B> {
    pub(super) backlog: B,
    /// The turns that it has had since it last had nothing waiting.
    pub(super) turns: usize,
    /// The virtual time at which its head begins.
    begins: u64,
    place: Option<Place>,
}

/// The lowest is next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    ends: u64,
    turns: usize,
    number: u64,
}

impl<B: Backlog> Turns<B> {
    pub(super) fn get(&self, name: &str) -> Option<&Member<B>> {
        self.members.get(name)
    }

    /// The backlog of the member whose turn it is.
    pub(super) fn next(&self) -> Option<&B> {
        self.in_order().next().map(|(_, backlog)| backlog)
    }

    /// The members with their backlogs, in the order of their turns.
    pub(super) fn in_order(&self) -> impl Iterator<Item = (&Arc<str>, &B)> {
        self.order.values().filter_map(|name| Some((name, &self.get(name)?.backlog)))
    }

    /// Changes a member's backlog, and then its place. A member joins with its first request, and leaves with its last.
    pub(super) fn change<T>(&mut self, name: &Arc<str>, change: impl FnOnce(&mut Member<B>) -> T) -> T {
        let new = || Member { backlog: B::default(), turns: 0, begins: self.clock, place: None };
        let member = self.members.entry(Arc::clone(name)).or_insert_with(new);
        let result = change(member);
        if let Some(place) = member.place {
            self.order.remove(&place);
        }
        if let Some(Head { number, cost }) = member.backlog.head() {
            let place = Place { ends: member.begins + cost as u64 * UNIT, turns: member.turns, number };
            member.place = Some(place);
            self.order.insert(place, Arc::clone(name));
        } else {
            self.members.remove(name);
        }
        result
    }

    /// Gives the next member its turn, in which `take` must remove the head of its backlog.
    pub(super) fn serve<T>(&mut self, take: impl FnOnce(&mut Member<B>) -> Option<T>) -> Option<T> {
        let (place, name) = self.order.first_key_value().map(|(place, name)| (*place, Arc::clone(name)))?;
        // The clock also moves while only new members are served. Otherwise they would pass all others for ever.
        self.clock = (self.clock + UNIT / self.members.len() as u64).max(self.get(&name)?.begins);
        self.change(&name, |member| {
            member.begins = place.ends;
            member.turns += 1;
            take(member)
        })
    }
}
