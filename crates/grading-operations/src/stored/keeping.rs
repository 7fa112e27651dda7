//! Stores the hand-ins of a grading, and the grades that it has written into a gradebook.

use std::collections::BTreeMap;

use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::grades::hand_in::{Gap, HandIn, OwnGrades};
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::proof::Batch;
use judge_relay_grading::grades::rounded;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_judging::problem::scoring::Points;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use serde_json::json;
use uuid::Uuid;

use super::{Details, GradingKey, JudgedProgram};
use crate::feedback::Cover;
use crate::run::Run;
use crate::store::hand_ins::{self, NewHandIn, StoredHandIn};

/// Tells each hand-in which grades in its student's cell are ours.
pub(crate) async fn add_own_grades(run: &Run<'_>, hand_ins: &mut [HandIn]) -> Outcome<()> {
    let Session { pool, tenant, .. } = run.session;
    let stored = again(async || hand_ins::read(pool, tenant, &run.key).await).await?;
    let by_user = BTreeMap::from_iter(stored.iter().map(|row| (row.user_id.as_str(), row)));
    for hand_in in hand_ins {
        let row = hand_in.user.as_deref().and_then(|user| by_user.get(user));
        hand_in.own_grades = row.copied().map(own_grades).unwrap_or_default();
    }
    Ok(())
}

pub(super) fn own_grades(row: &StoredHandIn) -> OwnGrades {
    OwnGrades {
        written: row.written_grades.iter().map(|grade| Points { millionths: grade.unsigned_abs() }).collect(),
        earlier_scores: serde_json::from_value(row.earlier_scores.clone()).unwrap_or_default(),
    }
}

/// Replaces the stored hand-ins of these students. `covers` is by user.
pub(crate) async fn store(
    run: &Run<'_>,
    layout: Option<&Layout>,
    outcomes: &[HandInOutcome<'_>],
    batch: &Batch,
    covers: &BTreeMap<String, Cover>,
    version_id: Option<Uuid>,
) -> Outcome<()> {
    let Session { pool, tenant, .. } = run.session;
    let batch_size = batch.current().count();
    let graded = BTreeMap::from_iter(batch.graded.iter().map(|one| (&one.program.user, one)));
    let mut new = BTreeMap::new();
    // If a user has several hand-ins, the one with a submission comes last and stays.
    let mut all = Vec::from_iter(outcomes.iter().map(|outcome| &outcome.hand_in));
    all.sort_by_key(|hand_in| hand_in.submission_id.is_some());
    for hand_in in all {
        let Some(user) = &hand_in.user else { continue };
        let one = graded.get(user).copied();
        let details = Details {
            platform: layout.map(|layout| layout.platform.option()),
            is_anonymous: layout.is_some_and(|layout| layout.is_anonymous),
            hand_in: lasting(hand_in, one),
            batch_size,
            program: one.zip(covers.get(user)).map(|(one, cover)| JudgedProgram {
                language: one.language.clone(),
                cover: cover.clone(),
                other_tries: one.other_tries.clone(),
            }),
        };
        let row = NewHandIn {
            user_id: user.clone(),
            submission_id: hand_in.submission_id,
            is_withheld: details.hand_in.why_withheld().is_some(),
            details: json!(details).to_string(),
        };
        new.insert(user.as_str(), row);
    }
    let erased = run.erased(&Vec::from_iter(new.keys().copied())).await?;
    let new = Vec::from_iter(new.into_values().filter(|one| !erased.contains(&one.user_id)));
    let cleared_version = version_id.filter(|_| batch.is_cleared);
    again(async || hand_ins::store(pool, tenant, &run.key, &new, cleared_version).await).await?;
    add_written(run.session, &run.key, outcomes).await
}

/// The hand-in without the reasons that its submission's next verdict will end.
fn lasting(hand_in: &HandIn, one: Option<&Graded>) -> HandIn {
    let has_stopped_early = |one: &Graded| {
        !one.is_perfect() && (one.is_excluded || one.verdict.is_none() || one.withheld == Some(Withheld::FaultyProblem))
    };
    HandIn {
        users: hand_in.user.iter().filter(|_| one.is_some()).cloned().collect(),
        withheld: hand_in.withheld.filter(|why| *why != Withheld::Outdated),
        gap: if one.is_some_and(has_stopped_early) { Some(Gap::Unfinished) } else { hand_in.gap.clone() },
        ..hand_in.clone()
    }
}

/// Records the grades that a gradebook has received from these outcomes. A grade that was already in its cell may be
/// the teacher's, so it doesn't become ours.
pub(super) async fn add_written(session: Session<'_>, key: &GradingKey, outcomes: &[HandInOutcome<'_>]) -> Outcome<()> {
    let mut grades = Vec::new();
    for outcome in outcomes {
        let grade = outcome.written().map(|points| rounded(points).millionths.cast_signed());
        grades.extend(outcome.hand_in.user.as_deref().zip(grade));
    }
    if !grades.is_empty() {
        again(async || hand_ins::add_written(session.pool, session.tenant, key, &grades).await).await?;
    }
    Ok(())
}
