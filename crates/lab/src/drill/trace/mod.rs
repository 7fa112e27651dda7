//! Trace validation: orders the rows that a run has left and replays them against [`crate::model`], one
//! submission at a time.
//!
//! The oracle checks the final state; this module checks that an allowed sequence of steps leads to it. Unlike the
//! oracle it uses the service's own decisions, and looks for steps that they would not have taken.

mod replay;
mod steps;
#[cfg(test)]
mod tests;

use std::collections::HashSet;

use judge_relay_config::known_variables;
use judge_relay_protocol::submission::Budget;
use judge_relay_store::{Pool, StoreResult};
pub use replay::replay;
use uuid::Uuid;

use super::oracle::Job;
use crate::model::ModelRules;
use crate::sql::histories::{self, History};

/// Submissions that are read at once.
const PAGE: i32 = 500;

/// What came of the replay.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Submissions whose every step the model allows.
    pub submissions: u64,
    /// Those steps.
    pub steps: u64,
    /// Each submission with a forbidden step, and what the model would have allowed instead.
    pub violations: Vec<String>,
}

/// Replays everything that the tables hold. `jobs` is what the controller was given: each must have been announced by a row.
///
/// # Errors
/// PostgreSQL does not answer.
pub async fn check(pool: &Pool, jobs: &[Job], rules: &ModelRules) -> StoreResult<Replayed> {
    let (mut replayed, mut announced, mut after) = (Replayed::default(), HashSet::new(), Uuid::nil());
    loop {
        let page = histories::page(pool, after, PAGE).await?;
        let Some(last) = page.last() else { break };
        after = last.id;
        page.iter().for_each(|history| replayed.note(history, rules));
        announced
            .extend(page.iter().flat_map(|one| &one.attempts).map(|attempt| attempt.judge_id.simple().to_string()));
    }
    let unannounced = jobs.iter().filter(|job| !announced.contains(&job.judge_id));
    replayed.violations.extend(unannounced.map(|job| {
        format!("submission {}: attempt {} was posted, and no row had announced it", job.submission, job.judge_id)
    }));
    Ok(replayed)
}

impl Replayed {
    fn note(&mut self, history: &History, rules: &ModelRules) {
        match replay(history, rules) {
            Ok(steps) => {
                self.submissions += 1;
                self.steps += steps as u64;
            }
            Err(why) => self.violations.push(format!("submission {}: {why}", history.id)),
        }
    }
}

/// The rules of replicas that were started with these variables.
pub fn rules_of(variables: &[(String, String)]) -> ModelRules {
    let number = |name: &str| {
        let own = variables.iter().rev().find(|(other, _)| other == name).map(|(_, value)| &**value);
        let default = known_variables().find(|variable| variable.name == name).and_then(|variable| variable.default);
        own.or(default).and_then(|text| text.parse().ok()).unwrap_or(u32::MAX)
    };
    let (attempts_max, rescues_max) = (number("JUDGE_RELAY_ATTEMPTS_MAX"), number("JUDGE_RELAY_RESCUES_MAX"));
    ModelRules::production(Budget { attempts_max, rescues_max })
}
