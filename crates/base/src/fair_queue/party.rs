//! The waiting requests of one party, by user, and the limits that refuse a flood early.
//!
//! A request that runs out of time while the queue is being served shows a flood. Its user may then queue only half as
//! many requests as that user had served during the wait. If the user had no turn at all, the number of new users is
//! limited in the same way. A limit ends when those whom it limits have nothing waiting. So a burst that can be served
//! in time is never refused.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::turns::{Backlog, Head, Turns};

/// The lowest limit on new users, so that a few with costly requests do not keep out the others.
pub(super) const NEW_USERS_MIN: usize = 16;

#[derive(Default)]
pub(super) struct Party {
    users: Turns<User>,
    pub(super) length: usize,
    /// Whether a limit was set since the party last had nothing waiting.
    pub(super) is_flooding: bool,
    /// The users that wait for their first turn.
    new_users: usize,
    new_users_max: Option<usize>,
    first_turns: usize,
}

#[derive(Default)]
struct User {
    /// The cost of each request by its number, so the oldest is first.
    costs: BTreeMap<u64, usize>,
    length_max: Option<usize>,
}

/// How much was served when a request was queued.
#[derive(Clone, Copy)]
pub(super) struct Served {
    turns_of_user: usize,
    first_turns: usize,
}

impl Backlog for User {
    fn head(&self) -> Option<Head> {
        self.costs.first_key_value().map(|(&number, &cost)| Head { number, cost })
    }
}

impl Backlog for Party {
    fn head(&self) -> Option<Head> {
        self.users.next()?.head()
    }
}

impl Party {
    /// `room` is the most requests of the party. A user with a name leaves half of it to the others.
    pub(super) fn has_room(&self, name: &str, room: usize) -> bool {
        let Some(user) = self.users.get(name) else {
            return self.length < room && self.new_users_max.is_none_or(|most| self.new_users < most);
        };
        let own = user.backlog.costs.len();
        let left_to_others = if name.is_empty() { 0 } else { own };
        self.length + left_to_others < room && user.backlog.length_max.is_none_or(|most| own < most)
    }

    pub(super) fn push(&mut self, name: &Arc<str>, number: u64, cost: usize) -> Served {
        self.length += 1;
        self.users.change(name, |user| {
            self.new_users += usize::from(user.backlog.costs.is_empty());
            user.backlog.costs.insert(number, cost);
            Served { turns_of_user: user.turns, first_turns: self.first_turns }
        })
    }

    /// Returns the number of the next request.
    pub(super) fn pop(&mut self) -> Option<u64> {
        let (number, is_first) = self.users.serve(|user| Some((user.backlog.costs.pop_first()?.0, user.turns == 1)))?;
        self.length -= 1;
        if is_first {
            self.first_turns += 1;
            self.new_user_leaves();
        }
        Some(number)
    }

    /// The user and the number of the first request in line that costs at most this.
    pub(super) fn first_up_to(&self, cost: usize) -> Option<(&Arc<str>, u64)> {
        self.users
            .in_order()
            .find_map(|(name, user)| Some((name, user.head().filter(|head| head.cost <= cost)?.number)))
    }

    /// Removes a request that waits.
    pub(super) fn remove(&mut self, name: &Arc<str>, number: u64) {
        self.length -= 1;
        let leaves_unserved = self.users.change(name, |user| {
            user.backlog.costs.remove(&number);
            user.turns == 0 && user.backlog.costs.is_empty()
        });
        if leaves_unserved {
            self.new_user_leaves();
        }
    }

    fn new_user_leaves(&mut self) {
        self.new_users -= 1;
        if self.new_users == 0 {
            self.new_users_max = None;
        }
    }

    /// A waiting request of this user has run out of time, although the queue is being served.
    pub(super) fn limit(&mut self, name: &Arc<str>, before: Served) {
        self.is_flooding = true;
        self.users.change(name, |user| {
            user.backlog.length_max = Some(((user.turns - before.turns_of_user) / 2).max(1));
            if user.turns == 0 {
                self.new_users_max = Some(((self.first_turns - before.first_turns) / 2).max(NEW_USERS_MIN));
            }
        });
    }

    /// Nothing is being served, so nothing is known about who sends too much.
    pub(super) fn lift_limits(&mut self, name: &Arc<str>) {
        self.users.change(name, |user| user.backlog.length_max = None);
        self.new_users_max = None;
    }
}
