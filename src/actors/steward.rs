//! Steward: does to this process's actors what operators have ordered, and tells the other processes' callers how they are.
//!
//! Boundary: an operator's word → this process.
//! Takes: orders to this process that it has not obeyed.
//! Leaves: the actor restarted, or failed on purpose; the order marked; how all actors are, in this process's row.
//! If it dies here: the next pass marks what was obeyed, and obeys the rest.
//! Poison: an order that this version or configuration does not know is marked and not obeyed.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;
use uuid::Uuid;

use super::Engine;
use super::periodic::{Periodic, Schedule};
use crate::store::instances::actors::{
    self as store, ActorAction, ActorSnapshot, PendingCommand, ReportedFailure, ReportedPass,
};
use crate::supervision::{ActorStatus, Fault, PassOutcome, Progress, Registry};

/// The actor's name.
pub const NAME: &str = "Steward";
/// Between two looks for orders.
const EVERY: Duration = Duration::from_millis(500);
/// How the actors are is told at least so often, and at once when one of them failed, was restarted, or began or ceased to err.
const TELL_EVERY: Duration = Duration::from_secs(5);
/// What an error or a failure says is cut after so many characters.
const TEXT_MAX: usize = 500;

/// The actor.
pub struct Steward {
    engine: Arc<Engine>,
    registry: Registry,
    /// Obeyed, and not marked as far as is known.
    executed: Arc<Mutex<HashSet<Uuid>>>,
    told: Option<(Instant, Vec<Essence>)>,
}

/// What of an actor is told at once when it changes: state, restarts, whether its passes err or something hinders it.
type Essence = (String, u64, bool, bool);

impl Periodic for Steward {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(Duration::from_secs(1));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let pool = &self.engine.pool;
        let orders = store::pending_commands(pool, self.engine.instance).await?;
        for order in &orders {
            if self.executed().insert(order.id) {
                self.obey(order);
            }
        }
        if !orders.is_empty() {
            let ids: Vec<Uuid> = orders.iter().map(|order| order.id).collect();
            store::acknowledge(pool, &ids).await?;
            self.executed().retain(|id| !ids.contains(id));
        }
        self.tell().await?;
        Ok(if orders.is_empty() { Progress::Idle } else { Progress::Done })
    }
}

impl Steward {
    /// Makes the Stewards for the actors of this registry. They share the executed commands, so that a command to restart the Steward
    /// itself is executed only once, too.
    pub fn factory(registry: Registry) -> impl Fn(Arc<Engine>) -> Steward {
        let executed = Arc::default();
        move |engine| Steward { engine, registry: registry.clone(), executed: Arc::clone(&executed), told: None }
    }

    fn executed(&self) -> MutexGuard<'_, HashSet<Uuid>> {
        self.executed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn obey(&self, order: &PendingCommand) {
        let PendingCommand { actor, action, .. } = order;
        let fault = match action {
            Some(ActorAction::Restart) => None,
            Some(ActorAction::Panic) => Some(Fault::Panic),
            Some(ActorAction::Stop) => Some(Fault::Stop),
            Some(ActorAction::Hang) => Some(Fault::Hang),
            None => return log::warn!("an order for {actor} is of a newer version and is not obeyed"),
        };
        let is_known = match fault {
            Some(_) if !self.engine.config.drills => {
                return log::warn!("{actor} is not made to fail on purpose: JUDGE_RELAY_DRILLS is not set");
            }
            Some(fault) => self.registry.inject(actor, fault),
            None => self.registry.restart(actor),
        };
        if is_known {
            log::info!("{actor}: {action:?}, as an operator ordered");
        } else {
            log::warn!("an operator's order names {actor}, which this process does not have");
        }
    }

    async fn tell(&mut self) -> anyhow::Result<()> {
        let actors: Vec<ActorSnapshot> = self.registry.snapshot().into_iter().map(told).collect();
        let essence = |actor: &ActorSnapshot| {
            (actor.state.clone(), actor.restarts, actor.consecutive_errors > 0, actor.hindrance.is_some())
        };
        let essence: Vec<Essence> = actors.iter().map(essence).collect();
        let is_known = self.told.as_ref().is_some_and(|(at, before)| at.elapsed() < TELL_EVERY && *before == essence);
        if !is_known
            && store::report(&self.engine.pool, self.engine.instance, self.engine.config.drills, &actors).await?
        {
            self.told = Some((Instant::now(), essence));
        }
        Ok(())
    }
}

/// An actor as it is told of: in words that any version reads, and without secrets.
pub fn told(status: ActorStatus) -> ActorSnapshot {
    let word = |value: serde_json::Value| value.as_str().unwrap_or("unknown").to_owned();
    let failure = |failure: crate::supervision::FailureStatus| ReportedFailure {
        kind: word(serde_json::json!(failure.kind)),
        text: shown(&failure.text),
        at: failure.at,
    };
    let pass = |pass: crate::supervision::PassStatus| {
        let (outcome, error) = match pass.outcome {
            PassOutcome::Progress => ("progress", None),
            PassOutcome::Idle => ("idle", None),
            PassOutcome::Error(error) => ("error", Some(shown(&error))),
        };
        ReportedPass { outcome: outcome.to_owned(), error, at: pass.at }
    };
    ActorSnapshot {
        name: status.name,
        state: word(serde_json::json!(status.state)),
        waits_for: status.waits_for,
        hindrance: status.hindrance.as_deref().map(shown),
        restarts: status.restarts,
        last_failure: status.last_failure.map(failure),
        last_pass: status.last_pass.map(pass),
        consecutive_errors: status.consecutive_errors,
    }
}

/// What an error said, fit for a table that many may read: no user info of an address, nothing that jsonb refuses, no novel.
pub(crate) fn shown(text: &str) -> String {
    let mut parts = text.split("://");
    let mut shown = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|character: char| character.is_whitespace() || "/\"'".contains(character));
        let authority = &part[..end.unwrap_or(part.len())];
        let rest = authority.rfind('@').map_or(part, |at| &part[at..]);
        shown.push_str("://");
        shown.push_str(rest);
    }
    shown.chars().map(|character| if character.is_control() { ' ' } else { character }).take(TEXT_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_an_error_says_is_shown_without_secrets_and_without_end() {
        let text = "no connection to postgres://judge:pass@word@db/x, nor redis://:secret@redis:6379/0\u{0}";
        assert_eq!(shown(text), "no connection to postgres://@db/x, nor redis://@redis:6379/0 ");
        assert_eq!(shown("plain, user@host"), "plain, user@host");
        assert_eq!(shown(&"ä".repeat(9_999)).chars().count(), TEXT_MAX);
    }
}
