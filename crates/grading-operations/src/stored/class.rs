//! The hand-ins of a stored grading, with their submissions' current verdicts.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use judge_relay_grading::download::platforms::{self, Layout, Platform};
use judge_relay_grading::grades::hand_in::{Gap, HandIn, Score};
use judge_relay_grading::grades::proof::Batch;
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::db::sql::decoded;
use uuid::Uuid;

use super::{Details, GradingKey};
use crate::feedback::Cover;
use crate::store::hand_ins;
use crate::store::standings::{self, Standing};
use crate::verdicts;

/// The stored rows, as a grading would have them before its verdicts arrive.
pub(super) struct Class {
    pub layout: Option<&'static Layout>,
    pub graded_at: DateTime<Utc>,
    pub hand_ins: Vec<HandIn>,
    /// These three are by user.
    languages: BTreeMap<String, String>,
    other_tries: BTreeMap<String, Vec<Uuid>>,
    pub covers: BTreeMap<String, Cover>,
    /// By submission.
    pub sources: BTreeMap<Uuid, Source>,
}

/// The download that a hand-in came from. Its hand-ins share the time.
#[derive(Clone, Copy)]
pub(super) struct Source {
    pub graded_at: DateTime<Utc>,
    batch_size: usize,
    is_cleared: bool,
    /// That of this hand-in's verdict, if the last review has let it give a grade.
    pub released_generation: Option<i32>,
}

impl Class {
    pub async fn read(session: Session<'_>, key: &GradingKey) -> Outcome<Option<Class>> {
        let mut rows = Vec::new();
        for row in again(async || hand_ins::read(session.pool, session.tenant, key).await).await? {
            rows.extend(row.details.as_deref().map(decoded::<Details>).transpose()?.map(|details| (row, details)));
        }
        let Some((latest, of_latest)) = rows.first() else { return Ok(None) };
        let platform = of_latest.platform.clone();
        let layout = platform.as_deref().and_then(Platform::of_option);
        let mut class = Class {
            layout: layout.and_then(|platform| platforms::layout(platform, of_latest.is_anonymous)),
            graded_at: latest.graded_at,
            hand_ins: Vec::new(),
            languages: BTreeMap::new(),
            other_tries: BTreeMap::new(),
            covers: BTreeMap::new(),
            sources: BTreeMap::new(),
        };
        let mut numbers = BTreeSet::new();
        for (row, details) in rows {
            let number = details.hand_in.number.filter(|_| details.platform == platform);
            // The student has been graded under another user ID since, as happens when a namesake appears.
            if number.is_some_and(|number| !numbers.insert(number)) {
                continue;
            }
            if let Some(program) = details.program {
                class.languages.insert(row.user_id.clone(), program.language);
                class.other_tries.insert(row.user_id.clone(), program.other_tries);
                class.covers.insert(row.user_id.clone(), program.cover);
            }
            let source = Source {
                graded_at: row.graded_at,
                batch_size: details.batch_size,
                is_cleared: row.is_cleared,
                released_generation: row.released_generation,
            };
            class.sources.extend(row.submission_id.map(|id| (id, source)));
            let memory = decoded(&row.memory)?;
            class.hand_ins.push(HandIn { number, memory, submission_id: row.submission_id, ..details.hand_in });
        }
        class.hand_ins.sort_by(|one, other| one.student.cmp(&other.student));
        Ok(Some(class))
    }

    /// The number of hand-ins that are waiting for a verdict.
    pub async fn pending(&self, session: Session<'_>) -> Outcome<usize> {
        let ids = self.submissions();
        let pending = BTreeSet::from_iter(again(async || standings::pending(session.pool, &ids).await).await?);
        let is_waiting = |one: &&HandIn| {
            let others = one.user.as_ref().and_then(|user| self.other_tries.get(user)).into_iter().flatten();
            one.submission_id.iter().chain(others).any(|id| pending.contains(id))
        };
        Ok(self.hand_ins.iter().filter(is_waiting).count())
    }

    pub fn submissions(&self) -> Vec<Uuid> {
        self.sources.keys().chain(self.other_tries.values().flatten()).copied().collect()
    }

    pub async fn standings(&self, session: Session<'_>) -> Outcome<BTreeMap<Uuid, Standing>> {
        let ids = self.submissions();
        let all = again(async || standings::read(session.pool, session.tenant, &ids).await).await?;
        Ok(all.into_iter().map(|standing| (standing.id, standing)).collect())
    }

    /// The result of each submission, without what only the judge's report says.
    pub fn results(&self, standings: &BTreeMap<Uuid, Standing>) -> Vec<Graded> {
        let result = |hand_in: &HandIn| {
            let user = hand_in.user.clone()?;
            let one = verdicts::result_of(standings.get(&hand_in.submission_id?)?);
            let others = self.other_tries.get(&user).into_iter().flatten().filter_map(|id| standings.get(id));
            let withheld = why_withheld(&one, hand_in.withheld, others.map(verdicts::result_of));
            Some(Graded {
                language: self.languages.get(&user).cloned().unwrap_or_default(),
                program: Program { user, ..Program::default() },
                withheld,
                ..one
            })
        };
        self.hand_ins.iter().filter_map(result).collect()
    }

    /// Sorts the results by their download.
    pub fn batches(&self, graded: Vec<Graded>) -> Vec<Batch> {
        let mut batches = BTreeMap::new();
        for one in graded {
            let Source { graded_at, batch_size, is_cleared, .. } = self.sources[&one.id];
            let batch =
                batches.entry(graded_at).or_insert(Batch { graded: Vec::new(), replaced: batch_size, is_cleared });
            batch.replaced = batch.replaced.saturating_sub(1);
            batch.graded.push(one);
        }
        batches.into_values().collect()
    }

    pub fn by_submission(&self) -> BTreeMap<Uuid, &HandIn> {
        self.hand_ins.iter().filter_map(|one| Some((one.submission_id?, one))).collect()
    }
}

/// `stored` is the reason that the grading had. Whether the problem is proven is decided anew.
fn why_withheld(one: &Graded, stored: Option<Withheld>, other_tries: impl Iterator<Item = Graded>) -> Option<Withheld> {
    let still_applies = |why: &Withheld| match why {
        Withheld::Unproven => false,
        Withheld::FaultyProblem => one.verdict.is_none(),
        _ => true,
    };
    let of_other = |other: Graded| other.withheld.or((other.merit() > one.merit()).then_some(Withheld::Overtaken));
    let can_be_beaten = one.verdict.is_some() && !one.is_perfect();
    let of_others = other_tries.filter(|other| can_be_beaten && !other.is_excluded).filter_map(of_other).min();
    one.withheld.or(stored.filter(still_applies)).or(of_others)
}

/// Adds what follows from the submission's verdict.
pub(super) fn with_verdict(hand_in: HandIn, one: Option<&Graded>) -> HandIn {
    match one {
        None => hand_in,
        Some(one) if one.is_excluded => HandIn { withheld: None, gap: None, ..hand_in },
        Some(one) => HandIn {
            best: Score::of(one),
            diagnosis: one.diagnosis.clone(),
            withheld: one.withheld,
            is_verdict_kept: one.is_verdict_kept,
            gap: if one.verdict.is_some() { hand_in.gap.clone() } else { Some(Gap::Unjudged) },
            ..hand_in
        },
    }
}
