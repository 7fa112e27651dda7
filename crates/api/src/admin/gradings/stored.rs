//! Lists, reads, rejudges and deletes stored gradings.

use std::collections::BTreeMap;
use std::io::{Read, Seek};
use std::time::Duration;

use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::grades::question::GradingQuestion;
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::Need;
use judge_relay_grading_operations::stored::{
    self, FeedbackFor, Filling, GradingKey, GradingSummary, ReadOptions, StoredGrading,
};
use judge_relay_grading_operations::{DoubtedCase, GradebookFile, GradedProblem, Limits, table_as_csv};
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::InvalidField;
use judge_relay_operations::problems::upload::on_thread;
use serde::Serialize;
use tokio::runtime::Handle;
use tokio::time::timeout;
use utoipa::ToSchema;

use super::form::GRADEBOOK_BYTES_MAX;
use super::report::{GradedHandIn, ProblemWarning, feedback_zip, is_unproven};
use super::{PolicyQuery, rejection};
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::limits::party;
use crate::query::{QueryString, problem, query};
use crate::{ApiError, Permission, spooled_body};

const REJUDGE_BEGINS_WITHIN: Duration = Duration::from_secs(50);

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
    }
}

query! {
    /// Which student of a grading is meant.
    pub struct StudentQuery {
        /// Required: the `stored_user_id` of the student's hand-in
        user_id: Option<String> = id(),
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
    /// The number of hand-ins that are waiting for a verdict, as they are during a rejudge.
    pending: usize,
    /// The decisions that some grades in the gradebook are waiting for.
    questions: Vec<GradingQuestion>,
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

/// Rejudges the problem's outdated submissions in a stored grading's course or contest, without the download.
///
/// Verdicts that were kept aren't rejudged. The response doesn't wait for the new verdicts, so read the grading until
/// `pending` is 0.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/gradings/rejudge", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The grading", body = StoredGradingReport),
        (status = 404, description = "The problem hasn't been graded in this course or contest"),
        (status = 422, description = "The grading has neither a course nor a contest"),
        (status = 503,
            description = "PostgreSQL is unavailable, too many gradings are in progress, or the rejudge is held up. \
                Retry after the `Retry-After` delay"),
    ),
)]
pub async fn rejudge_grading(call: Call<Operate>, id: web::Path<String>, query: QueryString<GradingScope>) -> Reply {
    respond(&call, key(id, query.read()?), Task::Rejudge).await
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
    query: QueryString<(GradingScope, (FillingQuery, PolicyQuery))>,
    body: web::Payload,
) -> Reply {
    let (scope, (filling, policy)) = query.read()?;
    respond(&call, key(id, scope), Task::Fill(filling, policy.policy(), body)).await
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

/// Removes a student from a stored grading, and excludes the submissions that gradings made for them there.
#[utoipa::path(
    delete, path = "/v1/admin/problems/{problem_id}/gradings/students", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 204, description = "The student was removed"),
        (status = 404, description = "The grading doesn't exist, or doesn't include this student"),
    ),
)]
pub async fn remove_student(
    call: Call<Operate>,
    id: web::Path<String>,
    query: QueryString<(GradingScope, StudentQuery)>,
) -> Reply {
    let (scope, StudentQuery { user_id }) = query.read()?;
    let user_id = user_id.ok_or_else(|| ApiError::Invalid(vec![problem("user_id", "is required")]))?;
    stored::remove_student(call.session(), &key(id, scope), &user_id).await?;
    Ok(HttpResponse::NoContent().finish())
}

fn key(problem_id: web::Path<String>, GradingScope { course_id, contest_id }: GradingScope) -> GradingKey {
    GradingKey { problem_id: problem_id.into_inner(), course_id, contest_id }
}

enum Task {
    Read,
    Confirm,
    Rejudge,
    Fill(FillingQuery, Policy, web::Payload),
}

/// Like a grading, it takes a slot for its memory, and a thread for the gradebook and the zip.
async fn respond(call: &Call<Operate>, key: GradingKey, task: Task) -> Reply {
    let slot = call.api.gradings.take(call.tenant()).ok_or(ApiError::TooManyGradings)?;
    let confirms = matches!(task, Task::Confirm);
    let rejudges = matches!(task, Task::Rejudge);
    let filling = match task {
        Task::Fill(query, policy, body) => Some(receive(call, query, policy, body).await?),
        Task::Read | Task::Confirm | Task::Rejudge => None,
    };
    let limits = Limits::of_replica(call.api.access.upload_bytes);
    let options = ReadOptions { filling, feedback_for: FeedbackFor::Everyone, confirms, limits };
    let api = call.api.clone();
    let caller = call.caller.clone();
    let work = move || {
        let _slot = slot;
        let read = party::scope(async {
            party::set(&caller.tenant, Permission::Operate);
            let session = api.session(&caller);
            if rejudges {
                let begun = timeout(REJUDGE_BEGINS_WITHIN, stored::rejudge(session, &key, &|_| ())).await;
                begun.map_err(|_| ApiError::GradingUnfinished)?.map_err(rejection)?;
            }
            stored::read(session, &key, &options).await.map_err(rejection)
        });
        StoredGradingReport::of(Handle::current().block_on(Box::pin(read))?)
    };
    Ok(HttpResponse::Ok().json(web::block(work).await.map_err(|_| ApiError::Internal)??))
}

async fn receive(
    call: &Call<Operate>,
    query: FillingQuery,
    policy: Policy,
    mut body: web::Payload,
) -> Result<Filling, ApiError> {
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
        policy,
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
            pending: grading.pending,
            questions: grading.questions,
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
