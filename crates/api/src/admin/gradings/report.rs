//! The JSON with which a grading ends.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use judge_relay_grading::feedback::{self, FeedbackFile};
use judge_relay_grading::grades::evidence::Unchecked;
use judge_relay_grading::grades::question::GradingQuestion;
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::{Need, Row};
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading_operations::{CountedSubmission, DoubtedCase, GradedProblem, Report, table_as_csv};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::ApiError;

const OTHER_SUBMISSIONS_MAX: usize = 1_000;

/// The result of a grading. Its texts are English, and write a parameter such as `keep_grades` as `--keep-grades`.
#[derive(Serialize, ToSchema)]
pub struct GradingReport {
    /// Whether each hand-in has a grade that can be relied on.
    complete: bool,
    problem: GradedProblem,
    /// Why grades are withheld. These warnings may name secret cases, and quote the driver.
    problem_warnings: Vec<ProblemWarning>,
    /// Up to three of the cases that those warnings are about, even if they're secret.
    doubted_cases: Vec<DoubtedCase>,
    unchecked: Unchecked,
    statistics: Statistics,
    /// moodle, canvas or blackboard. It's empty for a plain zip.
    platform: String,
    /// The number of hand-ins that this request has submitted.
    submitted: usize,
    /// The number of hand-ins whose submissions an earlier request or command has made.
    unchanged: usize,
    /// Whether a hand-in has no grade because its result is from an older version of the problem; see `rejudge`.
    outdated: bool,
    /// Whether grades are withheld until the problem is proven or confirmed; see `write_zeros`.
    unproven: bool,
    /// Those that need the teacher come first.
    hand_ins: Vec<GradedHandIn>,
    /// The decisions that some grades are waiting for.
    questions: Vec<GradingQuestion>,
    /// What the teacher should know before the files go to the platform. Those about the problem come first.
    warnings: Vec<String>,
    /// Lines about skipped files, and about grades that may be too low.
    notes: Vec<String>,
    /// The students in the gradebook who have handed in nothing.
    without_hand_in: Vec<String>,
    /// Up to 1,000 submissions that count in the course's results, but aren't hand-ins of the stored grading.
    other_submissions: Vec<OtherSubmission>,
    /// The gradebook's column that has the grades.
    column: Option<String>,
    /// The filled gradebook. Without a gradebook, it is the table of hand-ins.
    grades_csv: String,
    /// A zip with a text file for each judged hand-in, in Base64. An unproven problem's hand-ins don't get one.
    feedback_zip: String,
}

/// A reason to check the problem.
#[derive(Serialize, ToSchema)]
pub struct ProblemWarning {
    /// It is in `warnings` too.
    text: String,
    /// What a compiler, a program or the verification said.
    details: Option<String>,
}

/// What has become of one student's files.
#[derive(Serialize, ToSchema)]
pub struct GradedHandIn {
    /// The student's name or number on the platform.
    student: String,
    /// Null if nothing was submitted.
    user_id: Option<String>,
    /// The user whose hand-in is stored, even if nothing was submitted.
    stored_user_id: Option<String>,
    /// The submission that gives the grade.
    submission_id: Option<Uuid>,
    /// Whether it lacks a grade, or may deserve a better one.
    needs_teacher: bool,
    /// The points, if it has a grade. The files have two decimals of it.
    grade: Option<f64>,
    /// Instead of the grade, for a problem without points and without a gradebook.
    solved: Option<bool>,
    /// Whether the teacher has entered another grade by hand. If that's a number, it's in `grade`.
    kept: bool,
    /// The other grade that the gradebook had.
    replaces: Option<f64>,
    /// The platform's words for drafts and late work.
    status: Option<String>,
    /// Moodle's "yes" or "no", if a worksheet that is not English has locked grades.
    can_be_changed: Option<String>,
    /// Why it has lost points or has no grade, and which file was graded.
    remark: Option<String>,
    /// The parts of `remark`.
    remarks: Vec<String>,
}

/// A submission that has no file in the download.
#[derive(Serialize, ToSchema)]
pub struct OtherSubmission {
    id: Uuid,
    user_id: String,
}

impl GradingReport {
    pub(super) fn of(
        mut report: Report,
        mut warnings: Vec<String>,
        notes: Vec<String>,
    ) -> Result<GradingReport, ApiError> {
        let complete = report.is_complete();
        let unchanged = report.unchanged();
        let outdated = report.is_outdated();
        warnings.splice(..0, report.warnings.iter().map(ToString::to_string));
        let column = report.gradebook.as_ref().map(|filled| filled.summary.column.clone());
        let (grades_csv, summary) = match report.gradebook {
            Some(filled) => (filled.csv, filled.summary),
            None => (table_as_csv(&report.hand_ins), Default::default()),
        };
        warnings.extend(report.faults.iter().map(ToString::to_string).chain(summary.all_warnings()));
        let others = report.other_submissions.into_iter();
        let other = |CountedSubmission { id, user_id, .. }| OtherSubmission { id, user_id };
        report.hand_ins.sort_by_key(|row| row.need);
        Ok(GradingReport {
            complete,
            problem: report.problem,
            problem_warnings: report.warnings.iter().map(ProblemWarning::of).collect(),
            doubted_cases: report.doubted_cases,
            unchecked: report.unchecked,
            statistics: report.statistics,
            platform: report.layout.map(|layout| layout.platform.option()).unwrap_or_default(),
            submitted: report.graded.len() - unchanged,
            unchanged,
            outdated,
            unproven: is_unproven(&report.warnings),
            hand_ins: report.hand_ins.into_iter().map(GradedHandIn::of).collect(),
            questions: report.questions,
            warnings,
            notes,
            without_hand_in: summary.without_hand_in,
            other_submissions: others.take(OTHER_SUBMISSIONS_MAX).map(other).collect(),
            column,
            grades_csv,
            feedback_zip: feedback_zip(&report.feedback.files)?,
        })
    }
}

impl ProblemWarning {
    pub(super) fn of(warning: &Warning) -> ProblemWarning {
        ProblemWarning { text: warning.to_string(), details: warning.details() }
    }
}

impl GradedHandIn {
    pub(super) fn of(row: Row) -> GradedHandIn {
        GradedHandIn {
            remark: row.remark(),
            remarks: row.remarks.iter().map(ToString::to_string).collect(),
            student: row.student,
            user_id: row.user_id,
            stored_user_id: row.stored_user_id,
            submission_id: row.submission_id,
            needs_teacher: row.need != Need::Nothing,
            grade: row.grade.map(f64::from),
            solved: row.solved,
            kept: row.kept,
            replaces: row.replaces.map(f64::from),
            status: row.status,
            can_be_changed: row.can_be_changed,
        }
    }
}

pub(super) fn is_unproven(warnings: &[Warning]) -> bool {
    warnings.iter().any(|warning| matches!(warning, Warning::GradesWithheld(_)))
}

/// In Base64.
pub(super) fn feedback_zip(files: &[FeedbackFile]) -> Result<String, ApiError> {
    let zip = feedback::pack(files).map_err(|error| {
        log::error!("the feedback of a grading cannot be packed: {error}");
        ApiError::Internal
    })?;
    Ok(STANDARD.encode(zip))
}
