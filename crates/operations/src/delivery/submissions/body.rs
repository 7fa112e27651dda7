//! Parses and validates submission bodies, reporting all problems at once.
//!
//! The rules for a judge request are in `protocol`.

use chrono::{DateTime, Utc};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::json::{PROBLEMS_MAX, Value, parse};
use judge_relay_protocol::heng::request::{JudgeRequest, Warning};
use judge_relay_store::delivery::submissions::{Mode, NewSubmission, SubmitOptions};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::display_name;
use super::short_form::{self, SourceBatchItemBody, SourceSubmissionBody};
use crate::InvalidField;
use crate::common::fields::Fields;
use crate::common::json_list::first_items;

/// Most items of a batch.
pub const BATCH_ITEMS_MAX: usize = 500;

/// Maximum number of problems listed per batch item.
const ITEM_PROBLEMS_MAX: usize = 50;

/// The longest idempotency key, in characters.
const KEY_CHARACTERS_MAX: usize = 255;

const ITEM_FIELDS: &[&str] = &[
    "idempotency_key",
    "problem_id",
    "user_id",
    "scope",
    "lane",
    "external_id",
    "request",
    "language",
    "source",
    "source_path",
    "files",
    "options",
    "submitted_at",
    "mode",
    "user_name",
    "problem_name",
    "contest_name",
];
/// A single submission has its key in a header.
const SINGLE_FIELDS: &[&str] = ITEM_FIELDS.split_at(1).1;

/// A new submission, either with a complete judge request or for an uploaded problem. All validation errors are
/// reported together.
// Used only for the OpenAPI document.
#[derive(ToSchema)]
#[serde(untagged)]
pub enum AnySubmissionBody {
    Request(Box<SubmissionBody>),
    Source(SourceSubmissionBody),
}

/// A new submission with a complete judge request.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SubmissionBody {
    /// Your ID for the problem.
    #[schema(min_length = 1, max_length = 128)]
    pub problem_id: String,
    /// Your ID for the user. A user who makes many submissions never delays another user's submissions.
    #[schema(min_length = 1, max_length = 128)]
    pub user_id: String,
    /// The contest or course that the submission counts toward.
    pub scope: Option<Scope>,
    /// The lane that the submission waits in. The default is `contest` for contest submissions and `default` otherwise.
    pub lane: Option<String>,
    /// Your own ID for the submission. It's included in every event.
    #[schema(min_length = 1, max_length = 128)]
    pub external_id: Option<String>,
    /// A judge request in heng-controller's format, without `callbackUrls`.
    #[schema(value_type = RequestSchema)]
    pub request: Box<RawValue>,
    /// When the user made the submission, including a time zone offset. The default is now. If it's before the
    /// arrival, it decides deadlines, first solves, the order of attempts and the times in the results. It's also used
    /// during a cutover.
    pub submitted_at: Option<DateTime<Utc>>,
    /// Overrides the cutover rule. If the key belongs to a shadow, `live` also submits it live. A key that's already
    /// live stays live.
    pub mode: Option<Mode>,
    /// The user's name, which is shown in the dashboard. It's reduced to one line of up to 200 characters. You can send
    /// a different value when you retry.
    pub user_name: Option<String>,
    /// The problem's name, which is shown in the dashboard. It's reduced to one line of up to 200 characters. You can
    /// send a different value when you retry.
    pub problem_name: Option<String>,
    /// The contest's name, which is shown in the dashboard. It's reduced to one line of up to 200 characters. You can
    /// send a different value when you retry.
    pub contest_name: Option<String>,
}

/// The contest or course that a submission counts toward. A scope that contains neither is the same as no scope.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Scope {
    /// Your ID for the contest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contest: Option<String>,
    /// Your ID for the course.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub course: Option<String>,
}

crate::command!(impl Scope { contest, course });

/// A batch of submissions in either form.
// Used only for the OpenAPI document. `BatchBody` is a special case of the other, and stays for the code that was generated from it.
#[derive(ToSchema)]
#[serde(untagged)]
pub enum AnyBatchBody {
    Requests(BatchBody),
    Mixed(MixedBatchBody),
}

/// A batch whose items can be in either form.
// Used only for the OpenAPI document.
#[derive(ToSchema)]
pub struct MixedBatchBody {
    /// 1 to 500 submissions. Each one gets its own response.
    #[schema(min_items = 1, max_items = 500)]
    pub items: Vec<AnyBatchItemBody>,
}

/// One item in a batch, in either form.
// Used only for the OpenAPI document.
#[derive(ToSchema)]
#[serde(untagged)]
pub enum AnyBatchItemBody {
    Request(Box<BatchItemBody>),
    Source(SourceBatchItemBody),
}

/// A batch of submissions with complete judge requests.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BatchBody {
    /// 1 to 500 submissions. Each one gets its own response.
    #[schema(min_items = 1, max_items = 500)]
    pub items: Vec<BatchItemBody>,
}

/// One item in a batch.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BatchItemBody {
    /// Works like the `Idempotency-Key` header of a single submission.
    #[schema(min_length = 1, max_length = 255)]
    pub idempotency_key: String,
    /// The submission.
    #[serde(flatten)]
    pub submission: SubmissionBody,
}

/// A submission that may be stored, or everything that is wrong with it.
pub type Checked = Result<NewSubmission, Vec<InvalidField>>;

/// Checks the body of a single submission, whose key came in a header.
pub fn single(raw: &RawValue, key: Result<String, InvalidField>, lanes: &[String]) -> Checked {
    match Fields::of(raw, "$", SINGLE_FIELDS) {
        Ok(mut fields) => {
            let key = key.map_err(|problem| fields.report_all(vec![problem])).ok();
            submission(fields, key, lanes).map_err(|problems| bounded(problems, PROBLEMS_MAX, "$"))
        }
        Err(problem) => Err(key.err().into_iter().chain([problem]).collect()),
    }
}

/// Checks a submission that comes from elsewhere than the API, by the same rules.
pub fn read_submission(body: &str, key: &str, lanes: &[String]) -> Checked {
    let (raw, key) = read_json_and_key(body, key)?;
    single(raw, key, lanes)
}

/// Checks only what's needed to send such a submission to the API.
pub fn read_json_and_key<'a>(
    body: &'a str,
    key: &str,
) -> Result<(&'a RawValue, Result<String, InvalidField>), Vec<InvalidField>> {
    let body = body.strip_prefix('\u{feff}').unwrap_or(body);
    let raw: &RawValue =
        serde_json::from_str(body).map_err(|error| vec![InvalidField::new("$", format!("must be JSON: {error}"))])?;
    let key = key_problem(key).map_or_else(|| Ok(key.to_owned()), |rule| Err(InvalidField::new("key", rule)));
    Ok((raw, key))
}

/// Checks the body of a batch: each item on its own. The error is of the batch as a whole.
pub fn batch(raw: &RawValue, lanes: &[String]) -> Result<Vec<Checked>, Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["items"]).map_err(|problem| vec![problem])?;
    let mut items: Vec<&RawValue> = Vec::new();
    if let Some(raw) = fields.required_raw("items") {
        match first_items(raw, BATCH_ITEMS_MAX) {
            Ok((list, 1..=BATCH_ITEMS_MAX)) => items = list,
            Ok((_, count)) => {
                fields.report("items", format!("must have 1 to {BATCH_ITEMS_MAX} items (it has {count})"))
            }
            Err(_) => fields.report("items", "must be a list"),
        }
    }
    let problems = fields.into_problems();
    if !problems.is_empty() {
        return Err(problems);
    }
    let checked = |(at, raw): (usize, &&RawValue)| {
        let path = format!("$.items[{at}]");
        item(raw, &path, lanes).map_err(|problems| bounded(problems, ITEM_PROBLEMS_MAX, &path))
    };
    Ok(items.iter().enumerate().map(checked).collect())
}

/// The first `max` problems and a count of the rest, so that the size of a response stays bounded.
fn bounded(mut problems: Vec<InvalidField>, max: usize, path: &str) -> Vec<InvalidField> {
    if problems.len() > max {
        let more = problems.len() - max;
        problems.truncate(max);
        problems.push(InvalidField::new(path, format!("has at least {more} more problems")));
        problems.shrink_to_fit();
    }
    problems
}

fn item(raw: &RawValue, path: &str, lanes: &[String]) -> Checked {
    let mut fields = Fields::of(raw, path, ITEM_FIELDS).map_err(|problem| vec![problem])?;
    let key = fields.required_raw("idempotency_key").and_then(|_| fields.text("idempotency_key"));
    let rule = key.as_deref().and_then(key_problem);
    if let Some(rule) = rule {
        fields.report("idempotency_key", rule);
    }
    submission(fields, key, lanes)
}

/// The rule that an idempotency key breaks.
pub fn key_problem(key: &str) -> Option<&'static str> {
    let is_sound = (1..=KEY_CHARACTERS_MAX).contains(&key.len()) && key.bytes().all(|byte| byte.is_ascii_graphic());
    (!is_sound).then_some("must be 1 to 255 visible ASCII characters")
}

/// `key` is `None` if its problem was already reported.
fn submission(mut fields: Fields<'_>, key: Option<String>, lanes: &[String]) -> Checked {
    let problem_id = fields.required_id("problem_id");
    let user_id = fields.required_id("user_id");
    let external_id = fields.id("external_id");
    let scope = scope(&mut fields);
    let contest_id = scope.as_ref().and_then(|scope| scope.contest.clone());
    let course_id = scope.and_then(|scope| scope.course);
    let lane = lane(&mut fields, contest_id.is_some(), lanes);
    let request = request(&mut fields);
    let options = options(&mut fields, contest_id.is_some());
    let problems = fields.into_problems();
    match (problems.is_empty(), key, problem_id, user_id, request) {
        (true, Some(idempotency_key), Some(problem_id), Some(user_id), Some(request)) => {
            let CheckedRequest { text, sorted, figures, warnings } = request;
            let [case_count, cpu_time_ms, compile_time_ms] = figures.map(|n| i32::try_from(n).unwrap_or(i32::MAX));
            let mut new = NewSubmission {
                id: SubmissionId(Uuid::now_v7()),
                idempotency_key,
                content_hash: [0; 32],
                external_id,
                user_id,
                problem_id,
                contest_id,
                course_id,
                lane,
                request: text,
                case_count,
                cpu_time_ms,
                compile_time_ms,
                options,
                warnings,
            };
            new.content_hash = new.hash_with(&sorted);
            Ok(new)
        }
        _ => Err(problems),
    }
}

fn options(fields: &mut Fields<'_>, is_of_contest: bool) -> SubmitOptions {
    let options = SubmitOptions {
        submitted_at: fields.time("submitted_at"),
        mode: fields.parsed("mode", |text| text.parse::<Mode>().map_err(|_| "must be live or shadow")),
        user_name: name(fields, "user_name"),
        problem_name: name(fields, "problem_name"),
        contest_name: name(fields, "contest_name"),
    };
    if options.contest_name.is_some() && !is_of_contest {
        fields.report("contest_name", "must come with the id of the contest");
    }
    options
}

/// An empty name counts as none: many judges store that for a user without one.
fn name(fields: &mut Fields<'_>, field: &str) -> Option<String> {
    // A name that JavaScript has cut may end in half of a surrogate pair.
    let Ok(Value::String(text)) = parse(fields.raw(field)?.get().as_bytes()) else {
        fields.report(field, "must be a string");
        return None;
    };
    Some(display_name::repaired(&text.to_lossy())).filter(|name| !name.is_empty())
}

fn scope(fields: &mut Fields<'_>) -> Option<Scope> {
    let raw = fields.raw("scope")?;
    match Fields::of(raw, &fields.path_of("scope"), &["contest", "course"]) {
        Err(problem) => {
            fields.report_all(vec![problem]);
            None
        }
        Ok(mut inner) => {
            let scope = Scope { contest: inner.id("contest"), course: inner.id("course") };
            fields.report_all(inner.into_problems());
            Some(scope)
        }
    }
}

fn lane(fields: &mut Fields<'_>, is_of_contest: bool, lanes: &[String]) -> String {
    let default = if is_of_contest { "contest" } else { "default" };
    let lane = match fields.raw("lane") {
        None => default.to_owned(),
        Some(_) => fields.text("lane").unwrap_or_else(|| default.to_owned()),
    };
    if !lanes.contains(&lane) {
        fields.report("lane", unknown_lane(lanes));
    }
    lane
}

/// The error for an unknown lane.
pub fn unknown_lane(lanes: &[String]) -> String {
    format!("must be one of the lanes: {}", lanes.join(", "))
}

/// A request in the long or the short form.
struct CheckedRequest {
    /// What is stored.
    text: String,
    /// The same with sorted fields.
    sorted: String,
    /// The number of cases, and the time limits of the program and its compiler.
    figures: [u32; 3],
    warnings: Vec<Warning>,
}

fn request(fields: &mut Fields<'_>) -> Option<CheckedRequest> {
    let short = short_form::FIELDS.into_iter().find(|name| fields.raw(name).is_some());
    match (fields.raw("request"), short) {
        (None, None) if fields.is_null("request") => fields.report("request", "must be given"),
        (None, None) => fields.report("request", "must be given, or else language and source for an uploaded problem"),
        (Some(_), Some(name)) => fields.report(name, "must be left out beside request; send one form or the other"),
        // The store takes the figures from the problem's version.
        (None, Some(_)) => {
            let text = short_form::read(fields)?.text();
            return Some(CheckedRequest { sorted: text.clone(), text, figures: [0; 3], warnings: Vec::new() });
        }
        (Some(raw), None) => match JudgeRequest::parse(raw.get().as_bytes()) {
            Ok(JudgeRequest { text, sorted, facts, warnings }) => {
                let figures = [facts.cases, facts.cpu_time_ms, facts.compile_time_ms];
                return Some(CheckedRequest { text, sorted, figures, warnings });
            }
            Err(problems) => {
                let prefix = fields.path_of("request");
                fields.report_all(problems.into_iter().map(|problem| InvalidField::below(&prefix, problem)).collect());
            }
        },
    }
    None
}

/// Names the schema that is derived from the rules of a request.
#[derive(ToSchema)]
#[schema(as = JudgeRequest)]
pub struct RequestSchema {}

#[cfg(test)]
mod tests {
    use super::*;

    fn hash(new: &NewSubmission) -> [u8; 32] {
        new.hash_with(&new.request)
    }

    fn base() -> NewSubmission {
        NewSubmission {
            id: SubmissionId(Uuid::nil()),
            idempotency_key: "k".to_owned(),
            content_hash: [0; 32],
            external_id: None,
            user_id: "u".to_owned(),
            problem_id: "p".to_owned(),
            contest_id: None,
            course_id: None,
            lane: "default".to_owned(),
            request: "{}".to_owned(),
            case_count: 1,
            cpu_time_ms: 1,
            compile_time_ms: 1,
            options: SubmitOptions::default(),
            warnings: Vec::new(),
        }
    }

    #[test]
    fn every_field_of_a_submission_is_in_its_hash() {
        let some = || Some("x".to_owned());
        let others = [
            NewSubmission { external_id: some(), ..base() },
            NewSubmission { user_id: "x".to_owned(), ..base() },
            NewSubmission { problem_id: "x".to_owned(), ..base() },
            NewSubmission { contest_id: some(), ..base() },
            NewSubmission { course_id: some(), ..base() },
            NewSubmission { lane: "x".to_owned(), ..base() },
            NewSubmission { request: "x".to_owned(), ..base() },
            NewSubmission { problem_id: "pu".to_owned(), user_id: String::new(), ..base() },
            base(),
        ];
        let hashes: std::collections::HashSet<[u8; 32]> = others.iter().map(hash).collect();
        assert_eq!(hashes.len(), others.len());
    }

    #[test]
    fn the_hash_does_not_depend_on_the_key_or_the_id() {
        let other = NewSubmission { id: SubmissionId(Uuid::max()), idempotency_key: "other".to_owned(), ..base() };
        assert_eq!(hash(&base()), hash(&other));
    }

    #[test]
    fn the_problems_of_a_request_are_bounded_and_the_rest_is_counted() {
        let cases = vec!["{}"; 5_000].join(",");
        let request = format!("{{\"request\":{{\"test\":{{\"cases\":[{cases}]}}}}}}");
        let raw: Box<RawValue> = serde_json::from_str(&format!("{{\"items\":[{request},{request}]}}")).expect("JSON");
        for (at, item) in batch(&raw, &[]).expect("two items").into_iter().enumerate() {
            let problems = item.expect_err("refused");
            assert_eq!(problems.len(), ITEM_PROBLEMS_MAX + 1);
            assert_eq!(problems[ITEM_PROBLEMS_MAX].path, format!("$.items[{at}]"));
        }
        let raw: Box<RawValue> = serde_json::from_str(&request).expect("JSON");
        let problems = single(&raw, Ok("k".to_owned()), &[]).expect_err("refused");
        assert_eq!(problems.len(), PROBLEMS_MAX + 1);
    }

    #[test]
    fn keys_are_visible_ascii() {
        for bad in ["", " ", "a b", "é", "a\n", &"k".repeat(256)] {
            assert!(key_problem(bad).is_some(), "{bad:?}");
        }
        assert_eq!(key_problem(&"~".repeat(255)), None);
    }
}
