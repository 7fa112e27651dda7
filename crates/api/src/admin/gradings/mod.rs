//! Grades a learning platform's download within one request.

mod form;
mod report;
mod stream;

use actix_web::{HttpResponse, web};
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::hand_ins::pattern::Pattern;
use judge_relay_operations::delivery::submissions::from_file::{Template, parse_option};
use judge_relay_operations::grading::{GradebookFile, Limits, Options, Origin};
use judge_relay_operations::problems;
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
        /// The course in which the submissions count; required without a contest
        course_id: Option<String> = id(),
        /// The contest in which they count
        contest_id: Option<String> = id(),
        /// moodle, canvas or blackboard; by default the paths in the zip tell it
        #[param(value_type = Option<String>)]
        platform: Option<Platform> = parsed("must be moodle, canvas or blackboard", Platform::of_option),
        /// A regular expression that selects the programs by their whole path, and captures the group `user`
        pattern: Option<String> = verbatim(),
        /// The gradebook's column for the grades; for Canvas, the default is the one named like the problem
        column: Option<String> = verbatim(),
        /// Convert the problem's points to the maximum of the assignment in the gradebook
        #[param(value_type = Option<bool>)]
        scale: bool = flag(),
        /// Fill only the empty cells of the gradebook
        #[param(value_type = Option<bool>)]
        keep_grades: bool = flag(),
        /// Give the zeros that would be withheld because the problem may be at fault
        #[param(value_type = Option<bool>)]
        write_zeros: bool = flag(),
        /// First rejudge the problem's outdated submissions in the course or contest, except kept verdicts
        #[param(value_type = Option<bool>)]
        rejudge: bool = flag(),
        /// The language of all programs; by default a file's extension tells it
        language: Option<String> = id(),
        /// Options of the language, such as `version=c++20,o2=false`
        #[param(value_type = Option<String>)]
        options: Option<Vec<(String, Value)>> = parsed("must be like version=c++20,o2=false", parse_options),
    }
}

/// Grades a download from Moodle, Canvas or Blackboard, and returns the grades and the feedback.
///
/// If the problem has unverified model solutions, the grading verifies them too.
///
/// The grading stops when the client leaves, when the replica shuts down, or after 30 minutes. The same request
/// continues it on any replica, and judges nothing twice.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/gradings", tag = "operators",
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    request_body(content = GradingForm, content_type = "multipart/form-data",
        description = "The file `hand_ins` is the platform's zip, and the optional file `gradebook` its CSV"),
    responses(
        (status = 200,
            description = "Server-sent events, each with a GradingEvent as JSON: the progress every second, and at last \
                the report or an error. Repeat the request if neither comes, or if the error has `retry_after`",
            body = String, content_type = "text/event-stream"),
        (status = 404, description = "There is no such problem"),
        (status = 408, description = "The body paused for too long"),
        (status = 409, description = "The replica cannot write temporary files"),
        (status = 413, description = "The body is larger than JUDGE_RELAY_UPLOAD_BYTES"),
        (status = 415, description = "The body has a Content-Encoding"),
        (status = 422, description = "The form or the options are refused"),
        (status = 503,
            description = "PostgreSQL can't be used, or too many gradings are in progress; send it again after \
                Retry-After"),
    ),
)]
pub async fn grade(
    call: Call<Operate>,
    id: web::Path<String>,
    query: QueryString<GradingQuery>,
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
    query: &QueryString<GradingQuery>,
    body: &mut web::Payload,
) -> Result<Grading, ApiError> {
    let query = query.read()?;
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
        Ok(Grading { hand_ins, options: options(problem_id, query, gradebook, limits)?, slot })
    };
    web::block(read).await.map_err(|_| ApiError::Internal)?
}

fn options(
    problem_id: String,
    query: GradingQuery,
    gradebook: Option<Vec<u8>>,
    limits: Limits,
) -> Result<Options, ApiError> {
    let invalid = |name, rule| ApiError::Invalid(vec![problem(name, rule)]);
    for (name, is_given) in
        [("scale", query.scale), ("keep_grades", query.keep_grades), ("column", query.column.is_some())]
    {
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
        gradebook: gradebook.map(|content| GradebookFile { name: "gradebook.csv".into(), content }),
        column: query.column,
        policy: Policy { scales: query.scale, keeps_grades: query.keep_grades },
        writes_zeros: query.write_zeros,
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
