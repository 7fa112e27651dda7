//! Withholds the grades of an unproven problem, or records the teacher's confirmation that it's right.

use std::collections::BTreeSet;

use judge_relay_grading::grades::evidence::Evidence;
use judge_relay_grading::grades::proof::{Batch, Condition, missing_conditions, suspect_cases};
use judge_relay_grading::grades::warning::{Warning, explain};
use judge_relay_grading::projects::graded::Withheld;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::StoreResult;
use judge_relay_store::audit::{self, Action, DONE};
use serde_json::json;
use uuid::Uuid;

use super::store::confirmations;
use super::stored::GradingKey;

/// Confirms the conditions that are missing now, and no others.
pub(super) async fn confirm(
    session: Session<'_>,
    key: &GradingKey,
    version_id: Option<Uuid>,
    batches: &mut [Batch],
    evidence: &mut Evidence,
) -> Outcome<()> {
    let mut missing = BTreeSet::new();
    for batch in batches {
        let of_batch = missing_conditions(batch, evidence);
        batch.is_cleared |= of_batch.contains(&Condition::SomeoneEarns);
        missing.extend(of_batch);
    }
    if missing.is_empty() {
        return Ok(());
    }
    again(async || record(session, key, version_id, &missing).await).await?;
    // The next download may be the wrong week's.
    missing.remove(&Condition::SomeoneEarns);
    if let Some(version_id) = version_id {
        again(async || confirmations::add(session.pool, session.tenant, key, version_id, &missing).await).await?;
    }
    evidence.confirmed.extend(missing);
    Ok(())
}

async fn record(
    Session { pool, tenant, by, .. }: Session<'_>,
    key: &GradingKey,
    version_id: Option<Uuid>,
    conditions: &BTreeSet<Condition>,
) -> StoreResult<()> {
    let details = json!({
        "tenant": tenant, "course": key.course_id, "contest": key.contest_id, "version_id": version_id,
        "conditions": conditions,
    });
    let action = Action { actor: by, action: "grading.confirm", target: &key.problem_id, outcome: DONE, details };
    audit::record(&mut *pool.get().await?, &action).await
}

/// Withholds grades, and returns the warnings that say why. It also warns of suspect cases, if the judge's reports
/// have been read.
pub(super) fn withhold(batches: &mut [Batch], evidence: &Evidence) -> Vec<Warning> {
    let mut of_problem = BTreeSet::new();
    let mut of_downloads = Vec::new();
    for batch in batches.iter_mut() {
        let mut missing = missing_conditions(batch, evidence);
        batch.withhold(&missing, evidence);
        batch.is_cleared |= batch.has_earned();
        if missing.remove(&Condition::SomeoneEarns) {
            of_downloads.extend(explain(&Condition::SomeoneEarns, &Vec::from_iter(batch.current()), evidence));
        }
        of_problem.extend(missing);
    }
    let current = Vec::from_iter(batches.iter().flat_map(Batch::current));
    let withheld = Vec::from_iter(current.iter().copied().filter(|one| one.withheld == Some(Withheld::Unproven)));
    let mut warnings = Vec::new();
    // A model solution can fail both the problem and its driver.
    for warning in of_problem.iter().flat_map(|condition| explain(condition, &withheld, evidence)) {
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }
    warnings.extend(of_downloads);
    for suspect in suspect_cases::find(&current, evidence) {
        if !warnings.iter().flat_map(Warning::cases).any(|case| suspect.cases().contains(case)) {
            warnings.push(suspect);
        }
    }
    warnings.extend((!withheld.is_empty()).then_some(Warning::GradesWithheld(withheld.len())));
    warnings
}
