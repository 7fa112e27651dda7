//! The selection of submissions in a command's body, and the preview that a dry run returns.

use chrono::{DateTime, Utc};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_operations::submissions::SubmissionSummary;
use judge_relay_operations::submissions::body::Scope;
use judge_relay_protocol::Verdict;
use judge_relay_store::selection::{self, Group, Selection};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::typed;
use crate::Api;
use crate::error::ApiError;
use crate::paging::SECONDS_RULE;

/// Maximum number of ids in a selection.
const IDS_MAX: usize = 5_000;

/// Conditions on submissions.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SelectionBody {
    /// These, at most 5000.
    #[schema(max_items = 5_000)]
    pub ids: Option<Vec<Uuid>>,
    /// For this problem.
    pub problem_id: Option<String>,
    /// Of this user.
    pub user_id: Option<String>,
    /// In this contest, course, or both.
    pub scope: Option<Scope>,
    /// With this external id.
    pub external_id: Option<String>,
    /// In this lane.
    pub lane: Option<String>,
    /// With this current verdict.
    pub verdict: Option<String>,
    /// In this state, `open` (pending, judging or parked) or `excluded`. If it is not given, in every state that the command is for.
    pub state: Option<String>,
    /// Pending or judging, and unchanged for longer than this many seconds.
    #[schema(minimum = 0)]
    pub stuck_seconds: Option<i32>,
    /// Submitted at this time or later.
    pub from: Option<DateTime<Utc>>,
    /// Submitted before this time.
    pub to: Option<DateTime<Utc>>,
}

/// What a command would do.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct PreviewAnswer {
    /// Always true: nothing was changed.
    pub dry_run: bool,
    /// How many submissions.
    pub count: i64,
    /// False if there are too many to count, and `count` is an estimate.
    pub is_exact: bool,
    /// Counts of the first 10,000 by state and current verdict, most frequent first.
    pub by: Vec<Group>,
    /// Only for a rejudge batch: how many of the first 10,000 were imported without a request. Their items will fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cannot_be_rejudged: Option<i64>,
    /// The newest few of them.
    pub examples: Vec<SubmissionSummary>,
    /// Only for a rejudge batch with a verdict filter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queued: Option<QueuedAnswer>,
    /// Only for a rejudge batch with a patch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch: Option<PatchAnswer>,
}

/// The result of trying a patch on the newest 200 matches. If it fits none of them, the answer is a 422 instead.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct PatchAnswer {
    /// The number of requests that it was tried on.
    pub checked: usize,
    /// The number of those that it makes invalid. Their items would fail.
    pub failed: usize,
    /// The first distinct problems.
    pub problems: Vec<InvalidField>,
}

/// Unfinished submissions that match all conditions but the verdict. Unless they are included, they are judged with the old tests.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct QueuedAnswer {
    /// How many submissions.
    pub count: i64,
    /// False: `count` is an estimate.
    pub is_exact: bool,
    /// Would the batch rejudge them? Then the preview's own `count` and `by` contain them.
    pub included: bool,
    /// The newest of them, at most 100.
    pub examples: Vec<SubmissionSummary>,
}

impl PreviewAnswer {
    pub fn of(found: selection::Preview, queued: Option<selection::queued::Queued>) -> PreviewAnswer {
        PreviewAnswer {
            dry_run: true,
            patch: None,
            count: found.total.count,
            is_exact: found.total.is_exact,
            by: found.by,
            cannot_be_rejudged: found.without_request,
            examples: found.examples.into_iter().map(SubmissionSummary::from).collect(),
            queued: queued.map(|queued| QueuedAnswer {
                count: queued.total.count,
                is_exact: queued.total.is_exact,
                included: queued.included,
                examples: queued.examples.into_iter().map(SubmissionSummary::from).collect(),
            }),
        }
    }
}

/// Previews the submissions that a command would affect.
pub async fn preview(api: &Api, tenant: &str, selection: &Selection) -> Result<PreviewAnswer, ApiError> {
    Ok(PreviewAnswer::of(api.store(selection::preview(&api.pool, tenant, selection)).await?, None))
}

/// Reads the field `selection`, which must be there and name at least one condition.
pub fn selection_of(fields: &mut Fields<'_>, lanes: &[String]) -> Option<Selection> {
    let raw = fields.required_raw("selection")?;
    let known = [
        "ids",
        "problem_id",
        "user_id",
        "scope",
        "external_id",
        "lane",
        "verdict",
        "state",
        "stuck_seconds",
        "from",
        "to",
    ];
    let mut inner = match Fields::of(raw, &fields.path_of("selection"), &known) {
        Ok(inner) => inner,
        Err(problem) => {
            fields.report_all(vec![problem]);
            return None;
        }
    };
    let ids: Option<Vec<Uuid>> = typed(&mut inner, "ids", "must be a list of ids");
    if ids.as_ref().is_some_and(|ids| !(1..=IDS_MAX).contains(&ids.len())) {
        inner.report("ids", format!("must have 1 to {IDS_MAX} items"));
    }
    let (contest_id, course_id) = scope(&mut inner);
    let time = "must be a time with its offset: 2030-01-31T12:00:00Z";
    let selection = Selection {
        ids,
        problem_id: inner.id("problem_id"),
        user_id: inner.id("user_id"),
        contest_id,
        course_id,
        external_id: inner.id("external_id"),
        lane: word(&mut inner, "lane", &lanes.iter().map(String::as_str).collect::<Vec<_>>()),
        verdict: word(&mut inner, "verdict", &Verdict::ALL.map(Verdict::as_str)),
        state: word(&mut inner, "state", &selection::states()),
        stuck_seconds: typed(&mut inner, "stuck_seconds", SECONDS_RULE),
        from: typed(&mut inner, "from", time),
        to: typed(&mut inner, "to", time),
    };
    if selection.stuck_seconds.is_some_and(|seconds| seconds < 0) {
        inner.report("stuck_seconds", SECONDS_RULE);
    }
    let problems = inner.into_problems();
    if problems.is_empty() && selection.is_everything() {
        fields.report("selection", "must name at least one condition");
    }
    fields.report_all(problems);
    Some(selection)
}

fn scope(fields: &mut Fields<'_>) -> (Option<String>, Option<String>) {
    let Some(raw) = fields.raw("scope") else { return (None, None) };
    match Fields::of(raw, &fields.path_of("scope"), &["contest", "course"]) {
        Ok(mut inner) => {
            let found = (inner.id("contest"), inner.id("course"));
            fields.report_all(inner.into_problems());
            found
        }
        Err(problem) => {
            fields.report_all(vec![problem]);
            (None, None)
        }
    }
}

fn word(fields: &mut Fields<'_>, name: &str, words: &[&str]) -> Option<String> {
    let word = fields.text(name)?;
    if !words.contains(&&*word) {
        fields.report(name, format!("must be one of: {}", words.join(", ")));
    }
    Some(word)
}
