//! The result of one program.

use std::path::PathBuf;

use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::scoring::Points;
use uuid::Uuid;

use crate::hand_ins::files::Program;

/// A program whose submission is judged, parked or cancelled.
#[derive(Clone, Default)]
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
    /// The submissions of the same program with another start or other files. None of them is better.
    pub other_tries: Vec<Uuid>,
    /// Sentences on what may have cost some of its points. Unlike a doubt, they withhold no grade.
    pub notes: Vec<String>,
}

impl Graded {
    pub fn has_points(&self) -> bool {
        self.score > Some(Points::default())
    }

    pub fn has_compiled(&self) -> bool {
        self.verdict.as_ref().is_some_and(|verdict| !verdict.starts_with("compile_"))
    }

    pub fn has_verdict(&self, verdict: Verdict) -> bool {
        self.verdict.as_ref().is_some_and(|own| own.parse().ok() == Some(verdict))
    }
}
