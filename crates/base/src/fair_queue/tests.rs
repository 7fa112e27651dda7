//! The order and the limits of the queue.

use std::iter::from_fn;

use super::*;

type Queue = FairQueue<usize, ()>;

/// Pushes the numbers from 0 until one is refused, and at most `count`.
fn fill<'a, 'b>(queue: &'a Queue, demand: impl Into<Demand<'b>> + Copy, count: usize) -> Vec<Ticket<'a, usize, ()>> {
    (0..count).map_while(|number| queue.push(demand, number).ok()).collect()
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
    let tickets: Vec<_> = (0..17).map(|party| fill(&queue, party.to_string().as_str(), usize::MAX)).collect();
    assert_eq!([tickets[0].len(), tickets[1].len(), tickets[16].len()], [LENGTH_MAX / 2, LENGTH_MAX / 4, 0]);
    assert_eq!(queue.len(), LENGTH_MAX);
}

#[test]
fn a_flood_is_refused_early_until_it_ends() {
    let queue = Queue::default();
    let flood = fill(&queue, "a", 100);
    serve(&queue, 20);
    assert_eq!(flood[19].expire(), None);
    assert!(!queue.is_flooding("a"));
    assert_eq!(flood[20].expire(), Some(Refusal::Overloaded));
    assert!(queue.is_flooding("a"));
    assert!(queue.push("a", 0).is_err() && queue.push("b", 0).is_ok());
    serve(&queue, 75);
    let more = fill(&queue, "a", 100);
    assert_eq!(more.len(), 6, "four wait, and the share is half of twenty");
    serve(&queue, 10);
    assert!(!queue.is_flooding("a"));
    assert_eq!(fill(&queue, "a", 100).len(), 100);
}

fn of_user(user: &str) -> Demand<'_> {
    Demand { party: "a", user, cost: 1 }
}

/// One request of each of these users, until one is refused.
fn crowd(queue: &Queue, users: std::ops::Range<usize>) -> Vec<Ticket<'_, usize, ()>> {
    users.map_while(|user| queue.push(of_user(&user.to_string()), user).ok()).collect()
}

#[test]
fn turns_count_work() {
    for (party, user) in [("b", ""), ("a", "bob")] {
        let queue = Queue::default();
        let _batches = [30, 31].map(|number| queue.push(Demand { party, user, cost: 3 }, number));
        let _singles = fill(&queue, "a", 7);
        assert_eq!(serve(&queue, 9), [0, 1, 30, 2, 3, 4, 31, 5, 6]);
    }
}

#[test]
fn a_request_out_of_turn_leaves_the_order() {
    for party in ["a", "b"] {
        let queue = Queue::default();
        let _batch = queue.push(Demand { party, user: "bob", cost: 3 }, 30);
        let _singles = fill(&queue, "a", 4);
        assert_eq!(serve(&queue, 2), [0, 1]);
        assert_eq!(queue.pop_out_of_turn(2).map(|waiting| waiting.request), Some(2));
        assert_eq!(serve(&queue, 9), [30, 3]);
    }
}

#[test]
fn many_users_gain_nothing_against_a_party() {
    let queue = Queue::default();
    let _crowd = crowd(&queue, 10..20);
    let _other = fill(&queue, "b", 3);
    assert_eq!(serve(&queue, 6), [10, 0, 11, 1, 12, 2]);
}

#[test]
fn ever_new_users_starve_nobody_and_are_forgotten() {
    let queue = Queue::default();
    let _batch = queue.push(Demand { cost: 10, ..of_user("ann") }, 0);
    let batch_is_served = |user: &usize| {
        let _new = crowd(&queue, *user..user + 1);
        serve(&queue, 1) == [0]
    };
    assert_eq!((1..100).find(batch_is_served), Some(19));
    assert!(queue.state().parties.get("a").is_none());
}

#[test]
fn a_flood_limits_only_its_user() {
    let queue = Queue::default();
    let flood = fill(&queue, of_user("script"), usize::MAX);
    assert_eq!(flood.len(), LENGTH_MAX / 4);
    serve(&queue, 20);
    flood[20].expire();
    assert!(queue.push(of_user("script"), 0).is_err());
    assert_eq!(crowd(&queue, 0..LENGTH_MAX).len(), LENGTH_MAX / 4 + 21);
}

#[test]
fn a_flood_of_users_is_refused_early_until_it_ends() {
    for (served, limit) in [(60, 30), (2, party::NEW_USERS_MIN)] {
        let queue = Queue::default();
        let _stays = fill(&queue, of_user("ann"), 100);
        serve(&queue, 1);
        let mut flood = crowd(&queue, 0..100);
        serve(&queue, served);
        flood[99].expire();
        flood.truncate(served + 1);
        assert_eq!(crowd(&queue, 100..200).len(), limit - 1);
        drop(flood);
        assert_eq!(crowd(&queue, 100..200).len(), 100);
    }
}

#[test]
fn a_stall_is_no_overload() {
    let queue = Queue::default();
    let before = fill(&queue, "a", 4);
    serve(&queue, 2);
    let during = fill(&queue, "a", 2);
    assert_eq!(before[2].expire(), Some(Refusal::Overloaded));
    assert!(queue.push("a", 0).is_err());
    assert_eq!(during[0].expire(), Some(Refusal::Stalled));
    assert!(queue.push("a", 0).is_ok());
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
