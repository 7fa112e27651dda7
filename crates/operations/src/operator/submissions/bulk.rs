//! Redrive, cancel, exclude and include of a selection of submissions, one page per call.

use judge_relay_protocol::SubmissionId;
use judge_relay_store::StoreResult;
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::transitions::Withdrawn;
use judge_relay_store::operator::cancel;
use judge_relay_store::operator::exclusions::{self, ExclusionChange};
use judge_relay_store::operator::redrive::{self, Redriven, TOGETHER_MAX};
use judge_relay_store::reports::selection::{self as store, Preview, Selection, narrowing};
use uuid::Uuid;

use crate::common::command::{Input, Validation};
use crate::delivery::lanes;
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

/// The result of one call.
pub enum Bulk<T> {
    /// Of the whole selection.
    DryRun(Preview),
    /// To continue, repeat the command with `next` as `after`.
    Page { answers: Vec<(SubmissionId, Answered<T>)>, next: Option<Uuid> },
}

/// Sends the parked submissions of a selection again.
pub async fn redrive(session: Session<'_>, input: Input<ChangeMany>) -> Outcome<Bulk<Redriven>> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let page = input.validated(|command, validation| validate(command, Some("parked"), &lanes, validation))?;
    apply(session, page, store::Accepted::All, async |ids, target| {
        redrive::redrive(pool, ids, &redrive::RedriveOrder { tenant, by, action: "submissions.redrive", target }).await
    })
    .await
}

/// Cancels the open submissions of a selection.
pub async fn cancel(session: Session<'_>, input: Input<ChangeMany>) -> Outcome<Bulk<Withdrawn>> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let mut page = input.validated(|command, validation| validate(command, Some("open"), &lanes, validation))?;
    if page.selection.ids.is_some() && !page.dry_run {
        // A named submission that has finished is refused with a reason, instead of being passed over.
        page.default_state = None;
    }
    apply(session, page, store::Accepted::All, async |ids, target| {
        cancel::cancel_many(pool, tenant, ids, by, target).await
    })
    .await
}

/// Takes the submissions of a selection out of the counters, or counts them again.
pub async fn set_excluded(
    session: Session<'_>,
    change: ExclusionChange,
    input: Input<SetManyExcluded>,
) -> Outcome<Bulk<()>> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let (page, reason) = input.validated(|SetManyExcluded { selection, reason, dry_run, after }, validation| {
        validation.id("$.reason", reason.as_deref());
        (validate(ChangeMany { selection, dry_run, after }, change.default_state(), &lanes, validation), reason)
    })?;
    apply(session, page, change.accepted(), async |ids, target| {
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
    change: impl AsyncFnOnce(&[SubmissionId], &str) -> StoreResult<Vec<Answered<T>>>,
) -> Outcome<Bulk<T>> {
    let requested_state = selection.state.clone();
    selection.state = selection.state.or_else(|| default_state.map(str::to_owned));
    selection::require_index(session, &selection).await?;
    if dry_run {
        let narrowed = session.store(narrowing::to_matches(session.pool, session.tenant, &selection, accepted)).await?;
        let mut preview = session.store(store::preview_of(session.pool, session.tenant, &narrowed, accepted)).await?;
        preview.narrowed = Some(Box::new(Selection { state: requested_state, ..narrowed }));
        return Ok(Bulk::DryRun(preview));
    }
    let limit = i64::try_from(TOGETHER_MAX).unwrap_or(i64::MAX);
    let page = session.store(store::page(session.pool, session.tenant, &selection, after, limit)).await?;
    let ids: Vec<SubmissionId> =
        page.rows.iter().filter(|row| selection.commands(&row.state)).map(|row| SubmissionId(row.id)).collect();
    let has_conditions = !Selection { ids: None, state: requested_state, ..selection.clone() }.is_everything();
    let target = match selection.ids.take() {
        Some(ids) if !has_conditions => format!("{} submissions", ids.len()),
        _ => serde_json::to_string(&selection).unwrap_or_default(),
    };
    let answers = if ids.is_empty() { Vec::new() } else { session.store(change(&ids, &target)).await? };
    Ok(Bulk::Page { answers: ids.into_iter().zip(answers).collect(), next: page.next })
}
