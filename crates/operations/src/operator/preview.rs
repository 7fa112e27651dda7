//! What a dry run of a command on a selection returns.

use judge_relay_store::operator::rejudge_batches::patch_check::PatchCheck;
use judge_relay_store::reports::selection::queued::Queued;
use judge_relay_store::reports::selection::{Group, Preview, Selection};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::rejudge::below_patch;
use crate::InvalidField;
use crate::reports::submissions::SubmissionSummary;
use crate::reports::submissions::selection::as_body;

/// What a command would do.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PreviewAnswer {
    /// Always true, because nothing was changed.
    pub dry_run: bool,
    /// The number of submissions.
    pub count: i64,
    /// False if there are too many submissions to count, in which case `count` is an estimate.
    pub is_exact: bool,
    /// The first 10,000 submissions, counted by state and current verdict, with the largest group first.
    pub by: Vec<Group>,
    /// For a rejudge batch only: how many of the first 10,000 submissions were imported without source code. Their
    /// items will fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cannot_be_rejudged: Option<i64>,
    /// A few of the newest matching submissions.
    pub examples: Vec<SubmissionSummary>,
    /// Your selection, narrowed to this preview. To leave out submissions that arrive in the meantime, send it in place
    /// of your own. It lists their `ids`, or it has a `to` time if there are too many or if the command is a rejudge.
    /// It's omitted for a comparison.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Selection>)]
    pub selection: Option<serde_json::Value>,
    /// Only applies to a rejudge batch with a verdict filter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queued: Option<QueuedAnswer>,
    /// Only applies to a rejudge batch with a patch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch: Option<PatchAnswer>,
}

/// The result of trying a patch on the 200 newest matches. If the patch doesn't fit any of them, you get a 422 instead.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PatchAnswer {
    /// The number of requests that the patch was tried on.
    pub checked: usize,
    /// The number of requests that the patch makes invalid. Their items would fail.
    pub failed: usize,
    /// The first distinct errors that were found.
    pub problems: Vec<InvalidField>,
}

/// Unfinished submissions that match every condition except the verdict. Unless you include them, they'll be judged
/// with the old tests.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct QueuedAnswer {
    /// The number of submissions.
    pub count: i64,
    /// False if `count` is an estimate.
    pub is_exact: bool,
    /// Whether the batch would rejudge these submissions. If so, they're also included in the preview's own `count` and
    /// `by`.
    pub included: bool,
    /// Up to 100 of the newest of these submissions.
    pub examples: Vec<SubmissionSummary>,
}

impl PreviewAnswer {
    pub(super) fn of(found: Preview, queued: Option<Queued>, patch: Option<PatchCheck>) -> PreviewAnswer {
        PreviewAnswer {
            dry_run: true,
            count: found.total.count,
            is_exact: found.total.is_exact,
            by: found.by,
            cannot_be_rejudged: found.without_request,
            examples: found.examples.into_iter().map(SubmissionSummary::from).collect(),
            selection: found.narrowed.as_deref().map(as_body),
            queued: queued.map(|queued| QueuedAnswer {
                count: queued.total.count,
                is_exact: queued.total.is_exact,
                included: queued.included,
                examples: queued.examples.into_iter().map(SubmissionSummary::from).collect(),
            }),
            patch: patch.map(|check| PatchAnswer {
                checked: check.checked,
                failed: check.failed,
                problems: below_patch(check.problems),
            }),
        }
    }
}
