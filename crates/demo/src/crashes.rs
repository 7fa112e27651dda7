//! The demo's crashes: the service is killed, and then each core actor panics.
//!
//! The kill comes first. The new process then takes over the old one's work while its actors panic, which saves time,
//! and its page Actors still shows those panics to a visitor.

use std::time::Instant;

use anyhow::{Context, ensure};
use judge_relay_lab::drill::fail_actor;
use judge_relay_operations::operator::actor_jobs::ActorJob;
use judge_relay_stack::PrivateStack;
use judge_relay_stack::probe::is_ready;
use judge_relay_store::Pool;
use judge_relay_store::delivery::instances::actors::{self, ActorAction, CommandRequest};
use serde::Serialize;
use uuid::Uuid;

use super::progress::Display;
use super::{LOOK_EVERY, STANDSTILL};

/// What died, and when it was back.
#[derive(Debug, Serialize)]
pub struct Crash {
    /// An actor's name, or `the service`.
    pub what: String,
    /// `panicked` or `was killed`.
    pub how: &'static str,
    pub back_after_seconds: f64,
}

/// Causes the crashes, one after the other. Errors: something does not come back.
pub async fn cause_all(stack: &mut PrivateStack, pool: &Pool, display: &Display) -> anyhow::Result<Vec<Crash>> {
    let killed = until_reported(pool, None).await?;
    display.say("killing the service with SIGKILL");
    let mut crashes = vec![kill_service(stack).await?];
    let instance = until_reported(pool, Some(killed)).await?.to_string();
    for actor in ActorJob::CORE.map(ActorJob::actor) {
        display.say(&format!("making {actor} panic"));
        let command =
            CommandRequest { actor: &actor, instance: Some(&instance), action: ActorAction::Panic, by: "demo" };
        let back = fail_actor(pool, stack.address(), &command).await.with_context(|| format!("panic of {actor}"))?;
        crashes.push(Crash { what: actor, how: "panicked", back_after_seconds: back.as_secs_f64() });
    }
    Ok(crashes)
}

async fn kill_service(stack: &mut PrivateStack) -> anyhow::Result<Crash> {
    let killed_at = Instant::now();
    stack.kill_and_restart_service()?;
    while !is_ready(stack.address()).await.unwrap_or(false) {
        ensure!(killed_at.elapsed() < STANDSTILL, "the service is not back {STANDSTILL:?} after it was killed");
        tokio::time::sleep(LOOK_EVERY).await;
    }
    let back_after_seconds = killed_at.elapsed().as_secs_f64();
    Ok(Crash { what: "the service".to_owned(), how: "was killed", back_after_seconds })
}

/// The id of the service's process, once it has reported its actors. A killed one stays listed for some seconds.
async fn until_reported(pool: &Pool, killed: Option<Uuid>) -> anyhow::Result<Uuid> {
    let began = Instant::now();
    loop {
        let mut processes = actors::list(pool).await?.into_iter();
        if let Some(process) = processes.find(|one| Some(one.instance_id) != killed && !one.actors.is_empty()) {
            return Ok(process.instance_id);
        }
        ensure!(began.elapsed() < STANDSTILL, "the service has not reported its actors after {STANDSTILL:?}");
        tokio::time::sleep(LOOK_EVERY).await;
    }
}
