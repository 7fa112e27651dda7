//! Fetches what the difference between two versions needs, for uploads, reports and rejudges.

use std::sync::Arc;

use judge_relay_judging::problem::difference::{self, Change, FileSummary, Side};
use judge_relay_package::Package;
use judge_relay_store::operator::rejudge_batches::replacements::ReplacedVersion;
use judge_relay_store::problems::{self, Version};
use uuid::Uuid;

use super::cases::TestData;
use crate::{Outcome, Session};

/// The steps of a batch that get their changes. Each takes six statements, and a batch's page is refreshed often.
const STEPS_MAX: usize = 20;

/// The changes between two stored versions.
pub(super) async fn between(session: Session<'_>, old: &Version, new: &Version) -> Outcome<Vec<Change>> {
    let files = stored_files(session, new).await?;
    since(session, old, Side { definition: &new.definition, details: &new.details, files: files.as_deref() }).await
}

/// The changes that an upload makes to a stored version.
pub(super) async fn of_upload(session: Session<'_>, old: &Version, new: &Arc<Package>) -> Outcome<Vec<Change>> {
    let files = TestData::of_upload(session, new).await?.zip.summaries();
    since(session, old, Side { definition: &new.definition, details: &new.details, files: Some(&files) }).await
}

/// Adds their changes to the steps of a rejudge batch.
pub(crate) async fn describe(session: Session<'_>, steps: &mut [ReplacedVersion]) -> Outcome<()> {
    for step in steps.iter_mut().take(STEPS_MAX) {
        let old = stored(session, step.before.id).await?;
        let new = stored(session, step.after.id).await?;
        if let Some((old, new)) = old.zip(new) {
            step.changes = Some(between(session, &old, &new).await?);
        }
    }
    Ok(())
}

async fn stored(session: Session<'_>, id: Uuid) -> Outcome<Option<Version>> {
    session.store(async { problems::version(&mut *session.pool.get().await?, id).await }).await
}

async fn since(session: Session<'_>, old: &Version, new: Side<'_>) -> Outcome<Vec<Change>> {
    let files = stored_files(session, old).await?;
    Ok(difference::between(Side { definition: &old.definition, details: &old.details, files: files.as_deref() }, new))
}

async fn stored_files(session: Session<'_>, version: &Version) -> Outcome<Option<Vec<[FileSummary; 2]>>> {
    Ok(TestData::open(session, version).await?.map(|data| data.zip.summaries()))
}
