//! A bounded queue of requests in which parties, such as tenants, take turns.
//!
//! A request waits for a limited time. If it runs out of time although the queue is being served, its party sends more
//! than can be served. The party's share of the queue then shrinks to what is served in half of that time, and its
//! further requests are refused at once. The share is restored when the party has nothing waiting. So a burst that can
//! be served in time is never refused, and a lasting flood is refused early.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;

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

/// A request, with the channel on which its caller waits.
pub struct Waiting<Request, Answer> {
    pub request: Request,
    pub reply: oneshot::Sender<Answer>,
}

/// The queue. Callers [`push`](FairQueue::push); whoever serves it pops, and reports completed work.
pub struct FairQueue<Request, Answer>(Mutex<State<Waiting<Request, Answer>>>);

struct State<T> {
    /// The parties that have a request waiting.
    parties: HashMap<Arc<str>, Party<T>>,
    /// The same parties, in the order of their turns.
    turns: VecDeque<Arc<str>>,
    /// Whether the last party in `turns` was the last to be served.
    is_last_just_served: bool,
    length: usize,
    pushed: u64,
    completed: u64,
}

struct Party<T> {
    /// By their numbers, so the oldest is first.
    waiting: BTreeMap<u64, T>,
    popped: usize,
    /// Set while the party sends more than can be served.
    share: Option<usize>,
}

impl<T> State<T> {
    fn has_room(&self, party: &str) -> bool {
        let Some(party) = self.parties.get(party) else { return self.length < LENGTH_MAX };
        let own = party.waiting.len();
        let half_of_room = (LENGTH_MAX - (self.length - own)) / 2;
        own < party.share.map_or(half_of_room, |share| share.min(half_of_room))
    }

    fn remove(&mut self, name: &str, number: u64) -> Option<T> {
        let party = self.parties.get_mut(name)?;
        let removed = party.waiting.remove(&number)?;
        self.length -= 1;
        if party.waiting.is_empty() {
            self.parties.remove(name);
            self.is_last_just_served &= self.turns.back().is_some_and(|last| **last != *name);
            self.turns.retain(|other| **other != *name);
        }
        Some(removed)
    }

    fn next(&self) -> Option<(&Arc<str>, u64, &T)> {
        let name = self.turns.front()?;
        let (number, waiting) = self.parties.get(name)?.waiting.first_key_value()?;
        Some((name, *number, waiting))
    }
}

impl<Request, Answer> Default for FairQueue<Request, Answer> {
    fn default() -> Self {
        let state = State {
            parties: HashMap::new(),
            turns: VecDeque::new(),
            is_last_just_served: false,
            length: 0,
            pushed: 0,
            completed: 0,
        };
        FairQueue(Mutex::new(state))
    }
}

impl<Request, Answer> FairQueue<Request, Answer> {
    fn state(&self) -> MutexGuard<'_, State<Waiting<Request, Answer>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a request of this party would be queued now.
    pub fn has_room(&self, party: &str) -> bool {
        self.state().has_room(party)
    }

    /// The requests of all parties.
    pub fn len(&self) -> usize {
        self.state().length
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Queues a request until it is popped or its ticket is dropped.
    pub fn push(&self, party: &str, request: Request) -> Result<Ticket<'_, Request, Answer>, Refusal> {
        let state = &mut *self.state();
        if !state.has_room(party) {
            return Err(Refusal::Overloaded);
        }
        let name: Arc<str> = party.into();
        let party = state.parties.entry(Arc::clone(&name)).or_insert_with(|| {
            // A new party does not wait for a second turn of the one that is being served.
            state.turns.insert(state.turns.len() - usize::from(state.is_last_just_served), Arc::clone(&name));
            Party { waiting: BTreeMap::new(), popped: 0, share: None }
        });
        let (reply, answer) = oneshot::channel();
        state.pushed += 1;
        state.length += 1;
        party.waiting.insert(state.pushed, Waiting { request, reply });
        Ok(Ticket {
            queue: self,
            party: name,
            number: state.pushed,
            popped_before: party.popped,
            completed_before: state.completed,
            queue_length: state.length,
            answer,
        })
    }

    /// Looks at the request that is next.
    pub fn peek<T>(&self, look: impl FnOnce(&Request) -> T) -> Option<T> {
        self.state().next().map(|(_, _, waiting)| look(&waiting.request))
    }

    /// Takes the oldest request of the party whose turn it is.
    pub fn pop(&self) -> Option<Waiting<Request, Answer>> {
        self.pop_if(|_| true)
    }

    /// Like [`pop`](FairQueue::pop). A request that does not fit stays the next one.
    pub fn pop_if(&self, fits: impl FnOnce(&Request) -> bool) -> Option<Waiting<Request, Answer>> {
        let mut state = self.state();
        let (name, number, _) = state.next().filter(|(_, _, waiting)| fits(&waiting.request))?;
        let name = Arc::clone(name);
        state.turns.rotate_left(1);
        state.is_last_just_served = true;
        state.parties.get_mut(&name)?.popped += 1;
        state.remove(&name, number)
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
    number: u64,
    popped_before: usize,
    completed_before: u64,
    /// The length of the queue with this request.
    pub queue_length: usize,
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

    /// Withdraws a request that has run out of time, and sets its party's share. `None`: it was popped.
    fn expire(&self) -> Option<Refusal> {
        let mut state = self.queue.state();
        state.remove(&self.party, self.number)?;
        let is_served = state.completed > self.completed_before;
        if let Some(party) = state.parties.get_mut(&self.party) {
            let popped_meanwhile = party.popped - self.popped_before;
            party.share = is_served.then(|| (popped_meanwhile / 2).max(1));
        }
        Some(if is_served { Refusal::Overloaded } else { Refusal::Stalled })
    }
}

impl<Request, Answer> Drop for Ticket<'_, Request, Answer> {
    fn drop(&mut self) {
        self.queue.state().remove(&self.party, self.number);
    }
}

#[cfg(test)]
mod tests {
    use std::iter::from_fn;

    use super::*;

    type Queue = FairQueue<usize, ()>;

    /// Pushes the numbers from 0 until one is refused, and at most `count`.
    fn fill<'a>(queue: &'a Queue, party: &str, count: usize) -> Vec<Ticket<'a, usize, ()>> {
        (0..count).map_while(|number| queue.push(party, number).ok()).collect()
    }

    fn serve(queue: &Queue, count: usize) -> Vec<usize> {
        queue.note_completed();
        from_fn(|| queue.pop()).take(count).map(|waiting| waiting.request).collect()
    }

    #[test]
    fn parties_take_turns() {
        let queue = Queue::default();
        let _flood = fill(&queue, "a", 4);
        let _other = [queue.push("b", 10), queue.push("b", 11)];
        assert!(queue.pop_if(|number| *number > 0).is_none());
        assert_eq!(serve(&queue, 9), [0, 10, 1, 11, 2, 3]);
    }

    #[test]
    fn a_new_party_waits_for_one_turn() {
        let queue = Queue::default();
        let _flood = fill(&queue, "a", 3);
        assert_eq!(serve(&queue, 1), [0]);
        let _first = queue.push("b", 10);
        assert_eq!(serve(&queue, 1), [10]);
        let _again = queue.push("b", 11);
        assert_eq!(serve(&queue, 9), [1, 11, 2]);
    }

    #[test]
    fn a_dropped_ticket_leaves_the_queue() {
        let queue = Queue::default();
        let mut tickets = fill(&queue, "a", 3);
        drop(queue.push("b", 10));
        tickets.remove(1);
        assert_eq!(queue.len(), 2);
        assert_eq!(serve(&queue, 9), [0, 2]);
    }

    #[test]
    fn a_party_gets_half_of_the_room() {
        let queue = Queue::default();
        let tickets: Vec<_> = (0..17).map(|party| fill(&queue, &party.to_string(), usize::MAX)).collect();
        assert_eq!([tickets[0].len(), tickets[1].len(), tickets[16].len()], [LENGTH_MAX / 2, LENGTH_MAX / 4, 0]);
        assert_eq!(queue.len(), LENGTH_MAX);
    }

    #[test]
    fn a_flood_is_refused_early_until_it_ends() {
        let queue = Queue::default();
        let flood = fill(&queue, "a", 100);
        serve(&queue, 20);
        assert_eq!(flood[19].expire(), None);
        assert_eq!(flood[20].expire(), Some(Refusal::Overloaded));
        assert!(!queue.has_room("a") && queue.has_room("b"));
        serve(&queue, 75);
        let more = fill(&queue, "a", 100);
        assert_eq!(more.len(), 6, "four wait, and the share is half of twenty");
        serve(&queue, 10);
        assert_eq!(fill(&queue, "a", 100).len(), 100);
    }

    #[test]
    fn a_stall_is_no_overload() {
        let queue = Queue::default();
        let before = fill(&queue, "a", 4);
        serve(&queue, 2);
        let during = fill(&queue, "a", 2);
        assert_eq!(before[2].expire(), Some(Refusal::Overloaded));
        assert!(!queue.has_room("a"));
        assert_eq!(during[0].expire(), Some(Refusal::Stalled));
        assert!(queue.has_room("a"));
    }

    #[tokio::test]
    async fn a_popped_request_outlasts_its_limit() {
        let queue = Queue::default();
        let ticket = queue.push("a", 0).unwrap();
        let popped = queue.pop().unwrap();
        let late = queue.push("a", 1).unwrap();
        let answer_late = async {
            assert_eq!(late.answer(Duration::from_millis(5)).await, Err(Refusal::Stalled));
            popped.reply.send(()).unwrap();
        };
        assert_eq!(tokio::join!(ticket.answer(Duration::ZERO), answer_late).0, Ok(()));
    }
}
