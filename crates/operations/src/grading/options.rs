//! What a front end tells a grading, and what it hears while the grading runs.

use std::path::PathBuf;

use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::hand_ins::pattern::Pattern;
use judge_relay_grading::projects::graded::Graded;
use uuid::Uuid;

use super::limits::Limits;
use crate::delivery::submissions::from_file::Template;

pub struct Options {
    pub template: Template,
    pub origin: Origin,
    /// It replaces the platform's pattern.
    pub pattern: Option<Pattern>,
    pub gradebook: Option<GradebookFile>,
    /// The gradebook's column for the grades.
    pub column: Option<String>,
    pub policy: Policy,
    /// Whether zeros count although the problem may be at fault.
    pub writes_zeros: bool,
    /// Whether the problem's outdated submissions in the contest or course are rejudged first.
    pub rejudges: bool,
    pub with_feedback: bool,
    pub limits: Limits,
}

impl Options {
    /// Whether the teacher's pattern or a platform's finds the users.
    pub(super) fn has_pattern(&self) -> bool {
        self.pattern.is_some() || self.origin != Origin::Teacher
    }
}

/// Who has named the files of the hand-ins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    Teacher,
    Platform(Platform),
    /// The paths must tell which.
    AnyPlatform,
}

pub struct GradebookFile {
    /// Only for messages.
    pub name: PathBuf,
    pub content: Vec<u8>,
}

pub enum Progress<'a> {
    /// The hand-in with this number, from 1, is planned and submitted.
    Submitting { number: usize, total: usize },
    /// This submission has had no verdict for a long time.
    Waiting(Uuid),
    /// A hand-in has its result.
    Judged { done: usize, total: usize, result: &'a Graded },
    /// The class has been judged, but the problem's solutions haven't.
    Verifying,
    /// Advice on the options. It may have several lines.
    Hint(String),
    /// A line about skipped files, or about a doubt. The remarks of the hand-ins sum these up.
    Note(String),
    /// A line about a hand-in that the teacher should check, although its remark does not say so.
    Warning(String),
}

pub type Observer<'a> = &'a dyn Fn(Progress<'_>);
