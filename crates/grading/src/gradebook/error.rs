//! Why a gradebook cannot be filled.

use std::path::PathBuf;

use judge_relay_tabular::quoted;

use crate::grades::scaling::MaximumsDiffer;

const MOODLE_ADVICE: &str = "use the file of \"Download grading worksheet\", with its columns in their order";
const SCALE_ADVICE: &str = "Grade the assignment in points, not on a scale";
const CANVAS_ADVICE: &str = "use the file of Export in Canvas's gradebook";

#[derive(Debug, thiserror::Error)]
pub enum GradebookError {
    #[error("{file} cannot be filled with grades: {error}")]
    Sheet { file: PathBuf, error: SheetError },
    #[error("no hand-in of {download} has a row in {file}. Both must be from the same assignment")]
    OtherAssignment { file: PathBuf, download: PathBuf },
    #[error("{file} has no row for any student of this grading. Both must be from the same assignment")]
    OtherGrading { file: PathBuf },
}

/// A fault of the file. `columns` is a list of quoted names.
#[derive(Debug, thiserror::Error)]
pub enum SheetError {
    #[error(transparent)]
    Unreadable(#[from] judge_relay_tabular::Error),
    #[error(transparent)]
    MaximumsDiffer(#[from] MaximumsDiffer),
    #[error("gradebooks are not supported for {0}; grade without one")]
    Unsupported(&'static str),
    #[error("line {line} repeats the number of {student}; keep one row")]
    RepeatedNumber { line: u64, student: String },
    #[error("the assignment's maximum is 0; give the assignment points, and download this file again")]
    MaximumIsZero,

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
