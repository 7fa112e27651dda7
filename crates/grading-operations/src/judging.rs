//! Has all hand-ins judged: submits the tries of each in turn, and keeps one result.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;

use judge_relay_grading::download::Download;
use judge_relay_grading::download::file_types::Extensions;
use judge_relay_grading::download::zips::Reader;
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::budget::Budget;
use judge_relay_grading::projects::doubts::{self, Doubt};
use judge_relay_grading::projects::failure::Failure;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_grading::projects::inventory::Inventory;
use judge_relay_grading::projects::plan::Plan;
use judge_relay_grading::projects::problem_files::ProblemFiles;
use judge_relay_grading::projects::{tries, unread};
use judge_relay_judging::job::result::{CheckerFailure, ProblemProgram};
use judge_relay_judging::languages::canonical_language;
use judge_relay_operations::common::retry::{again, operate_again};
use judge_relay_operations::delivery::submissions::from_file;
use judge_relay_operations::delivery::submissions::submit::Receipt;
use judge_relay_operations::operator::submissions::single::{self, SetExcluded};
use judge_relay_operations::reports::results;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::exclusions::{self, ExclusionChange};

use super::limits::Limits;
use super::options::Progress;
use super::planning::Planning;
use super::run::Run;
use super::store::standings::{Age, Standing};
use super::submitter::Submitter;
use super::verdicts::{self, Ending};
use super::{feedback, problem_files};

/// The most faults of the problem that are reported. The driver of each language may have its own.
const PROBLEM_FAULTS_MAX: usize = 3;

pub(super) struct Judging<'a> {
    submitter: Submitter<'a>,
    problem: ProblemFiles,
    /// By user: the files that may be a start.
    programs: BTreeMap<String, Vec<Program>>,
    /// By user: all files.
    paths: BTreeMap<String, Vec<PathBuf>>,
    /// By user.
    pub results: BTreeMap<String, HandInResult>,
    pub problem_faults: Vec<Warning>,
}

#[derive(Default)]
pub(super) struct HandInResult {
    /// `None` if every try was refused.
    pub best: Option<Graded>,
    pub doubts: Vec<Doubt>,
    pub skipped: BTreeMap<PathBuf, Skip>,
    /// What the student may read of the best try.
    pub feedback: String,
    /// Of each try, from before anything else was read of it.
    pub standings: Vec<Standing>,
}

impl<'a> Judging<'a> {
    pub async fn new(
        run: &'a Run<'a>,
        download: &'a Download,
        programs: Vec<Program>,
        paths: BTreeMap<String, Vec<PathBuf>>,
    ) -> Outcome<Judging<'a>> {
        let Session { pool, tenant, .. } = run.session;
        Ok(Judging {
            submitter: Submitter::new(run, download).await?,
            problem: again(async || problem_files::read(pool, tenant, &run.options.template.problem).await).await?,
            programs: by_user(programs),
            paths,
            results: BTreeMap::new(),
            problem_faults: Vec::new(),
        })
    }

    pub fn users(&self) -> BTreeSet<String> {
        self.programs.keys().cloned().collect()
    }

    /// Gives these users a result, or a newer one. Fails with invalid fields only if an option is at fault.
    pub async fn judge(&mut self, users: &BTreeSet<String>) -> Outcome<()> {
        let submitter = &self.submitter;
        let problem = &self.problem;
        let run = submitter.run;
        let total = self.programs.len();
        let mut unplanned = users.iter();
        let mut open = VecDeque::new();
        let mut driver_faults = BTreeMap::new();
        loop {
            while has_room(&open, &run.options.limits)
                && let Some(user) = unplanned.next()
            {
                run.report(Progress::Submitting { number: total - unplanned.len(), total });
                let programs = self.programs.get(user).map_or(&[][..], Vec::as_slice);
                let paths = self.paths.get(user).map_or(&[][..], Vec::as_slice);
                let budget = Budget::new(run.options.limits.planning_steps);
                let plan = Planning { submitter, problem, paths, programs, budget: &budget }.plan().await?;
                let steps = budget.spent();
                let mut hand_in = HandIn { user, paths, programs, plan, steps, pending: None, standings: Vec::new() };
                hand_in.submit_next_try(submitter).await?;
                open.push_back(hand_in);
            }
            let Some(mut hand_in) = open.pop_front() else { return Ok(()) };
            match hand_in.await_result(run, problem, &mut driver_faults).await {
                Ok(Some(fault)) => add_fault(&mut self.problem_faults, fault),
                Ok(None) => {}
                Err(OperationError::NotFound(_)) if run.is_erased(hand_in.user).await? => continue,
                Err(other) => return Err(other),
            }
            hand_in.submit_next_try(submitter).await?;
            if hand_in.pending.is_some() {
                open.push_back(hand_in);
                continue;
            }
            let user = hand_in.user.to_owned();
            let mut result = hand_in.finish(submitter, problem, total).await?;
            if let Some(best) = &mut result.best {
                let earlier = self.results.get(&user).and_then(|earlier| earlier.best.as_ref());
                best.is_unchanged &= earlier.is_none_or(|earlier| earlier.is_unchanged);
                run.report(Progress::Judged { done: total - unplanned.len() - open.len(), total, result: best });
            }
            self.results.insert(user, result);
        }
    }

    /// Replaces the results of the users who were erased meanwhile.
    pub async fn skip_erased(&mut self) -> Outcome<()> {
        let users = Vec::from_iter(self.programs.keys().map(String::as_str));
        for user in self.submitter.run.erased(&users).await? {
            let skipped = [(self.programs[&user][0].file.clone(), Skip::Erased)].into();
            self.results.insert(user, HandInResult { skipped, ..HandInResult::default() });
        }
        Ok(())
    }
}

fn add_fault(faults: &mut Vec<Warning>, CheckerFailure { message, error_output, .. }: CheckerFailure) {
    let is_known = |fault: &Warning| matches!(fault, Warning::Faulty { message: known, .. } if *known == message);
    if faults.len() < PROBLEM_FAULTS_MAX && !faults.iter().any(is_known) {
        faults.push(Warning::Faulty { message, error_output: error_output.text });
    }
}

fn by_user(programs: Vec<Program>) -> BTreeMap<String, Vec<Program>> {
    let mut all: BTreeMap<String, Vec<Program>> = BTreeMap::new();
    for program in programs {
        all.entry(program.user.clone()).or_default().push(program);
    }
    all
}

/// Whether a further hand-in may be planned. The steps of a plan bound its memory.
fn has_room(open: &VecDeque<HandIn<'_>>, limits: &Limits) -> bool {
    open.len() < limits.open_hand_ins && open.iter().map(|one| one.steps).sum::<usize>() <= limits.planning_steps / 2
}

struct HandIn<'a> {
    user: &'a str,
    paths: &'a [PathBuf],
    /// The files that may be a start.
    programs: &'a [Program],
    plan: Plan,
    /// What the plan has taken of its budget.
    steps: usize,
    pending: Option<Pending>,
    standings: Vec<Standing>,
}

/// A submitted try.
struct Pending {
    /// The indices of its start, and of the try.
    place: (usize, usize),
    program: Program,
    receipt: Receipt,
}

impl HandIn<'_> {
    /// `total` is the number of all hand-ins.
    async fn finish(self, submitter: &Submitter<'_>, problem: &ProblemFiles, total: usize) -> Outcome<HandInResult> {
        let Submitter { run, download, .. } = submitter;
        let mut result = HandInResult::default();
        if let Some(best) = self.plan.project.best() {
            result.doubts = run.time.spend(|| self.doubts(&best, download, &run.extensions)).await?;
            if run.options.with_feedback {
                let bytes_max = run.options.limits.feedback_bytes / total;
                let mut reader = results::feedback::Reader::new(run.session, VecDeque::new());
                let reported = reader.read(best.id).await?;
                result.feedback = feedback::read(&mut reader, reported, &best, problem, bytes_max).await?;
            }
            // The judge's messages can be long, and the diagnosis has what the report needs of them.
            result.best = Some(Graded { failure: Failure::default(), ..best });
        }
        Ok(HandInResult { skipped: self.plan.skipped, standings: self.standings, ..result })
    }

    fn doubts(&self, best: &Graded, download: &Download, extensions: &Extensions) -> Vec<Doubt> {
        if best.is_accepted() {
            return Vec::new();
        }
        let inventory = Inventory::read(download.folder(), &self.programs[0], self.paths, download.encoding);
        let mut reader = Reader::new(download.encoding);
        let others = doubts::find(&self.plan.project, best, &inventory, &mut |path| reader.read(path));
        unread::doubt(&self.plan.project, best, self.paths, download, extensions).into_iter().chain(others).collect()
    }

    async fn submit_next_try(&mut self, submitter: &Submitter<'_>) -> Outcome<()> {
        let mut reader = Reader::new(submitter.download.encoding);
        while let Some(place @ (at, index)) = self.plan.project.next_try() {
            let start = &mut self.plan.project.starts[at];
            let program = self.programs.iter().find(|program| program.file == start.file).cloned().unwrap_or_default();
            let submitted = match start.tries[index].read_further_files(&mut reader) {
                Err(why) => Err(why.to_string()),
                Ok(Some(_)) if place != (0, 0) && !submitter.takes_further_files().await? => {
                    Err("these files need `judge-relay judger`".to_owned())
                }
                Ok(further) => submitter.submit(&program, further.as_ref(), start.is_rival, &mut reader).await?,
            };
            let why = match submitted {
                Ok(receipt) => {
                    self.pending = Some(Pending { place, program, receipt });
                    break;
                }
                Err(why) => submitter.download.shown(&why),
            };
            if index == 0 && !start.is_rival {
                self.plan.skipped.insert(start.file.clone(), Skip::Refused(why.clone()));
            }
            start.tries[index].progress = tries::Progress::Refused(why);
        }
        Ok(())
    }

    /// Returns why the problem's current version cannot judge the try. `driver_faults` collects those of the drivers
    /// by their language, so that no further hand-in waits for the same failure.
    async fn await_result(
        &mut self,
        run: &Run<'_>,
        problem: &ProblemFiles,
        driver_faults: &mut BTreeMap<String, CheckerFailure>,
    ) -> Outcome<Option<CheckerFailure>> {
        let session = run.session;
        let Some(Pending { place: (at, index), program, receipt }) = self.pending.take() else { return Ok(None) };
        let language = from_file::language(&program.file, run.options.template.language.as_deref(), &run.extensions);
        let language = canonical_language(language.unwrap_or_default());
        let Ending { mut standing, problem_fault } =
            verdicts::wait(run, receipt.id.0, driver_faults.get(&language)).await?;
        let is_outdated = standing.age == Age::Outdated;
        let problem_fault = problem_fault.filter(|_| !is_outdated);
        if let Some(fault) = problem_fault.as_ref().filter(|fault| fault.program == ProblemProgram::Driver) {
            driver_faults.insert(language.clone(), fault.clone());
        }
        let start = &mut self.plan.project.starts[at];
        let mut result = Graded {
            language,
            program,
            used: start.tries[index].used.clone(),
            is_unchanged: receipt.replayed,
            ..verdicts::result_of(&standing)
        };
        result.withheld = result.withheld.or(problem_fault.as_ref().map(|_| Withheld::FaultyProblem));
        if result.verdict.is_some() {
            let report = verdicts::read_report(session, result.id).await?;
            let driver = problem.driver_files(&result.language);
            verdicts::explain(&mut result, &report, driver);
        }
        // Only the verdict reveals a stray source. It's a compile error, so it earns nothing until it's excluded. Do so
        // even if the student is disqualified, or it would count once the student is reinstated.
        if !start.is_rival && start.has_stray_source(&result) {
            standing.is_excluded |= exclude(session, receipt.id, "a try with a stray source of its hand-in").await?;
        }
        start.tries[index].progress = tries::Progress::Ended(Box::new(result));
        self.standings.push(standing);
        Ok(problem_fault)
    }
}

/// Keeps a try out of the results, unless somebody has included it. Returns whether it has done so.
async fn exclude(session: Session<'_>, id: SubmissionId, reason: &str) -> Outcome<bool> {
    if again(async || exclusions::was_changed(session.pool, id).await).await? {
        return Ok(false);
    }
    let input = || SetExcluded { reason: Some(reason.to_owned()) }.into();
    match operate_again(async || single::set_excluded(session, id, ExclusionChange::Exclude, input()).await).await {
        Ok(()) => Ok(true),
        // Another run may have excluded it meanwhile. If it still counts, the report lists it.
        Err(OperationError::NotNow(_)) => Ok(false),
        Err(other) => Err(other),
    }
}
