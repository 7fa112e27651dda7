//! Stores the hand-ins of a grading, and what it has learned from a gradebook.

use std::collections::BTreeMap;

use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::grades::assignment::Assignment;
use judge_relay_grading::grades::hand_in::{Gap, HandIn};
use judge_relay_grading::grades::memory::Memory;
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::proof::Batch;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use serde_json::json;
use uuid::Uuid;

use super::{Details, GradingKey, JudgedProgram};
use crate::feedback::Cover;
use crate::run::Run;
use crate::store::gradings;
use crate::store::hand_ins::{self, NewHandIn};

/// By user: what's to be remembered once the gradebook has these outcomes.
pub(crate) fn memories<'a>(
    outcomes: &'a [HandInOutcome<'_>],
    assignment: Option<&Assignment>,
) -> BTreeMap<&'a str, Memory> {
    let mut memories = BTreeMap::new();
    for outcome in outcomes {
        let Some(user) = outcome.hand_in.user.as_deref() else { continue };
        let memory = memories.entry(user).or_insert_with(|| outcome.hand_in.memory.clone());
        if let Some(assignment) = assignment {
            outcome.add_to(memory, assignment);
        }
    }
    memories
}

/// Records the gradebook's scaling, and the memories of students whose hand-ins stay.
pub(crate) async fn remember<'a>(
    Session { pool, tenant, .. }: Session<'_>,
    key: &GradingKey,
    assignment: Option<&Assignment>,
    memories: impl IntoIterator<Item = (&'a &'a str, &'a Memory)>,
) -> Outcome<()> {
    if let Some(assignment) = assignment {
        again(async || gradings::set_scaling(pool, tenant, key, assignment.scaling).await).await?;
    }
    let memories = Vec::from_iter(memories.into_iter().map(|(user, memory)| (*user, json!(memory).to_string())));
    if !memories.is_empty() {
        again(async || hand_ins::remember(pool, tenant, key, &memories).await).await?;
    }
    Ok(())
}

/// Replaces the stored hand-ins of these students, except for the held ones. The maps are by user.
pub(crate) async fn store(
    run: &Run<'_>,
    layout: Option<&Layout>,
    hand_ins: &[HandIn],
    memories: &BTreeMap<&str, Memory>,
    batch: &Batch,
    covers: &BTreeMap<String, Cover>,
    version_id: Option<Uuid>,
) -> Outcome<()> {
    let Session { pool, tenant, .. } = run.session;
    let batch_size = batch.current().count() + batch.replaced;
    let graded = BTreeMap::from_iter(batch.graded.iter().map(|one| (&one.program.user, one)));
    let mut new = BTreeMap::new();
    // If a user has several hand-ins, the one with a submission comes last and stays.
    let mut all = Vec::from_iter(hand_ins.iter().filter(|hand_in| hand_in.held.is_none()));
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
            memory: json!(memories[user.as_str()]).to_string(),
        };
        new.insert(user.as_str(), row);
    }
    let erased = run.erased(&Vec::from_iter(new.keys().copied())).await?;
    let new = Vec::from_iter(new.into_values().filter(|one| !erased.contains(&one.user_id)));
    let cleared_version = version_id.filter(|_| batch.is_cleared);
    Ok(again(async || hand_ins::store(pool, tenant, &run.key, &new, cleared_version).await).await?)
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
