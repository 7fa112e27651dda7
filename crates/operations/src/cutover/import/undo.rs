//! Undoes one run of the import.

use judge_relay_store::cutover::imports::undo as store;
use uuid::Uuid;

use crate::common::shell;
use crate::{Outcome, Session, done};

/// Removes the submissions that a run has added, with their counters, and returns their number. A dry run only checks.
pub async fn undo(session: Session<'_>, run: Uuid, dry_run: bool) -> Outcome<usize> {
    let Session { pool, tenant, by, .. } = session;
    let answered = session.store(store::undo(pool, tenant, run, by, dry_run)).await?;
    let list = shell::command("submissions imports", tenant);
    let missing = format!("there is no such import run, or it was undone; `{list}` lists the runs");
    let removed = done(answered, "import run").map_err(|error| error.if_missing(missing))?;
    if !dry_run && let Err(error) = store::clean_up(pool, tenant, &removed).await {
        log::error!("the import is undone, but counters of zero and unused names may remain: {error}");
    }
    Ok(removed.count)
}
