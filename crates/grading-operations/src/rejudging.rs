//! Rejudges the problem's outdated submissions in the course, before they are graded.

use judge_relay_operations::common::creation::Created;
use judge_relay_operations::common::retry::{again, operate_again, until};
use judge_relay_operations::operator::rejudge_batches::{self, CreateBatch};
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::states::BatchState;
use judge_relay_store::reports::selection::Selection;

use super::options::Progress;
use super::run::Run;
use super::store::standings;

/// A selection may name so many submissions.
const BATCH_SIZE: u16 = 5_000;

/// Returns once each rejudge has begun. It spares the verdicts that the teacher has kept.
pub(super) async fn start(run: &Run<'_>) -> Outcome<()> {
    let Session { pool, tenant, .. } = run.session;
    let outdated = again(async || standings::outdated(pool, tenant, &run.filter).await).await?;
    for ids in outdated.chunks(BATCH_SIZE.into()) {
        let command = CreateBatch {
            selection: Selection {
                ids: Some(ids.to_vec()),
                problem_id: run.filter.problem_id.clone(),
                outdated: Some(true),
                ..Selection::default()
            },
            reason: Some(format!("grading of {:.100}", run.options.template.problem)),
            open_max: Some(BATCH_SIZE.into()),
            ..CreateBatch::default()
        };
        let key = uuid::Uuid::now_v7().to_string();
        let create = async || rejudge_batches::create(run.session, command.clone().into(), Ok(Some(key.clone()))).await;
        let Created::Stored { row, .. } = operate_again(create).await? else { continue };
        let has_begun = async || {
            let batch = rejudge_batches::read(run.session, row.id).await?;
            let is_starting = batch.selected_at.is_none() || batch.items.waiting > 0;
            Ok((batch.state != BatchState::Running || !is_starting).then_some(()))
        };
        until(has_begun, async || run.report(Progress::Waiting(ids[0]))).await?;
    }
    Ok(())
}
