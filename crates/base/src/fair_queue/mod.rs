//! A bounded queue that shares work equally between parties, such as tenants, and then between each party's users.
//!
//! A request waits for a limited time. `turns` has the order, and `party` refuses a lasting flood early. The queue keeps
//! nothing of a party or user that has no request waiting.

mod party;
mod turns;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;

use self::party::{Party, Served};
use self::turns::{Backlog, Turns};

/// The most requests in a queue. A party gets half of the room that the others leave.
const LENGTH_MAX: usize = 16_384;

/// Why a request has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// More requests arrive than can be served. This one was not begun.
    Overloaded,
    /// No work was completed while this request waited. It was not begun.
    Stalled,
    /// The request was taken, and then dropped without an answer.
    Abandoned,
}

/// Whose share a request uses, and how much of it.
#[derive(Clone, Copy)]
pub struct Demand<'a> {
    pub party: &'a str,
    /// Requests that belong to no single user share the empty name.
    pub user: &'a str,
    /// Its work, such as the rows that it writes.
    pub cost: usize,
}

impl<'a> From<&'a str> for Demand<'a> {
    fn from(party: &'a str) -> Self {
        Demand { party, user: "", cost: 1 }
    }
}

/// A request, with the channel on which its caller waits.
pub struct Waiting<Request, Answer> {
    pub request: Request,
    pub reply: oneshot::Sender<Answer>,
}

/// The queue. Callers [`push`](FairQueue::push); whoever serves it pops, and reports completed work.
pub struct FairQueue<Request, Answer>(Mutex<State<Waiting<Request, Answer>>>);

struct State<T> {
    /// By their numbers.
    requests: BTreeMap<u64, T>,
    parties: Turns<Party>,
    pushed: u64,
    completed: u64,
}

impl<T> State<T> {
    fn has_room(&self, demand: Demand<'_>) -> bool {
        let free = LENGTH_MAX - self.requests.len();
        let Some(party) = self.parties.get(demand.party) else { return free > 0 };
        party.backlog.has_room(demand.user, (free + party.backlog.length) / 2)
    }

    fn next_number(&self) -> Option<u64> {
        Some(self.parties.next()?.head()?.number)
    }

    fn next(&self) -> Option<&T> {
        self.requests.get(&self.next_number()?)
    }
}

impl<Request, Answer> Default for FairQueue<Request, Answer> {
    fn default() -> Self {
        FairQueue(Mutex::new(State { requests: BTreeMap::new(), parties: Turns::default(), pushed: 0, completed: 0 }))
    }
}

impl<Request, Answer> FairQueue<Request, Answer> {
    fn state(&self) -> MutexGuard<'_, State<Waiting<Request, Answer>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The requests of all parties.
    pub fn len(&self) -> usize {
        self.state().requests.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Whether a request of this party has timed out in an overload since the party last had nothing waiting.
    pub fn is_flooding(&self, party: &str) -> bool {
        self.state().parties.get(party).is_some_and(|party| party.backlog.is_flooding)
    }

    /// Whether [`push`](FairQueue::push) would take such a request now.
    pub fn has_room(&self, demand: Demand<'_>) -> bool {
        self.state().has_room(demand)
    }

    /// Queues a request until it is popped or its ticket is dropped.
    pub fn push<'a>(
        &self,
        demand: impl Into<Demand<'a>>,
        request: Request,
    ) -> Result<Ticket<'_, Request, Answer>, Refusal> {
        let demand = demand.into();
        let party: Arc<str> = demand.party.into();
        let user: Arc<str> = demand.user.into();
        let (reply, answer) = oneshot::channel();
        let mut state = self.state();
        if !state.has_room(demand) {
            return Err(Refusal::Overloaded);
        }
        state.pushed += 1;
        let number = state.pushed;
        state.requests.insert(number, Waiting { request, reply });
        let served_before = state.parties.change(&party, |party| party.backlog.push(&user, number, demand.cost));
        Ok(Ticket {
            queue: self,
            party,
            user,
            number,
            served_before,
            completed_before: state.completed,
            queue_length: state.requests.len(),
            is_next: state.next_number() == Some(number),
            answer,
        })
    }

    /// Looks at the request that is next.
    pub fn peek<T>(&self, look: impl FnOnce(&Request) -> T) -> Option<T> {
        self.state().next().map(|waiting| look(&waiting.request))
    }

    /// Takes the oldest request of the user whose turn it is.
    pub fn pop(&self) -> Option<Waiting<Request, Answer>> {
        self.pop_if(|_| true)
    }

    /// Like [`pop`](FairQueue::pop). A request that does not fit stays the next one.
    pub fn pop_if(&self, fits: impl FnOnce(&Request) -> bool) -> Option<Waiting<Request, Answer>> {
        let mut state = self.state();
        state.next().filter(|waiting| fits(&waiting.request))?;
        let number = state.parties.serve(|party| party.backlog.pop())?;
        state.requests.remove(&number)
    }

    /// Takes a request that costs at most this, past costlier ones that cannot begin yet. It uses up nobody's turn.
    pub fn pop_out_of_turn(&self, cost: usize) -> Option<Waiting<Request, Answer>> {
        let mut state = self.state();
        let (party, user, number) = state.parties.in_order().find_map(|(name, party)| {
            party.first_up_to(cost).map(|(user, number)| (Arc::clone(name), Arc::clone(user), number))
        })?;
        state.parties.change(&party, |party| party.backlog.remove(&user, number));
        state.requests.remove(&number)
    }

    /// Reports that some work was completed. This tells an overload from a stall.
    pub fn note_completed(&self) {
        self.state().completed += 1;
    }
}

/// The caller's side of a queued request. Dropping it withdraws a request that was not popped.
pub struct Ticket<'a, Request, Answer> {
    queue: &'a FairQueue<Request, Answer>,
    party: Arc<str>,
    user: Arc<str>,
    number: u64,
    served_before: Served,
    completed_before: u64,
    /// The length of the queue with this request.
    pub queue_length: usize,
    /// Whether it was put at the front of the queue.
    pub is_next: bool,
    answer: oneshot::Receiver<Answer>,
}

impl<Request, Answer> Ticket<'_, Request, Answer> {
    /// Waits up to `limit` for the request to be popped, and then for its answer without a limit.
    pub async fn answer(mut self, limit: Duration) -> Result<Answer, Refusal> {
        if let Ok(answer) = tokio::time::timeout(limit, &mut self.answer).await {
            return answer.map_err(|_| Refusal::Abandoned);
        }
        match self.expire() {
            Some(refusal) => Err(refusal),
            None => (&mut self.answer).await.map_err(|_| Refusal::Abandoned),
        }
    }

    /// Withdraws a request that has run out of time, and sets its sender's limits. `None`: it was popped.
    fn expire(&self) -> Option<Refusal> {
        let mut state = self.queue.state();
        state.requests.remove(&self.number)?;
        let is_served = state.completed > self.completed_before;
        state.parties.change(&self.party, |party| {
            if is_served {
                party.backlog.limit(&self.user, self.served_before);
            } else {
                party.backlog.lift_limits(&self.user);
            }
            party.backlog.remove(&self.user, self.number);
        });
        Some(if is_served { Refusal::Overloaded } else { Refusal::Stalled })
    }
}

impl<Request, Answer> Drop for Ticket<'_, Request, Answer> {
    fn drop(&mut self) {
        let mut state = self.queue.state();
        if state.requests.remove(&self.number).is_some() {
            state.parties.change(&self.party, |party| party.backlog.remove(&self.user, self.number));
        }
    }
}

#[cfg(test)]
mod tests;
