//! What a dry run of a command on a selection returns.

use judge_relay_operations::InvalidField;
use judge_relay_operations::operator::rejudge::below_patch;
use judge_relay_operations::operator::rejudge_batches::BatchPreview;
use judge_relay_operations::reports::submissions::SubmissionSummary;
use judge_relay_store::reports::selection::{Group, Preview};
use serde::Serialize;
use utoipa::ToSchema;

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
    /// Only for a rejudge batch: how many of the first 10,000 were imported without a source. Their items will fail.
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

impl From<Preview> for PreviewAnswer {
    fn from(found: Preview) -> PreviewAnswer {
        BatchPreview { found, queued: None, patch: None }.into()
    }
}

impl From<BatchPreview> for PreviewAnswer {
    fn from(BatchPreview { found, queued, patch }: BatchPreview) -> PreviewAnswer {
        PreviewAnswer {
            dry_run: true,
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
            patch: patch.map(|check| PatchAnswer {
                checked: check.checked,
                failed: check.failed,
                problems: below_patch(check.problems),
            }),
        }
    }
}
