//! Grades a learning platform's download within one request.

mod form;
mod report;
pub(crate) mod stored;
mod stream;

use actix_web::{HttpResponse, web};
use judge_relay_grading::download::outer_folders::OuterFolder;
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::hand_ins::pattern::Pattern;
use judge_relay_grading_operations::{Answers, GradebookFile, Limits, Options, Origin};
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::delivery::submissions::from_file::{Template, parse_option};
use judge_relay_operations::{InvalidField, OperationError, problems};
use serde_json::Value;
use tokio::runtime::Handle;

use self::form::GradingForm;
use self::stream::Grading;
pub(crate) use self::stream::GradingEvent;
use crate::call::{Call, Operate, Reply};
use crate::limits::bodies::discard;
use crate::query::{QueryString, problem, query};
use crate::{ApiError, spooled_body};

const PATTERN_BYTES_MAX: usize = 500;

query! {
    /// The options of a grading. They mean what those of `submissions submit` do.
    pub struct GradingQuery {
        /// The course that the submissions count toward. Required unless you specify a contest
        course_id: Option<String> = id(),
        /// The contest that the submissions count toward
        contest_id: Option<String> = id(),
        /// `moodle`, `canvas` or `blackboard`. By default, it's detected from the paths in the zip
        #[param(value_type = Option<String>)]
        platform: Option<Platform> = parsed("must be moodle, canvas or blackboard", Platform::of_option),
        /// Whether the outer folder of a plain zip is the `class` or one `student`. Required if it could be either
        #[param(value_type = Option<String>)]
        outer_folder: Option<OuterFolder> = parsed("must be class or student", OuterFolder::of_option),
        /// A regular expression that selects the programs by their full path and captures a group named `user`
        pattern: Option<String> = verbatim(),
        /// The encoding of any hand-ins, file names and gradebook that aren't valid UTF-8, such as `gbk` or
        /// `windows-1252`
        #[param(value_type = Option<String>)]
        encoding: Option<Encoding> = typed("must be an encoding such as gbk, shift_jis or windows-1252"),
        /// The gradebook column to write the grades to. For Canvas, the default is the column with the same name as the
        /// problem
        column: Option<String> = verbatim(),
        /// Whether a name that's stored with another Moodle participant number is the same student, as in a resit
        same_students: Option<bool> = boolean(),
        /// Whether a hand-in that a later one has replaced takes its place again
        replace_hand_ins: Option<bool> = boolean(),
        /// Confirm that the notebooks and archives that weren't read aren't the students' programs
        #[param(value_type = Option<bool>)]
        ignore_unread_files: bool = flag(),
        /// Confirm that the problem is right although it isn't proven, which releases the withheld grades
        #[param(value_type = Option<bool>)]
        write_zeros: bool = flag(),
        /// Start by rejudging the problem's outdated submissions in the course or contest, except for verdicts that
        /// were kept
        #[param(value_type = Option<bool>)]
        rejudge: bool = flag(),
        /// The language of all the programs. By default, it's detected from each file's extension
        language: Option<String> = id(),
        /// Language options, such as `version=c++20,o2=false`
        #[param(value_type = Option<String>)]
        options: Option<Vec<(String, Value)>> = parsed("must be like version=c++20,o2=false", parse_options),
    }
}

query! {
    /// Which grades go into a gradebook.
    pub struct PolicyQuery {
        /// Whether to scale the problem's points to the assignment's maximum. Required if the two differ, unless the
        /// stored grading remembers your choice
        scale: Option<bool> = boolean(),
        /// Keep the grades in the gradebook that were entered by hand. Defaults to true
        keep_grades: Option<bool> = boolean(),
        /// Whether to update the cells that contain an earlier grade of ours, rather than the last one
        update_grades: Option<bool> = boolean(),
        /// Confirm that the students whose submission times have changed still have the same work
        #[param(value_type = Option<bool>)]
        ignore_times: bool = flag(),
    }
}

impl PolicyQuery {
    fn policy(&self) -> Policy {
        Policy {
            scales: self.scale,
            keeps_grades: self.keep_grades.unwrap_or(true),
            updates_grades: self.update_grades,
            ignores_times: self.ignore_times,
        }
    }
}

/// Names a missing answer by its query parameter.
fn rejection(error: OperationError) -> ApiError {
    let renamed = |field: InvalidField| match field.path.strip_prefix("$.") {
        Some(name @ ("scale" | "outer_folder")) => problem(name, field.rule.as_str()),
        _ => field,
    };
    match error {
        OperationError::NotNow(why) => ApiError::Invalid(vec![InvalidField::new("$", why)]),
        OperationError::Invalid(fields) => ApiError::Invalid(fields.into_iter().map(renamed).collect()),
        other => other.into(),
    }
}

/// Grades a download from Moodle, Canvas or Blackboard and returns the grades and feedback.
///
/// If the problem has unverified model solutions, the grading verifies them too. The result is stored, so you can
/// read it again without the download.
///
/// The grading stops when the client disconnects, when the replica shuts down, or after 30 minutes. To continue it,
/// resend the same request to any replica. Nothing is judged twice.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/gradings", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    request_body(content = GradingForm, content_type = "multipart/form-data",
        description = "Send the platform's zip, or a zip with one file or folder per student, as the `hand_ins` \
            file. With a platform's zip, you can also send its CSV as the `gradebook` file"),
    responses(
        (status = 200,
            description = "Server-sent events that each contain a GradingEvent as JSON. You get the progress every \
                second, and finally the report or an error. Retry the request if neither arrives, or if the error \
                includes `retry_after`",
            body = String, content_type = "text/event-stream"),
        (status = 404, description = "The problem doesn't exist"),
        (status = 408, description = "The request body stalled for too long"),
        (status = 409, description = "The replica can't write temporary files"),
        (status = 413, description = "The body is larger than `JUDGE_RELAY_UPLOAD_BYTES`"),
        (status = 415, description = "The request has a `Content-Encoding` header"),
        (status = 422, description = "The form or the options were rejected"),
        (status = 503,
            description = "PostgreSQL is unavailable, or too many gradings are in progress. Retry after the \
                `Retry-After` delay"),
    ),
)]
pub async fn grade(
    call: Call<Operate>,
    id: web::Path<String>,
    query: QueryString<(GradingQuery, PolicyQuery)>,
    mut body: web::Payload,
) -> Reply {
    let grading = match receive(&call, id.into_inner(), &query, &mut body).await {
        Ok(grading) => grading,
        Err(error) => {
            discard(&mut body).await;
            return Err(error);
        }
    };
    Ok(HttpResponse::Ok()
        .content_type("text/event-stream")
        // nginx would buffer the events otherwise.
        .insert_header(("x-accel-buffering", "no"))
        .force_close()
        .streaming(stream::start(call, grading)))
}

async fn receive(
    call: &Call<Operate>,
    problem_id: String,
    query: &QueryString<(GradingQuery, PolicyQuery)>,
    body: &mut web::Payload,
) -> Result<Grading, ApiError> {
    let (query, policy) = query.read()?;
    // The report reads the results of this scope, and those of a whole tenant may be huge.
    if query.course_id.is_none() && query.contest_id.is_none() {
        return Err(ApiError::Invalid(vec![problem("course_id", "is required, unless a contest is given")]));
    }
    problems::report::find(call.session(), &problem_id, None).await?;
    let boundary = form::boundary(&call.request)?;
    let slot = call.api.gradings.take(call.tenant()).ok_or(ApiError::TooManyGradings)?;
    let body = spooled_body::receive(&call.api, &call.request, body).await?;
    let limits = Limits::of_replica(call.api.access.upload_bytes);
    let read = move || {
        let GradingForm { hand_ins, gradebook } = Handle::current().block_on(form::read(body, boundary))?;
        Ok(Grading { hand_ins, options: options(problem_id, query, policy.policy(), gradebook, limits)?, slot })
    };
    web::block(read).await.map_err(|_| ApiError::Internal)?
}

fn options(
    problem_id: String,
    query: GradingQuery,
    policy: Policy,
    gradebook: Option<Vec<u8>>,
    limits: Limits,
) -> Result<Options, ApiError> {
    let invalid = |name, rule| ApiError::Invalid(vec![problem(name, rule)]);
    for (name, is_given) in [("scale", policy.scales == Some(true)), ("column", query.column.is_some())] {
        if is_given && gradebook.is_none() {
            return Err(invalid(name, "needs a gradebook; add the file, or leave this out".to_owned()));
        }
    }
    Ok(Options {
        template: Template {
            problem: problem_id,
            contest: query.contest_id,
            course: query.course_id,
            language: query.language,
            options: query.options.unwrap_or_default(),
        },
        origin: query.platform.map_or(Origin::AnyPlatform, Origin::Platform),
        pattern: query.pattern.as_deref().map(parse_pattern).transpose().map_err(|rule| invalid("pattern", rule))?,
        encoding: query.encoding,
        gradebook: gradebook.map(|content| GradebookFile { name: "gradebook.csv".into(), content }),
        column: query.column,
        policy,
        answers: Answers {
            outer_folder: query.outer_folder,
            same_students: query.same_students,
            replaces_hand_ins: query.replace_hand_ins,
            ignores_unread_files: query.ignore_unread_files,
        },
        confirms: query.write_zeros,
        rejudges: query.rejudge,
        with_feedback: true,
        limits,
    })
}

fn parse_options(text: &str) -> Option<Vec<(String, Value)>> {
    text.split(',').map(|option| parse_option(option.trim()).ok()).collect()
}

/// The error is the rule that the text breaks.
fn parse_pattern(text: &str) -> Result<Pattern, String> {
    if text.len() > PATTERN_BYTES_MAX {
        return Err(format!("must have at most {PATTERN_BYTES_MAX} bytes"));
    }
    Pattern::parse(text).map_err(|error| error.to_string())
}
