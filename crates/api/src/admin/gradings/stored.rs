//! Lists, reads and deletes stored gradings.

use std::collections::BTreeMap;
use std::io::{Read, Seek};

use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::Need;
use judge_relay_grading_operations::stored::{
    self, FeedbackFor, Filling, GradingKey, GradingSummary, ReadOptions, StoredGrading,
};
use judge_relay_grading_operations::{DoubtedCase, GradebookFile, GradedProblem, Limits, table_as_csv};
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::problems::upload::on_thread;
use judge_relay_operations::{InvalidField, OperationError};
use serde::Serialize;
use tokio::runtime::Handle;
use utoipa::ToSchema;

use super::form::GRADEBOOK_BYTES_MAX;
use super::report::{GradedHandIn, ProblemWarning, feedback_zip, is_unproven};
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::limits::party;
use crate::query::{QueryString, query};
use crate::{ApiError, Permission, spooled_body};

query! {
    /// Which gradings to list.
    pub struct GradingFilter {
        /// Only the gradings of this problem
        problem_id: Option<String> = id(),
        /// Only the gradings in this course
        course_id: Option<String> = id(),
    }
}

query! {
    /// Which of a problem's gradings is meant.
    pub struct GradingScope {
        /// The course that the grading was made for, if it had one
        course_id: Option<String> = id(),
        /// The contest that the grading was made for, if it had one
        contest_id: Option<String> = id(),
    }
}

query! {
    /// How to fill in a gradebook.
    pub struct FillingQuery {
        /// The gradebook's encoding if it isn't valid UTF-8, such as `gbk` or `windows-1252`
        #[param(value_type = Option<String>)]
        encoding: Option<Encoding> = typed("must be an encoding such as gbk, shift_jis or windows-1252"),
        /// The gradebook column to write the grades to. For Canvas, the default is the column with the same name as the
        /// problem
        column: Option<String> = verbatim(),
        /// Scale the problem's points to the assignment's maximum in the gradebook
        #[param(value_type = Option<bool>)]
        scale: bool = flag(),
        /// Keep the grades that were entered by hand. Defaults to true
        keep_grades: Option<bool> = boolean(),
    }
}

/// The tenant's stored gradings.
#[derive(Serialize, ToSchema)]
pub struct GradingList {
    /// Up to 1,000 gradings, with the most recently graded first.
    items: Vec<GradingSummary>,
}

/// A stored grading, with grades and feedback from its submissions' current verdicts.
#[derive(Serialize, ToSchema)]
pub struct StoredGradingReport {
    /// Whether each hand-in has a grade that can be relied on.
    complete: bool,
    problem: GradedProblem,
    /// Why grades are withheld. These warnings may name secret cases, and quote the driver.
    problem_warnings: Vec<ProblemWarning>,
    /// Up to three of the cases that those warnings are about, even if they're secret.
    doubted_cases: Vec<DoubtedCase>,
    /// When a hand-in was last graded.
    graded_at: DateTime<Utc>,
    statistics: Statistics,
    /// The platform of the latest download. Null if that was a plain folder.
    platform: Option<String>,
    /// Whether a hand-in's verdict is outdated. It still shows the grade that it was given, but not in a gradebook.
    outdated: bool,
    /// Whether grades are withheld until the problem is proven or confirmed.
    unproven: bool,
    /// Those that need the teacher come first.
    hand_ins: Vec<GradedHandIn>,
    /// The text of each student's feedback, keyed by user ID.
    feedback: BTreeMap<String, String>,
    /// What the teacher should know before the gradebook goes to the platform. Those about the problem come first.
    warnings: Vec<String>,
    /// The students in the gradebook who don't have a hand-in.
    without_hand_in: Vec<String>,
    /// The gradebook's column that contains the grades.
    column: Option<String>,
    /// The filled gradebook. Without a gradebook, it's the table of hand-ins.
    grades_csv: String,
    /// A zip with the feedback files, in Base64.
    feedback_zip: String,
}

/// Lists the stored gradings. There's one for each problem and course or contest that has been graded.
#[utoipa::path(
    get, path = "/v1/admin/gradings", tag = "operators",
    responses((status = 200, description = "The gradings", body = GradingList)),
)]
pub async fn list_gradings(call: Call<ReadStatus>, query: QueryString<GradingFilter>) -> Reply {
    let GradingFilter { problem_id, course_id } = query.read()?;
    let items = stored::list(call.session(), problem_id.as_deref(), course_id.as_deref()).await?;
    Ok(HttpResponse::Ok().json(GradingList { items }))
}

/// Returns the grades and feedback of a stored grading. No hand-in is submitted or judged.
#[utoipa::path(
    get, path = "/v1/admin/problems/{problem_id}/gradings/report", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The grading", body = StoredGradingReport),
        (status = 404, description = "The problem hasn't been graded in this course or contest"),
        (status = 503,
            description = "PostgreSQL is unavailable, or too many gradings are in progress. Retry after the \
                `Retry-After` delay"),
    ),
)]
pub async fn read_grading(call: Call<Operate>, id: web::Path<String>, query: QueryString<GradingScope>) -> Reply {
    respond(&call, key(id, query.read()?), Task::Read).await
}

/// Confirms that the problem is right although it isn't proven, which releases a stored grading's withheld grades.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/gradings/confirmation", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The grading", body = StoredGradingReport),
        (status = 404, description = "The problem hasn't been graded in this course or contest"),
        (status = 503,
            description = "PostgreSQL is unavailable, or too many gradings are in progress. Retry after the \
                `Retry-After` delay"),
    ),
)]
pub async fn confirm_grading(call: Call<Operate>, id: web::Path<String>, query: QueryString<GradingScope>) -> Reply {
    respond(&call, key(id, query.read()?), Task::Confirm).await
}

/// A CSV file. It's sent as bytes, because it isn't necessarily UTF-8.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
#[expect(dead_code, reason = "describes a body that is read as a stream")]
struct GradebookBytes(Vec<u8>);

/// Fills in a gradebook from a stored grading. The gradebook itself isn't stored.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/gradings/gradebook", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    request_body(content = inline(GradebookBytes), content_type = "application/octet-stream",
        description = "Moodle's grading worksheet or the export of Canvas's gradebook, of up to 4 MiB"),
    responses(
        (status = 200, description = "The grading, with the filled gradebook", body = StoredGradingReport),
        (status = 404, description = "The problem hasn't been graded in this course or contest"),
        (status = 408, description = "The request body stalled for too long"),
        (status = 409, description = "The replica can't write temporary files"),
        (status = 413, description = "The body is larger than `JUDGE_RELAY_UPLOAD_BYTES`"),
        (status = 415, description = "The request has a `Content-Encoding` header"),
        (status = 422, description = "The gradebook or the options were rejected"),
        (status = 503,
            description = "PostgreSQL is unavailable, or too many gradings are in progress. Retry after the \
                `Retry-After` delay"),
    ),
)]
pub async fn fill_gradebook(
    call: Call<Operate>,
    id: web::Path<String>,
    query: QueryString<(GradingScope, FillingQuery)>,
    body: web::Payload,
) -> Reply {
    let (scope, filling) = query.read()?;
    respond(&call, key(id, scope), Task::Fill(filling, body)).await
}

/// Deletes a stored grading. Its submissions stay, and those that it replaced count in the results again.
#[utoipa::path(
    delete, path = "/v1/admin/problems/{problem_id}/gradings", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 204, description = "The grading was deleted"),
        (status = 404, description = "The problem hasn't been graded in this course or contest"),
    ),
)]
pub async fn delete_grading(call: Call<Operate>, id: web::Path<String>, query: QueryString<GradingScope>) -> Reply {
    stored::delete(call.session(), &key(id, query.read()?)).await?;
    Ok(HttpResponse::NoContent().finish())
}

fn key(problem_id: web::Path<String>, GradingScope { course_id, contest_id }: GradingScope) -> GradingKey {
    GradingKey { problem_id: problem_id.into_inner(), course_id, contest_id }
}

enum Task {
    Read,
    Confirm,
    Fill(FillingQuery, web::Payload),
}

/// Like a grading, it takes a slot for its memory, and a thread for the gradebook and the zip.
async fn respond(call: &Call<Operate>, key: GradingKey, task: Task) -> Reply {
    let slot = call.api.gradings.take(call.tenant()).ok_or(ApiError::TooManyGradings)?;
    let confirms = matches!(task, Task::Confirm);
    let filling = match task {
        Task::Fill(query, body) => Some(receive(call, query, body).await?),
        Task::Read | Task::Confirm => None,
    };
    let limits = Limits::of_replica(call.api.access.upload_bytes);
    let options = ReadOptions { filling, feedback_for: FeedbackFor::Everyone, confirms, limits };
    let api = call.api.clone();
    let caller = call.caller.clone();
    let work = move || {
        let _slot = slot;
        let read = party::scope(async {
            party::set(&caller.tenant, Permission::Operate);
            stored::read(api.session(&caller), &key, &options).await
        });
        match Handle::current().block_on(Box::pin(read)) {
            Ok(grading) => StoredGradingReport::of(grading),
            Err(OperationError::NotNow(why)) => Err(rejected(why)),
            Err(other) => Err(other.into()),
        }
    };
    Ok(HttpResponse::Ok().json(web::block(work).await.map_err(|_| ApiError::Internal)??))
}

async fn receive(call: &Call<Operate>, query: FillingQuery, mut body: web::Payload) -> Result<Filling, ApiError> {
    let mut file = spooled_body::receive(&call.api, &call.request, &mut body).await?;
    let read = move || {
        let mut content = Vec::new();
        file.rewind()?;
        file.take(GRADEBOOK_BYTES_MAX as u64 + 1).read_to_end(&mut content)?;
        Ok(content)
    };
    let content = on_thread(read).await?;
    if content.len() > GRADEBOOK_BYTES_MAX {
        return Err(rejected(format!("must have at most {GRADEBOOK_BYTES_MAX} bytes")));
    }
    Ok(Filling {
        file: GradebookFile { name: "gradebook.csv".into(), content },
        encoding: query.encoding,
        column: query.column,
        policy: Policy { scales: query.scale, keeps_grades: query.keep_grades.unwrap_or(true) },
    })
}

fn rejected(rule: String) -> ApiError {
    ApiError::Invalid(vec![InvalidField::new("$", rule)])
}

impl StoredGradingReport {
    fn of(mut grading: StoredGrading) -> Result<StoredGradingReport, ApiError> {
        let column = grading.gradebook.as_ref().map(|filled| filled.summary.column.clone());
        let (grades_csv, summary) = match grading.gradebook {
            Some(filled) => (filled.csv, filled.summary),
            None => (table_as_csv(&grading.hand_ins), Default::default()),
        };
        grading.hand_ins.sort_by_key(|row| row.need);
        Ok(StoredGradingReport {
            complete: grading.hand_ins.iter().all(|row| row.need != Need::Grade),
            problem: grading.problem,
            problem_warnings: grading.warnings.iter().map(ProblemWarning::of).collect(),
            doubted_cases: grading.doubted_cases,
            unproven: is_unproven(&grading.warnings),
            graded_at: grading.graded_at,
            statistics: grading.statistics,
            platform: grading.platform.map(Platform::option),
            outdated: grading.is_outdated,
            hand_ins: grading.hand_ins.into_iter().map(GradedHandIn::of).collect(),
            warnings: grading.warnings.iter().map(ToString::to_string).chain(summary.all_warnings()).collect(),
            without_hand_in: summary.without_hand_in,
            column,
            grades_csv,
            feedback_zip: feedback_zip(&grading.feedback.files)?,
            feedback: grading.feedback.files.into_iter().map(|file| (file.user, file.text)).collect(),
        })
    }
}
