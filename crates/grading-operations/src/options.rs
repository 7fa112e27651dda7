//! What a front end tells a grading, and what it hears while the grading runs.

use std::path::PathBuf;

use judge_relay_grading::download::outer_folders::OuterFolder;
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::hand_ins::pattern::Pattern;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::delivery::submissions::from_file::Template;
use uuid::Uuid;

use super::limits::Limits;

pub struct Options {
    pub template: Template,
    pub origin: Origin,
    /// It replaces the platform's pattern.
    pub pattern: Option<Pattern>,
    /// The encoding of the files and the names in zips that aren't UTF-8.
    pub encoding: Option<Encoding>,
    pub gradebook: Option<GradebookFile>,
    /// The gradebook's column for the grades.
    pub column: Option<String>,
    pub policy: Policy,
    pub answers: Answers,
    /// Whether the teacher confirms that the problem is right, although it isn't proven.
    pub confirms: bool,
    /// Whether the problem's outdated submissions in the contest or course are rejudged first.
    pub rejudges: bool,
    pub with_feedback: bool,
    pub limits: Limits,
}

/// What the teacher says about a download that can be understood in two ways.
#[derive(Clone, Copy, Default)]
pub struct Answers {
    pub outer_folder: Option<OuterFolder>,
    /// Whether a name that's stored with another participant number belongs to the same student.
    pub same_students: Option<bool>,
    /// Whether a hand-in that a later one has replaced takes its place again.
    pub replaces_hand_ins: Option<bool>,
    pub ignores_unread_files: bool,
}

/// Who has named the files of the hand-ins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    Teacher,
    Platform(Platform),
    /// The paths tell which. If they fit none, the teacher has named them.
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
