//! Decides the outcome of each hand-in once. The table, the gradebook and the feedback only show it.

pub mod assignment;
pub mod class;
pub mod evidence;
pub mod hand_in;
pub mod outcome;
pub mod remark;
pub mod statistics;
pub mod table;
pub mod warning;

use judge_relay_judging::problem::scoring::Points;

/// With the two decimal places that the platforms show.
pub fn rounded(points: Points) -> Points {
    const HUNDREDTH: u64 = 10_000;
    Points { millionths: (points.millionths + HUNDREDTH / 2) / HUNDREDTH * HUNDREDTH }
}
