//! The result of one program.

use std::path::PathBuf;

use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::scoring::Points;
use uuid::Uuid;

use crate::hand_ins::files::Program;

/// A program whose submission is judged, parked or cancelled.
#[derive(Default)]
pub struct Graded {
    pub program: Program,
    /// The other files of the hand-in that the program uses.
    pub used: Vec<PathBuf>,
    /// The submission.
    pub id: Uuid,
    /// `None` unless it is judged. It is a name, because a later release may store a verdict that this one lacks.
    pub verdict: Option<String>,
    pub score: Option<Points>,
    pub max_score: Option<Points>,
    pub is_excluded: bool,
    /// Whether an earlier run has made the submission.
    pub is_unchanged: bool,
}

impl Graded {
    pub fn has_verdict(&self, verdict: Verdict) -> bool {
        self.verdict.as_ref().is_some_and(|own| own.parse().ok() == Some(verdict))
    }
}
