//! Holds back jobs and webhooks while the database may be a copy: this replica's address is new to it, and either
//! all of the replica's keys are new too, or the rows came from another database.

use std::sync::atomic::Ordering;
use std::time::Duration;

use judge_relay_base::environment::hostname;
use judge_relay_base::telemetry::METRICS;
use judge_relay_store::StoreResult;
use judge_relay_store::db::connect::ReadyConnection;
use judge_relay_store::delivery::instances;
use judge_relay_store::recovery::copies::decision;

use crate::actors::Engine;

const ASK_EVERY: Duration = Duration::from_secs(1);
pub(super) const MAY_BE_COPY: &str = "jobs and webhooks wait: BASE_URL is new, and the database or all callback keys have changed \
     too, so this may be a copy. Run `judge-relay database original` or `judge-relay database copy`";

/// Call it before the first pass of any actor.
pub(super) async fn check(engine: &Engine, session: &mut ReadyConnection) -> StoreResult<()> {
    let callbacks = &engine.config.callbacks;
    let is_accepted = decision::admit(session, &callbacks.base_url, &callbacks.keys).await?;
    set_waiting(engine, !is_accepted);
    if !is_accepted {
        log::error!("{MAY_BE_COPY}");
    }
    Ok(())
}

/// Returns when this replica is accepted.
pub(super) async fn wait(engine: &Engine) {
    while engine.awaits_decision() {
        match ask(engine).await {
            Ok(true) => {
                log::info!("an operator has decided about the database; jobs and webhooks continue");
                set_waiting(engine, false);
                return engine.addresses.dispatcher.wake();
            }
            Ok(false) => {}
            Err(error) => log::debug!("cannot read the decision about the database: {error}"),
        }
        tokio::time::sleep(ASK_EVERY).await;
    }
}

async fn ask(engine: &Engine) -> StoreResult<bool> {
    // The first heartbeat may not have created the replica's row yet.
    instances::heartbeat(&engine.pool, engine.instance, &hostname()).await?;
    let (callbacks, mut connection) = (&engine.config.callbacks, engine.pool.get().await?);
    let is_accepted = decision::admit(&mut connection, &callbacks.base_url, &callbacks.keys).await?;
    decision::set_waiting(&mut connection, engine.instance, !is_accepted).await?;
    Ok(is_accepted)
}

fn set_waiting(engine: &Engine, is_waiting: bool) {
    engine.may_be_copy.store(is_waiting, Ordering::Relaxed);
    METRICS.awaits_copy_decision.set(i64::from(is_waiting));
}
