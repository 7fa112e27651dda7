//! All that a report needs from the database. A rejudge may replace a verdict while others are awaited or read, so the
//! last read checks that each still stands. The report itself reads no verdict.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use judge_relay_grading::download::Download;
use judge_relay_grading::grades::evidence::Evidence;
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::problems::Version;

use super::judging::{HandInResult, Judging};
use super::run::Run;
use super::store::standings;
use super::verification::Verifier;
use super::{evidence, namesakes};

/// After so many reads of a hand-in whose verdict keeps changing, it gets no grade.
const READS_MAX: usize = 4;

pub(super) struct Snapshot {
    pub judged: Judged,
    pub context: Context,
}

#[derive(Default)]
pub(super) struct Judged {
    /// At most one for each user, in their order.
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
    /// The user of each file.
    pub owners: BTreeMap<PathBuf, String>,
    /// By user: what the student may read of the verdict.
    pub feedback: BTreeMap<String, String>,
    /// Why the problem cannot judge some hand-ins.
    pub problem_faults: Vec<Warning>,
}

/// What the report compares the hand-ins with.
pub(super) struct Context {
    /// The current one, unless the problem is deleted.
    pub version: Option<Version>,
    pub evidence: Evidence,
    /// The users who may have been graded under another id, each with that id.
    pub former_ids: Vec<(String, String)>,
}

impl Snapshot {
    /// Fails with invalid fields only if an option is at fault.
    pub async fn take(
        run: &Run<'_>,
        download: &Download,
        found: Found,
        mut verifier: Verifier<'_>,
    ) -> Outcome<Snapshot> {
        let mut judging = Judging::new(run, download, found.programs, found.hand_ins).await?;
        let mut unread = judging.users();
        let mut reads = 0;
        loop {
            judging.judge(&unread).await?;
            judging.skip_erased().await?;
            reads += 1;
            let graded = Vec::from_iter(judging.results.values().filter_map(|result| result.best.as_ref()));
            let context = Context::read(run, download, &graded, &mut verifier).await?;
            unread = changed_users(run.session, &judging.results).await?;
            if unread.is_empty() || reads == READS_MAX {
                let mut judged = Judged { owners: found.owners, ..Judged::of(judging.results, found.skipped, &unread) };
                // A retry or a rejudge may have overcome them.
                if judged.graded.iter().any(|one| one.withheld == Some(Withheld::FaultyProblem)) {
                    judged.problem_faults = judging.problem_faults;
                }
                return Ok(Snapshot { judged, context });
            }
        }
    }
}

impl Context {
    async fn read(
        run: &Run<'_>,
        download: &Download,
        graded: &[&Graded],
        verifier: &mut Verifier<'_>,
    ) -> Outcome<Context> {
        let version = run.current_version().await?;
        Ok(Context {
            evidence: match &version {
                Some(version) if !graded.is_empty() => {
                    evidence::read(run.session, &run.key, version, verifier.finish(version).await?, graded).await?
                }
                _ => Evidence::default(),
            },
            version,
            former_ids: namesakes::former_ids(run, download, graded).await?,
        })
    }
}

async fn changed_users(session: Session<'_>, results: &BTreeMap<String, HandInResult>) -> Outcome<BTreeSet<String>> {
    let ids = Vec::from_iter(results.values().flat_map(|result| &result.standings).map(|read| read.id));
    let now = again(async || standings::read(session.pool, session.tenant, &ids).await).await?;
    let now = BTreeMap::from_iter(now.iter().map(|standing| (standing.id, standing)));
    let stands = |result: &HandInResult| {
        result.standings.iter().all(|read| now.get(&read.id).is_some_and(|now| now.agrees_with(read)))
    };
    Ok(results.iter().filter(|(_, result)| !stands(result)).map(|(user, _)| user.clone()).collect())
}

impl Judged {
    fn of(
        results: BTreeMap<String, HandInResult>,
        skipped: Vec<(PathBuf, Skip)>,
        changed: &BTreeSet<String>,
    ) -> Judged {
        let mut judged = Judged::default();
        let mut skipped = BTreeMap::from_iter(skipped);
        for (user, result) in results {
            let withheld = changed.contains(&user).then_some(Withheld::Changing);
            judged.graded.extend(result.best.map(|best| Graded { withheld: withheld.or(best.withheld), ..best }));
            judged.doubts.extend(result.doubts);
            judged.feedback.insert(user, result.feedback);
            skipped.extend(result.skipped);
        }
        let used = BTreeSet::from_iter(judged.graded.iter().flat_map(|one| one.used.iter().chain([&one.program.file])));
        judged.skipped = skipped.into_iter().filter(|(file, why)| why.is_failure() || !used.contains(file)).collect();
        judged
    }
}
