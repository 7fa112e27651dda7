//! Reads a stored grading. Its grades, remarks and feedback come from the submissions' current verdicts.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use judge_relay_grading::download::platforms::{self, Layout, Platform};
use judge_relay_grading::gradebook::{self, ColumnChoice, Gradebook};
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::grades::evidence::Evidence;
use judge_relay_grading::grades::hand_in::{Gap, HandIn, Score};
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::proof::Batch;
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::Row;
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::projects::failure::Failure;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::db::sql::decoded;
use judge_relay_store::problems::{self, Version};
use judge_relay_store::reports::names::{self, NameKind};
use uuid::Uuid;

use super::{Details, GRADING, GradingKey, keeping};
use crate::feedback::{self, Cover, Feedback, Writer};
use crate::inputs::{points_of, refusal};
use crate::store::hand_ins::{self, Mark};
use crate::store::standings::{self, Standing};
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
    pub gradebook: Option<FilledGradebook>,
    /// Empty unless the options ask for it.
    pub feedback: Feedback,
}

/// The stored rows, as a grading would have them before its verdicts arrive.
struct Class {
    layout: Option<&'static Layout>,
    graded_at: DateTime<Utc>,
    hand_ins: Vec<HandIn>,
    /// These three are by user.
    languages: BTreeMap<String, String>,
    other_tries: BTreeMap<String, Vec<Uuid>>,
    covers: BTreeMap<String, Cover>,
    /// By submission.
    sources: BTreeMap<Uuid, Source>,
    /// The submissions that the results mark as withheld, for no reason of their own.
    unproven: BTreeSet<Uuid>,
}

/// The download that a hand-in came from. Its hand-ins share the time.
#[derive(Clone, Copy)]
struct Source {
    graded_at: DateTime<Utc>,
    batch_size: usize,
    cleared_version: Option<Uuid>,
}

/// Records the grades that it withholds or writes into a gradebook. After a rejudge with a new version, it may have to
/// get the model solutions verified.
pub async fn read(session: Session<'_>, key: &GradingKey, options: &ReadOptions) -> Outcome<StoredGrading> {
    let Session { pool, tenant, .. } = session;
    let class = Class::read(session, key).await?.ok_or(OperationError::NotFound(GRADING))?;
    let version = again(async || problems::numbered(&mut *pool.get().await?, tenant, &key.problem_id, None).await);
    let version = version.await?;
    let open = |filling| open_gradebook(filling, &class, key, version.as_ref(), &options.limits);
    let gradebook = options.filling.as_ref().map(open).transpose()?;

    let (mut graded, verdicts) = class.read_verdicts(session, key, options).await?;
    if version.is_none() {
        // A deleted problem has no evidence left, so the last decision stands.
        for one in graded.iter_mut().filter(|one| one.is_current() && class.unproven.contains(&one.id)) {
            one.withheld = Some(Withheld::Unproven);
        }
    }
    let mut evidence = match &version {
        Some(version) if graded.iter().any(Graded::is_current) => {
            let verified = Verifier::new(session, &options.limits, &|_| ()).finish(version).await?;
            evidence::read(session, key, version, verified).await?
        }
        Some(version) => evidence::read(session, key, version, Default::default()).await?,
        None => Evidence::default(),
    };
    let version_id = version.as_ref().map(|version| version.id);
    let mut batches = class.batches(graded, version_id);
    if options.confirms {
        proof::confirm(session, key, version_id, &mut batches, &mut evidence).await?;
    }
    let warnings = proof::withhold(&mut batches, &evidence);
    class.mark(session, key, version_id, &batches).await?;
    let graded = Vec::from_iter(batches.into_iter().flat_map(|batch| batch.graded));

    let by_id = BTreeMap::from_iter(graded.iter().map(|one| (one.id, one)));
    let assignment = gradebook.as_ref().map(|gradebook| &gradebook.assignment);
    let decide = |hand_in: HandIn| {
        let one = hand_in.submission_id.and_then(|id| by_id.get(&id).copied());
        HandInOutcome::decide(with_verdict(hand_in, one), assignment)
    };
    let outcomes = &Vec::from_iter(class.hand_ins.into_iter().map(decide));
    keeping::add_written(session, key, outcomes).await?;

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
    let problem = GradedProblem {
        problem_id: key.problem_id.clone(),
        name: names.get(NameKind::Problem, &key.problem_id).map(str::to_owned),
        version: version.as_ref().map(|version| version.number),
        version_id,
    };
    Ok(StoredGrading {
        platform: class.layout.map(|layout| layout.platform),
        graded_at: class.graded_at,
        is_outdated: graded.iter().any(|one| one.withheld == Some(Withheld::Outdated)),
        statistics: Statistics::of(&grades, version.as_ref().and_then(points_of), &graded, &evidence.case_names),
        hand_ins: outcomes.iter().map(Row::of).collect(),
        gradebook: gradebook.as_ref().map(|gradebook| FilledGradebook::of(gradebook, outcomes)),
        feedback,
        doubted_cases: doubted_cases::read(session, &problem, &warnings, &|_| ()).await,
        warnings,
        problem,
    })
}

/// A grading's proof or confirmation also applies to the students who aren't in its download, so the results must
/// learn which of their grades are withheld now.
pub(crate) async fn update_marks(
    session: Session<'_>,
    key: &GradingKey,
    version_id: Option<Uuid>,
    evidence: &Evidence,
) -> Outcome<()> {
    let Some(class) = Class::read(session, key).await? else { return Ok(()) };
    let mut batches = class.batches(class.results(&class.standings(session).await?), version_id);
    proof::withhold(&mut batches, evidence);
    class.mark(session, key, version_id, &batches).await
}

impl Class {
    async fn read(session: Session<'_>, key: &GradingKey) -> Outcome<Option<Class>> {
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
            unproven: BTreeSet::new(),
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
                cleared_version: row.cleared_version,
            };
            class.sources.extend(row.submission_id.map(|id| (id, source)));
            class.unproven.extend(row.submission_id.filter(|_| row.is_withheld && details.hand_in.gap.is_none()));
            let own_grades = keeping::own_grades(&row);
            class.hand_ins.push(HandIn { number, own_grades, submission_id: row.submission_id, ..details.hand_in });
        }
        class.hand_ins.sort_by(|one, other| one.student.cmp(&other.student));
        Ok(Some(class))
    }

    async fn standings(&self, session: Session<'_>) -> Outcome<BTreeMap<Uuid, Standing>> {
        let ids = Vec::from_iter(self.sources.keys().chain(self.other_tries.values().flatten()).copied());
        let all = again(async || standings::read(session.pool, session.tenant, &ids).await).await?;
        Ok(all.into_iter().map(|standing| (standing.id, standing)).collect())
    }

    /// The result of each submission, without what only the judge's report says.
    fn results(&self, standings: &BTreeMap<Uuid, Standing>) -> Vec<Graded> {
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
    fn batches(&self, graded: Vec<Graded>, version_id: Option<Uuid>) -> Vec<Batch> {
        let mut batches = BTreeMap::new();
        for one in graded {
            let Source { graded_at, batch_size, cleared_version } = self.sources[&one.id];
            let is_cleared = cleared_version.is_some() && cleared_version == version_id;
            let batch =
                batches.entry(graded_at).or_insert(Batch { graded: Vec::new(), replaced: batch_size, is_cleared });
            batch.replaced = batch.replaced.saturating_sub(1);
            batch.graded.push(one);
        }
        batches.into_values().collect()
    }

    /// Records which grades are withheld, and which downloads are cleared.
    async fn mark(
        &self,
        session: Session<'_>,
        key: &GradingKey,
        version_id: Option<Uuid>,
        batches: &[Batch],
    ) -> Outcome<()> {
        let by_id = BTreeMap::from_iter(self.hand_ins.iter().filter_map(|one| Some((one.submission_id?, one))));
        let mut marks = Vec::new();
        for batch in batches {
            marks.extend(batch.graded.iter().filter(|one| is_decided(one)).map(|one| Mark {
                submission_id: one.id,
                graded_at: self.sources[&one.id].graded_at,
                is_withheld: with_verdict(by_id[&one.id].clone(), Some(one)).why_withheld().is_some(),
                is_cleared: batch.is_cleared,
            }));
        }
        Ok(again(async || hand_ins::mark(session.pool, session.tenant, key, version_id, &marks).await).await?)
    }

    /// Returns the result of each submission, and by user what the student may read of it.
    async fn read_verdicts(
        &self,
        session: Session<'_>,
        key: &GradingKey,
        options: &ReadOptions,
    ) -> Outcome<(Vec<Graded>, BTreeMap<String, String>)> {
        let Session { pool, tenant, .. } = session;
        let problem = again(async || problem_files::read(pool, tenant, &key.problem_id).await).await?;
        let before = self.standings(session).await?;
        let mut graded = self.results(&before);
        let mut texts = BTreeMap::new();
        let bytes_max = options.limits.feedback_bytes / graded.len().max(1);
        for one in &mut graded {
            if one.verdict.is_some() {
                let driver = problem.driver_files(&one.language);
                let report = verdicts::read_report(session, one.id).await?;
                verdicts::explain(one, &report, driver);
                one.failure = Failure::default();
            }
            if options.feedback_for.includes(one) {
                texts.insert(one.program.user.clone(), feedback::read(session, one, &problem, bytes_max).await?);
            }
        }
        let after = self.standings(session).await?;
        for one in &mut graded {
            if !after.get(&one.id).is_some_and(|now| now.agrees_with(&before[&one.id]) && !now.is_being_applied) {
                one.withheld = Some(Withheld::Changing);
            }
        }
        Ok((graded, texts))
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

/// Whether the verdict says if the grade is withheld. Otherwise, the results keep their mark.
fn is_decided(one: &Graded) -> bool {
    one.verdict.is_some() && !one.is_excluded && !matches!(one.withheld, Some(Withheld::Outdated | Withheld::Changing))
}

/// Adds what follows from the submission's verdict.
fn with_verdict(hand_in: HandIn, one: Option<&Graded>) -> HandIn {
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

fn open_gradebook(
    Filling { file, encoding, column, policy }: &Filling,
    class: &Class,
    key: &GradingKey,
    version: Option<&Version>,
    limits: &Limits,
) -> Outcome<Gradebook> {
    let options = gradebook::Options {
        layout: class.layout.ok_or_else(|| refusal(NO_PLATFORM))?,
        column: ColumnChoice { name: column.as_deref(), problem: &key.problem_id },
        problem_points: version.and_then(points_of),
        policy: *policy,
    };
    let gradebook =
        Gradebook::read(&file.name, &file.content, *encoding, limits.gradebook_cells, options).map_err(refusal)?;
    gradebook.check_stored(&file.name, &class.hand_ins).map_err(refusal)?;
    Ok(gradebook)
}
