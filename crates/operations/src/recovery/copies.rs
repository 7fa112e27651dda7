//! An operator's answer to the question whether the database is the original or a copy.

use std::time::Duration;

use judge_relay_store::audit::Answered;
use judge_relay_store::db::migrations;
use judge_relay_store::events::webhooks::endpoints::{self, EndpointChange, Target};
use judge_relay_store::operator::cancel;
use judge_relay_store::operator::rejudge_batches::{self, Control};
use judge_relay_store::recovery::copies::decision;
use judge_relay_store::{Pool, StoreResult};
use serde::Serialize;
use serde_json::json;

use crate::{OperationError, Outcome};

const LOOK_EVERY: Duration = Duration::from_millis(250);

/// What was stopped in a copy.
#[derive(Debug, Default, Serialize)]
pub struct Stopped {
    pub disabled_endpoints: usize,
    pub paused_batches: usize,
    pub cancelled_submissions: usize,
}

/// Lets the replicas that wait continue, or else the next one that starts. Returns the hosts of those that waited.
pub async fn declare_original(pool: &Pool, by: &str, reason: Option<&str>) -> Outcome<Vec<String>> {
    require_migrated(pool).await?;
    let hosts = decision::waiting_hosts(pool).await?;
    decision::record_original(pool, by, json!({ "reason": reason })).await?;
    Ok(hosts)
}

/// Counts what [`declare_copy`] would stop.
pub async fn preview_copy(pool: &Pool) -> Outcome<Stopped> {
    require_unused(pool).await?;
    Ok(Stopped {
        disabled_endpoints: endpoints::list(pool, None).await?.len(),
        paused_batches: decision::running_batches(pool).await?.len(),
        cancelled_submissions: decision::open_submissions(pool).await?.len(),
    })
}

/// Stops the work that belongs to the original, in all tenants. Replicas continue only after the last step, so it can be repeated.
pub async fn declare_copy(pool: &Pool, by: &str, reason: Option<&str>) -> Outcome<Stopped> {
    require_unused(pool).await?;
    let mut stopped = Stopped::default();
    for endpoint in endpoints::list(pool, None).await? {
        let target = Target { tenant: &endpoint.tenant, name: &endpoint.name, by };
        stopped.disabled_endpoints += count(&endpoints::change(pool, target, &EndpointChange::Disable).await?);
    }
    for (tenant, id) in decision::running_batches(pool).await? {
        stopped.paused_batches += count(&rejudge_batches::control(pool, &tenant, id, Control::Pause, by).await?);
    }
    let open = decision::open_submissions(pool).await?;
    for chunk in open.chunk_by(|one, next| one.0 == next.0).flat_map(|all| all.chunks(cancel::TOGETHER_MAX)) {
        let ids: Vec<_> = chunk.iter().map(|(_, id)| *id).collect();
        let answers = cancel::cancel_many(pool, &chunk[0].0, &ids, by, "open submissions of a copy").await?;
        stopped.cancelled_submissions += answers.iter().map(count).sum::<usize>();
    }
    decision::record_copy(pool, by, json!({ "reason": reason, "stopped": stopped })).await?;
    Ok(stopped)
}

fn count<T>(answer: &Answered<T>) -> usize {
    usize::from(matches!(answer, Answered::Done(_)))
}

async fn require_unused(pool: &Pool) -> Outcome<()> {
    require_migrated(pool).await?;
    if is_in_use(pool).await? {
        return Err(OperationError::NotNow(
            "Replicas are working with this database, so it may be the original; nothing was changed. Check DATABASE_URL. If it is \
             the copy, stop its replicas first."
                .to_owned(),
        ));
    }
    Ok(())
}

/// A backup can be older than this version.
async fn require_migrated(pool: &Pool) -> Outcome<()> {
    if migrations::are_applied(&mut *pool.get().await?).await? {
        return Ok(());
    }
    Err(OperationError::NotNow("The database is not migrated; run `judge-relay migrate` first.".to_owned()))
}

/// A new copy has fresh heartbeats too, but they do not continue.
async fn is_in_use(pool: &Pool) -> StoreResult<bool> {
    let Some(first) = decision::working_heartbeat(pool).await? else { return Ok(false) };
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        match decision::working_heartbeat(pool).await? {
            Some(newest) if newest <= first => {}
            newest => return Ok(newest.is_some()),
        }
    }
}
