//! Every promise in every state that a few faults can lead to.

use std::time::Instant;

use stateright::{Checker, HasDiscoveries, Model};

use super::protocol::Protocol;
use super::world::{Left, NOTHING};

/// The fault budgets. Each line is explored exhaustively, in seconds.
const SMALL: &[Left] = &[
    Left { deaths: 1, ..NOTHING },
    Left { stalls: 1, ..NOTHING },
    Left { losses: 1, ..NOTHING },
    Left { rejections: 1, buffered_finishes: 1, ..NOTHING },
    Left { rejudges: 1, ..NOTHING },
    Left { cancels: 1, ..NOTHING },
    Left { redrives: 1, ..NOTHING },
];

/// The same in minutes, with `JUDGE_RELAY_MODEL=large`.
const LARGE: &[Left] = &[
    Left { deaths: 2, ..NOTHING },
    Left { deaths: 1, stalls: 1, ..NOTHING },
    Left { deaths: 1, losses: 1, ..NOTHING },
    Left { stalls: 1, losses: 1, ..NOTHING },
    Left { deaths: 1, buffered_finishes: 1, losses: 1, ..NOTHING },
    Left { rejudges: 1, cancels: 1, ..NOTHING },
    Left { deaths: 1, rejudges: 1, ..NOTHING },
    Left { losses: 1, rejudges: 1, cancels: 1, ..NOTHING },
    Left { deaths: 1, rejections: 1, redrives: 1, ..NOTHING },
];

#[test]
fn whatever_happens_in_whatever_order_the_promises_are_kept() {
    let is_large = std::env::var("JUDGE_RELAY_MODEL").is_ok_and(|size| size == "large");
    for left in SMALL.iter().chain(LARGE.iter().filter(|_| is_large)) {
        explore(Protocol::new(*left));
    }
}

/// Asserts the promises in every state.
pub fn explore(protocol: Protocol) {
    let began = Instant::now();
    let left = protocol.left;
    let checker = protocol.checker().threads(2).finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    println!("{left:?}: {} states in {:.1} s", checker.unique_state_count(), began.elapsed().as_secs_f64());
    checker.assert_properties();
}
