//! Why a gradebook cannot be filled.

use std::path::PathBuf;

use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::quoted;

const MOODLE_ADVICE: &str = "use the file of \"Download grading worksheet\", with its columns in their order";
const SCALE_ADVICE: &str = "Grade the assignment in points, not on a scale";
const CANVAS_ADVICE: &str = "use the file of Export in Canvas's gradebook";

#[derive(Debug, thiserror::Error)]
pub enum GradebookError {
    #[error("{file} cannot be filled with grades: {error}")]
    Sheet { file: PathBuf, error: SheetError },
    #[error(
        "{group:?} is a group in {file}, and a group's hand-in has no participant number. Grade without the \
         gradebook, and enter the grades in Moodle. Do not upload the feedback files to Moodle 4.1.0 to 4.1.4, \
         4.2.0 or 4.2.1, which may give them to other students"
    )]
    Group { file: PathBuf, group: String },
    #[error(
        "no hand-in of {download} has its number in a row of {file}. Both must be from one assignment, without groups"
    )]
    OtherAssignment { file: PathBuf, download: PathBuf },
    #[error("{file} has no row for any student of this grading. Both must be from one assignment, without groups")]
    OtherGrading { file: PathBuf },
}

/// A fault of the file. `columns` is a list of quoted names.
#[derive(Debug, thiserror::Error)]
pub enum SheetError {
    #[error(transparent)]
    Unreadable(#[from] judge_relay_tabular::Error),
    #[error("gradebooks are not supported for {0}; grade without one")]
    Unsupported(&'static str),
    #[error("line {line} repeats the number of {student}; keep one row")]
    RepeatedNumber { line: u64, student: String },
    #[error("the assignment's maximum is 0; give the assignment points, and download this file again")]
    MaximumIsZero,
    #[error(
        "the problem has {points} points, but the assignment's maximum is {maximum}. Use --scale to convert the \
         grades, or change the maximum and download this file again"
    )]
    MaximumTooLow { points: Points, maximum: Points },

    #[error("it has no students; {MOODLE_ADVICE}")]
    NoStudents,
    #[error(
        "line {line} begins with {}, not with an identifier like \"Participant 51\"; {MOODLE_ADVICE}",
        quoted(.cell)
    )]
    NoIdentifier { line: u64, cell: String },
    #[error("{} is not followed by a column with the maximum grade. {SCALE_ADVICE}, and {MOODLE_ADVICE}", quoted(.0))]
    NoMaximum(String),
    #[error("--column {} must name one of its columns: {columns}", quoted(.name))]
    NoSuchColumn { name: String, columns: String },
    #[error("it has no column of grades before one with the maximum. {SCALE_ADVICE}, and {MOODLE_ADVICE}")]
    NoGradeColumn,
    #[error("the grades may be in {columns}; choose with --column")]
    UnclearColumn { columns: String },

    #[error("its header does not begin with Student and ID; {CANVAS_ADVICE}")]
    OtherHeader,
    #[error("line {line} has the ID {}, which is no whole number; {CANVAS_ADVICE}", quoted(.cell))]
    BadId { line: u64, cell: String },
    #[error("it has no row \"Points Possible\"; {CANVAS_ADVICE}")]
    NoRowOfMaxima,
    #[error("{} has no points possible; give the assignment points, and export again", quoted(.0))]
    NoPointsPossible(String),
    #[error("it has no assignment; publish yours, and {CANVAS_ADVICE}")]
    NoAssignment,
    #[error("{} does not name one assignment; use --column with one of {columns}", quoted(.name))]
    UnclearAssignment { name: String, columns: String },
}
