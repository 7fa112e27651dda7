//! Redrive, cancel, exclude and include of a selection of submissions, one page per call.

use judge_relay_protocol::SubmissionId;
use judge_relay_store::StoreResult;
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::transitions::Withdrawn;
use judge_relay_store::operator::cancel;
use judge_relay_store::operator::exclusions::{self, ExclusionChange};
use judge_relay_store::operator::redrive::{self, Redriven, TOGETHER_MAX};
use judge_relay_store::reports::selection::{self as store, Selection, StateRow, narrowing};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::common::command::{Input, Validation};
use crate::delivery::lanes;
use crate::operator::preview::PreviewAnswer;
use crate::reports::submissions::selection;
use crate::{Outcome, Session, command};

command! {
    /// A request to act on many submissions.
    #[schema(as = ManyBody)]
    pub struct ChangeMany {
        /// The submissions to act on. You must specify at least one condition, and a submission must match all of them.
        pub selection: Selection,
        /// Only show which submissions would be affected.
        pub dry_run: Option<bool>,
        /// The `next` value from the previous response.
        pub after: Option<Uuid>,
    }
}

command! {
    /// A request to exclude or include many submissions.
    #[schema(as = ExclusionsBody)]
    pub struct SetManyExcluded {
        /// The submissions to act on. You must specify at least one condition, and a submission must match all of them.
        pub selection: Selection,
        /// The reason, in up to 128 characters.
        pub reason: Option<String>,
        /// Only show which submissions would be affected.
        pub dry_run: Option<bool>,
        /// The `next` value from the previous response.
        pub after: Option<Uuid>,
    }
}

/// The response, which is either an outcome or a preview.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(untagged)]
pub enum ManyOrPreview {
    /// It was done.
    Done(ManyAnswer),
    /// It was a dry run.
    Preview(PreviewAnswer),
}

/// The outcome of a bulk command.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ManyAnswer {
    /// Always false.
    pub dry_run: bool,
    /// The number of submissions that were changed.
    pub done: usize,
    /// The submissions that were rejected, each with the reason.
    pub refused: Vec<Refused>,
    /// The outcome for each submission.
    pub items: Vec<SubmissionOutcome>,
    /// To continue, resend the request with this value as `after`. Null if there aren't any submissions left.
    pub next: Option<Uuid>,
}

/// A submission that was left unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Refused {
    /// The submission.
    pub id: Uuid,
    /// The reason.
    pub reason: String,
}

/// What a command did to one submission.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SubmissionOutcome {
    /// The submission.
    pub id: Uuid,
    /// `redriven`, `released`, `cancelled`, `excluded`, `included`, `refused` or `not_found`.
    #[schema(example = "redriven")]
    pub outcome: String,
    /// Why it was rejected.
    pub reason: Option<String>,
    /// After a cancellation, the generation that won't be judged.
    pub cancelled_generation: Option<i32>,
    /// After a cancellation, `cancelled`, or `judged` if the previous verdict still stands.
    pub state: Option<String>,
}

impl SubmissionOutcome {
    pub fn new(id: SubmissionId, outcome: &str) -> Self {
        Self { id: id.0, outcome: outcome.to_owned(), reason: None, cancelled_generation: None, state: None }
    }

    pub fn refused(id: SubmissionId, reason: String) -> Self {
        Self { reason: Some(reason), ..Self::new(id, "refused") }
    }

    pub fn redriven(id: SubmissionId, redriven: Redriven) -> Self {
        Self::new(id, redriven.outcome())
    }

    pub fn cancelled(id: SubmissionId, Withdrawn { generation, left }: Withdrawn) -> Self {
        Self {
            cancelled_generation: Some(generation.0),
            state: Some(left.state.to_string()),
            ..Self::new(id, "cancelled")
        }
    }
}

/// Sends the parked submissions of a selection again.
pub async fn redrive(session: Session<'_>, input: Input<ChangeMany>) -> Outcome<ManyOrPreview> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let page = input.validated(|command, validation| validate(command, Some("parked"), &lanes, validation))?;
    apply(session, page, store::Accepted::All, SubmissionOutcome::redriven, async |ids, target| {
        redrive::redrive(pool, ids, &redrive::RedriveOrder { tenant, by, action: "submissions.redrive", target }).await
    })
    .await
}

/// Cancels the open submissions of a selection.
pub async fn cancel(session: Session<'_>, input: Input<ChangeMany>) -> Outcome<ManyOrPreview> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let mut page = input.validated(|command, validation| validate(command, Some("open"), &lanes, validation))?;
    if page.selection.ids.is_some() && !page.dry_run {
        // A named submission that has finished is refused with a reason, instead of being passed over.
        page.default_state = None;
    }
    apply(session, page, store::Accepted::All, SubmissionOutcome::cancelled, async |ids, target| {
        cancel::cancel_many(pool, tenant, ids, by, target).await
    })
    .await
}

/// Takes the submissions of a selection out of the counters, or counts them again.
pub async fn set_excluded(
    session: Session<'_>,
    change: ExclusionChange,
    input: Input<SetManyExcluded>,
) -> Outcome<ManyOrPreview> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let (page, reason) = input.validated(|SetManyExcluded { selection, reason, dry_run, after }, validation| {
        validation.id("$.reason", reason.as_deref());
        (validate(ChangeMany { selection, dry_run, after }, change.default_state(), &lanes, validation), reason)
    })?;
    let describe = |id, ()| SubmissionOutcome::new(id, change.outcome());
    apply(session, page, change.accepted(), describe, async |ids, target| {
        let command = exclusions::ExclusionOrder { change, tenant, by, reason: reason.as_deref(), target };
        exclusions::change(pool, ids, &command).await
    })
    .await
}

struct RequestedPage {
    selection: Selection,
    /// For a selection without a state: the one that the command applies to.
    default_state: Option<&'static str>,
    dry_run: bool,
    after: Option<Uuid>,
}

fn validate(
    command: ChangeMany,
    default_state: Option<&'static str>,
    lanes: &[String],
    validation: &mut Validation,
) -> RequestedPage {
    let selection = selection::validate(command.selection, lanes, validation);
    RequestedPage { selection, default_state, dry_run: command.dry_run.unwrap_or(false), after: command.after }
}

/// `change` gets the submissions of the page, and their description for the audit log.
async fn apply<T>(
    session: Session<'_>,
    RequestedPage { mut selection, default_state, dry_run, after }: RequestedPage,
    accepted: store::Accepted,
    describe: impl Fn(SubmissionId, T) -> SubmissionOutcome,
    change: impl AsyncFnOnce(&[SubmissionId], &str) -> StoreResult<Vec<Answered<T>>>,
) -> Outcome<ManyOrPreview> {
    let requested_state = selection.state.clone();
    selection.state = selection.state.or_else(|| default_state.map(str::to_owned));
    selection::require_index(session, &selection).await?;
    if dry_run {
        let narrowed = session.store(narrowing::to_matches(session.pool, session.tenant, &selection, accepted)).await?;
        let mut preview = session.store(store::preview_of(session.pool, session.tenant, &narrowed, accepted)).await?;
        preview.narrowed = Some(Box::new(Selection { state: requested_state, ..narrowed }));
        return Ok(ManyOrPreview::Preview(PreviewAnswer::of(preview, None, None)));
    }
    let limit = i64::try_from(TOGETHER_MAX).unwrap_or(i64::MAX);
    let page =
        session.store(store::page_of::<StateRow>(session.pool, session.tenant, &selection, after, limit)).await?;
    let ids: Vec<SubmissionId> =
        page.rows.iter().filter(|row| selection.commands(row.state)).map(|row| SubmissionId(row.id)).collect();
    let has_conditions = !Selection { ids: None, state: requested_state, ..selection.clone() }.is_everything();
    let target = match selection.ids.take() {
        Some(ids) if !has_conditions => format!("{} submissions", ids.len()),
        _ => serde_json::to_string(&selection).unwrap_or_default(),
    };
    let answers = if ids.is_empty() { Vec::new() } else { session.store(change(&ids, &target)).await? };
    let mut all = ManyAnswer { dry_run: false, done: 0, refused: Vec::new(), items: Vec::new(), next: page.next };
    for (id, answer) in ids.into_iter().zip(answers) {
        all.items.push(match answer {
            Answered::Done(done) => {
                all.done += 1;
                describe(id, done)
            }
            Answered::Refused(reason) => {
                all.refused.push(Refused { id: id.0, reason: reason.clone() });
                SubmissionOutcome::refused(id, reason)
            }
            Answered::Missing => SubmissionOutcome::new(id, "not_found"),
        });
    }
    Ok(ManyOrPreview::Done(all))
}
