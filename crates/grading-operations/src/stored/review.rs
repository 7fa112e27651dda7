//! Decides which verdicts of a stored grading give grades, so that the results and the SQL views needn't weigh the
//! evidence. A change of the evidence queues a review, and a new verdict is withheld until it has had one. Retention
//! doesn't queue any, because a class that expires page by page would lose the proof of its remaining grades.

use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::problems;

use super::GradingKey;
use super::class::{Class, with_verdict};
use crate::store::reviews::{self, Decision, Review};
pub use crate::store::reviews::{next, postpone};
use crate::{evidence, proof, verification};

/// Does nothing unless a review is queued. It starts a verification that's needed, but doesn't wait for it.
pub async fn run(session: Session<'_>, key: &GradingKey) -> Outcome<()> {
    let Session { pool, tenant, .. } = session;
    let changes = again(async || reviews::changes(pool, tenant, key).await).await?;
    if changes.is_empty() {
        return Ok(());
    }
    let review = decide(session, key).await?;
    Ok(again(async || reviews::record(pool, tenant, key, &changes, &review).await).await?)
}

async fn decide(session: Session<'_>, key: &GradingKey) -> Outcome<Review> {
    let Session { pool, tenant, .. } = session;
    let version = again(async || problems::numbered(&mut *pool.get().await?, tenant, &key.problem_id, None).await);
    // A deleted problem has no evidence left, so the last decisions stand.
    let Some((version, class)) = version.await?.zip(Class::read(session, key).await?) else {
        return Ok(Review::default());
    };
    let standings = class.standings(session).await?;
    let graded = class.results(&standings);
    let is_needed = graded.iter().any(Graded::is_current);
    let verified = if is_needed { verification::so_far(session, &version).await? } else { Default::default() };
    let evidence = evidence::read(session, key, &version, verified, &Vec::from_iter(&graded)).await?;
    let has_unchecked_driver = evidence.depends_on_other_submissions(&graded);
    let mut batches = class.batches(graded);
    proof::withhold(&mut batches, &evidence);

    let hand_ins = class.by_submission();
    let mut decisions = Vec::new();
    for batch in &batches {
        for one in batch.graded.iter().filter(|one| is_decidable(one)) {
            let is_released = with_verdict(hand_ins[&one.id].clone(), Some(one)).why_withheld().is_none();
            decisions.push(Decision {
                submission_id: one.id,
                graded_at: class.sources[&one.id].graded_at,
                released_generation: is_released.then_some(standings[&one.id].generation),
                is_cleared: batch.is_cleared,
            });
        }
    }
    Ok(Review { version_id: Some(version.id), has_unchecked_driver, decisions })
}

/// Otherwise, the last decision stands.
fn is_decidable(one: &Graded) -> bool {
    one.verdict.is_some() && !one.is_excluded && one.withheld != Some(Withheld::Outdated)
}
