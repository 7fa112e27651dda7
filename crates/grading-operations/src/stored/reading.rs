//! Reads a stored grading. Its grades, remarks and feedback come from the submissions' current verdicts.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::gradebook::{self, ColumnChoice, Gradebook};
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::grades::evidence::Evidence;
use judge_relay_grading::grades::hand_in::HandIn;
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::proof::Batch;
use judge_relay_grading::grades::question::GradingQuestion;
use judge_relay_grading::grades::scaling::Scaling;
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::Row;
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::projects::failure::Failure;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::problem::scoring::Points;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::reports::results::feedback::Reader;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::problems::{self, Version};
use judge_relay_store::reports::names::{self, NameKind};
use judge_relay_store::reports::scales;
use serde_json::Value;
use uuid::Uuid;

use super::class::{Class, with_verdict};
use super::{GRADING, GradingKey, keeping, review};
use crate::digests::{self, Source};
use crate::feedback::{self, Feedback, Writer};
use crate::gradebook::rejection;
use crate::inputs::{points_of, refusal};
use crate::store::standings::Standing;
use crate::store::{gradings, hand_ins};
use crate::verification::Verifier;
use crate::{
    DoubtedCase, FilledGradebook, GradebookFile, GradedProblem, Limits, doubted_cases, evidence, problem_files, proof,
    verdicts,
};

const NO_PLATFORM: &str = "this grading isn't from a platform's download, so its students have no rows in a gradebook";

pub struct ReadOptions {
    pub filling: Option<Filling>,
    pub feedback_for: FeedbackFor,
    /// Whether the teacher confirms that the problem is right, although it isn't proven.
    pub confirms: bool,
    pub limits: Limits,
}

/// Whose feedback to write.
pub enum FeedbackFor {
    Nobody,
    User(String),
    Everyone,
}

impl FeedbackFor {
    fn includes(&self, one: &Graded) -> bool {
        match self {
            FeedbackFor::Nobody => false,
            FeedbackFor::User(user) => *user == one.program.user,
            FeedbackFor::Everyone => true,
        }
    }
}

/// A gradebook to fill in. The other fields mean what they do in a grading's [`Options`](crate::Options).
pub struct Filling {
    pub file: GradebookFile,
    pub encoding: Option<Encoding>,
    pub column: Option<String>,
    pub policy: Policy,
}

pub struct StoredGrading {
    pub problem: GradedProblem,
    /// That of the latest download.
    pub platform: Option<Platform>,
    pub graded_at: DateTime<Utc>,
    /// Whether a hand-in needs a rejudge with the problem's current version.
    pub is_outdated: bool,
    /// Why grades are withheld.
    pub warnings: Vec<Warning>,
    pub doubted_cases: Vec<DoubtedCase>,
    pub statistics: Statistics,
    /// By the students' names.
    pub hand_ins: Vec<Row>,
    pub questions: Vec<GradingQuestion>,
    /// The number of hand-ins that are waiting for a verdict.
    pub pending: usize,
    pub gradebook: Option<FilledGradebook>,
    /// Empty unless the options ask for it.
    pub feedback: Feedback,
}

struct Verdicts {
    graded: Vec<Graded>,
    /// The submissions whose verdicts the last review has let give a grade.
    released: BTreeSet<Uuid>,
    /// By user: what the student may read of the verdict.
    texts: BTreeMap<String, String>,
}

/// It only writes if the options confirm the problem or fill in a gradebook. After an upload, it may have to wait for
/// the verification of the model solutions.
pub async fn read(session: Session<'_>, key: &GradingKey, options: &ReadOptions) -> Outcome<StoredGrading> {
    let Session { pool, tenant, .. } = session;
    let class = Class::read(session, key).await?.ok_or(OperationError::NotFound(GRADING))?;
    let version = again(async || problems::numbered(&mut *pool.get().await?, tenant, &key.problem_id, None).await);
    let version = version.await?;
    let problem_points = points_in_scope(session, key, version.as_ref()).await?;
    let scaling = again(async || gradings::scaling(pool, tenant, key).await).await?;
    let open = |filling| open_gradebook(filling, &class, key, problem_points, scaling, &options.limits);
    let gradebook = options.filling.as_ref().map(open).transpose()?;

    // Counting first ensures that a report without pending hand-ins has all of their verdicts.
    let pending = class.pending(session).await?;
    let Verdicts { mut graded, released, texts: verdicts } = class.read_verdicts(session, key, options).await?;
    if version.is_none() {
        // A deleted problem has no evidence left, so the last decision stands.
        let hand_ins = class.by_submission();
        let is_unproven =
            |one: &Graded| one.is_current() && !released.contains(&one.id) && hand_ins[&one.id].gap.is_none();
        for one in graded.iter_mut().filter(|one| is_unproven(one)) {
            one.withheld = Some(Withheld::Unproven);
        }
    }
    let own = Vec::from_iter(&graded);
    let mut evidence = match &version {
        Some(version) if graded.iter().any(Graded::is_current) => {
            let mut verifier = Verifier::new(session, &options.limits, &|_| ());
            if gradebook.is_none() && !options.confirms {
                verifier = verifier.without_starting(version);
            }
            evidence::read(session, key, version, verifier.finish(version).await?, &own).await?
        }
        Some(version) => evidence::read(session, key, version, Default::default(), &own).await?,
        None => Evidence::default(),
    };
    let version_id = version.as_ref().map(|version| version.id);
    let mut batches = class.batches(graded);
    if options.confirms {
        proof::confirm(session, key, version_id, &mut batches, &mut evidence).await?;
        if let Some(version_id) = version_id {
            record_confirmation(session, key, version_id, &batches).await?;
        }
    }
    let warnings = proof::withhold(&mut batches, &evidence);
    let mut graded = Vec::from_iter(batches.into_iter().flat_map(|batch| batch.graded));

    // An outdated verdict still shows the grade that it has given, but only a current one goes into a gradebook.
    let mut outdated = BTreeSet::new();
    for one in graded.iter_mut().filter(|one| one.withheld == Some(Withheld::Outdated) && !one.is_excluded) {
        outdated.insert(one.id);
        one.withheld.take_if(|_| gradebook.is_none() && released.contains(&one.id));
    }

    let by_id = BTreeMap::from_iter(graded.iter().map(|one| (one.id, one)));
    let assignment = gradebook.as_ref().map(|gradebook| &gradebook.assignment);
    let complete = |hand_in: HandIn| {
        let one = hand_in.submission_id.and_then(|id| by_id.get(&id).copied());
        let is_outdated = one.is_some_and(|one| outdated.contains(&one.id));
        HandIn { is_outdated, ..with_verdict(hand_in, one) }
    };
    let outcomes =
        &HandInOutcome::all_of(&Vec::from_iter(class.hand_ins.into_iter().map(complete)), assignment, scaling);
    if assignment.is_some() {
        keeping::remember(session, key, assignment, &keeping::memories(outcomes, assignment)).await?;
    }
    let mut questions = GradingQuestion::all_of(outcomes);
    questions.retain(|question| question.parameter.is_about_gradebook());

    let problem = [(NameKind::Problem, key.problem_id.as_str())];
    let names = again(async || names::look_up(pool, tenant, problem).await).await?;
    let grades = Vec::from_iter(outcomes.iter().filter_map(|outcome| outcome.grade.as_ref().ok().copied()));
    // A student's share is the same if the others' feedback isn't written.
    let bytes = options.limits.feedback_bytes / graded.len().max(1) * verdicts.len();
    let writer = Writer { covers: &class.covers, outcomes, evidence: &evidence, bytes };
    let feedback = match options.feedback_for {
        FeedbackFor::Nobody => Feedback::default(),
        _ => writer.write(graded.iter().filter(|one| options.feedback_for.includes(one)), verdicts),
    };
    // The cases of an outdated verdict may have had other names.
    graded.retain(|one| !outdated.contains(&one.id));
    let problem = GradedProblem {
        problem_id: key.problem_id.clone(),
        name: names.get(NameKind::Problem, &key.problem_id).map(str::to_owned),
        version: version.as_ref().map(|version| version.number),
        version_id,
    };
    Ok(StoredGrading {
        platform: class.layout.map(|layout| layout.platform),
        graded_at: class.graded_at,
        is_outdated: !outdated.is_empty(),
        statistics: Statistics::of(&grades, problem_points, &graded, &evidence.case_names),
        hand_ins: outcomes.iter().map(Row::of).collect(),
        gradebook: gradebook.as_ref().map(|gradebook| FilledGradebook::of(gradebook, outcomes)),
        questions,
        pending,
        feedback,
        doubted_cases: doubted_cases::read(session, &problem, &warnings, &|_| ()).await,
        warnings,
        problem,
    })
}

/// Makes the results follow what the teacher has just confirmed.
async fn record_confirmation(
    session: Session<'_>,
    key: &GradingKey,
    version_id: Uuid,
    batches: &[Batch],
) -> Outcome<()> {
    let cleared = batches.iter().filter(|batch| batch.is_cleared).flat_map(|batch| &batch.graded);
    let cleared = Vec::from_iter(cleared.map(|one| one.id));
    again(async || hand_ins::clear(session.pool, session.tenant, key, version_id, &cleared).await).await?;
    review::run(session, key).await
}

/// The problem's points in the grading's course or contest.
async fn points_in_scope(session: Session<'_>, key: &GradingKey, version: Option<&Version>) -> Outcome<Option<Points>> {
    let Some(current) = version.and_then(points_of) else { return Ok(None) };
    let filter = key.result_filter();
    let kept = again(async || scales::max_score(session.pool, session.tenant, &key.problem_id, filter.scope()).await);
    Ok(kept.await?.map_or(Some(current), |points| points.try_into().ok()))
}

impl Class {
    async fn read_verdicts(&self, session: Session<'_>, key: &GradingKey, options: &ReadOptions) -> Outcome<Verdicts> {
        let Session { pool, tenant, .. } = session;
        let problem = again(async || problem_files::read(pool, tenant, &key.problem_id).await).await?;
        let before = self.standings(session).await?;
        let mut graded = self.results(&before);
        let mut texts = BTreeMap::new();
        let bytes_max = options.limits.feedback_bytes / graded.len().max(1);
        let mut reader = Reader::new(session, graded.iter().map(|one| one.id).collect());
        for one in &mut graded {
            let reported = reader.read(one.id).await?;
            if one.verdict.is_some() {
                let driver = problem.driver_files(&one.language);
                verdicts::explain(one, reported.as_ref().map_or(&Value::Null, |reported| &reported.report), driver);
                one.failure = Failure::default();
            }
            if options.feedback_for.includes(one) {
                let text = feedback::read(&mut reader, reported, one, &problem, bytes_max).await?;
                texts.insert(one.program.user.clone(), text);
            }
        }
        let after = self.standings(session).await?;
        for one in &mut graded {
            if !after.get(&one.id).is_some_and(|now| now.agrees_with(&before[&one.id]) && !now.is_being_applied) {
                one.withheld = Some(Withheld::Changing);
            }
        }
        let is_released = |one: &Standing| {
            one.is_judged()
                && self.sources.get(&one.id).is_some_and(|source| source.released_generation == Some(one.generation))
        };
        let released = before.values().filter(|one| is_released(one)).map(|one| one.id).collect();
        Ok(Verdicts { graded, released, texts })
    }
}

fn open_gradebook(
    Filling { file, encoding, column, policy }: &Filling,
    class: &Class,
    key: &GradingKey,
    problem_points: Option<Points>,
    scaling: Option<Scaling>,
    limits: &Limits,
) -> Outcome<Gradebook> {
    let options = gradebook::Options {
        layout: class.layout.ok_or_else(|| refusal(NO_PLATFORM))?,
        column: ColumnChoice { name: column.as_deref(), problem: &key.problem_id },
        problem_points,
        policy: *policy,
        scaling,
    };
    let mut gradebook =
        Gradebook::read(&file.name, &file.content, *encoding, limits.gradebook_cells, options).map_err(rejection)?;
    gradebook.match_stored(&file.name, &class.hand_ins).map_err(rejection)?;
    gradebook.assignment.inputs = digests::of_inputs(Source::StoredGrading, &file.content, &class.hand_ins);
    Ok(gradebook)
}
