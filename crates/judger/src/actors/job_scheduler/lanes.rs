//! The lanes that jobs have named, and whose turn it is.

use judge_relay_protocol::job::Origin;
use judge_relay_protocol::shares::Turns;

/// A lane is known by its index here. Jobs that name no lane share one.
#[derive(Default)]
pub struct Lanes {
    names: Vec<String>,
    weights: Vec<u32>,
    turns: Turns,
}

impl Lanes {
    /// Takes over the weight that a new job gives to its lane, and returns that lane.
    pub fn note(&mut self, origin: &Origin) -> usize {
        let lane = self.names.iter().position(|name| *name == origin.lane).unwrap_or(self.names.len());
        if lane == self.names.len() {
            self.names.push(origin.lane.clone());
            self.weights.push(0);
        }
        self.weights[lane] = origin.weight;
        lane
    }

    /// Gives a slot to one of the waiting lanes, by the same rule as the service.
    pub fn take_turn(&mut self, is_waiting: impl Fn(usize) -> bool) -> Option<usize> {
        self.turns.give(&self.weights, is_waiting)
    }

    /// Whether a long job of the first lane gives its slot to a job of the second.
    pub fn yields_to(&self, running: usize, waiting: usize) -> bool {
        running != waiting && self.weights[waiting] >= self.weights[running]
    }
}
