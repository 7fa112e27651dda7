//! Rejudges the problem's outdated submissions in a grading's course or contest.

use judge_relay_operations::common::creation::Created;
use judge_relay_operations::common::retry::{again, operate_again, until};
use judge_relay_operations::operator::rejudge_batches::{self, CreateBatch};
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::states::BatchState;
use judge_relay_store::reports::selection::Selection;
use uuid::Uuid;

use super::options::{Observer, Progress};
use super::store::standings;
use super::stored::GradingKey;

/// A selection may name so many submissions.
const BATCH_SIZE: u16 = 5_000;

/// Returns the submissions once each rejudge has begun. It spares the verdicts that the teacher has kept.
pub(super) async fn start(session: Session<'_>, key: &GradingKey, observer: Observer<'_>) -> Outcome<Vec<Uuid>> {
    let Session { pool, tenant, .. } = session;
    let filter = key.result_filter();
    let outdated = again(async || standings::outdated(pool, tenant, &filter).await).await?;
    for ids in outdated.chunks(BATCH_SIZE.into()) {
        let command = CreateBatch {
            selection: Selection {
                ids: Some(ids.to_vec()),
                problem_id: filter.problem_id.clone(),
                outdated: Some(true),
                ..Selection::default()
            },
            reason: Some(format!("grading of {:.100}", key.problem_id)),
            open_max: Some(BATCH_SIZE.into()),
            ..CreateBatch::default()
        };
        let key = Uuid::now_v7().to_string();
        let create = async || rejudge_batches::create(session, command.clone().into(), Ok(Some(key.clone()))).await;
        let Created::Stored { row, .. } = operate_again(create).await? else { continue };
        let has_begun = async || {
            let batch = rejudge_batches::read(session, row.id).await?;
            let is_starting = batch.selected_at.is_none() || batch.items.waiting > 0;
            Ok((batch.state != BatchState::Running || !is_starting).then_some(()))
        };
        until(has_begun, async || observer(Progress::Waiting(ids[0]))).await?;
    }
    Ok(outdated)
}

/// Returns once none of these submissions is waiting for a verdict. Any of them may prove the problem, even if it isn't
/// in the download.
pub(super) async fn wait(session: Session<'_>, ids: &[Uuid], observer: Observer<'_>) -> Outcome<()> {
    let pending = async || standings::pending(session.pool, ids).await;
    let explain = async || {
        if let Some(id) = pending().await.unwrap_or_default().first() {
            observer(Progress::Waiting(*id));
        }
    };
    until(async || Ok(pending().await?.is_empty().then_some(())), explain).await
}
