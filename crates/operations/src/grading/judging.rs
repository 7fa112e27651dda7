//! Has all hand-ins judged: submits the tries of each in turn, and keeps one result.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;

use judge_relay_grading::download::Download;
use judge_relay_grading::download::zips::Reader;
use judge_relay_grading::hand_ins::files::{Found, Program};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::budget::Budget;
use judge_relay_grading::projects::doubts::{self, Doubt};
use judge_relay_grading::projects::failure::{Failure, are_prompts_expected};
use judge_relay_grading::projects::graded::Graded;
use judge_relay_grading::projects::inventory::Inventory;
use judge_relay_grading::projects::plan::Plan;
use judge_relay_grading::projects::tries;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::live_status::{self, LiveStatus};
use judge_relay_store::operator::exclusions::{self, ExclusionChange};
use judge_relay_store::reports::journey;
use uuid::Uuid;

use super::limits::Limits;
use super::options::Progress;
use super::planning::Planning;
use super::problem_files;
use super::run::Run;
use super::submitter::Submitter;
use crate::common::retry::{again, operate_again, until};
use crate::delivery::submissions::submit::Receipt;
use crate::operator::submissions::single::{self, SetExcluded};
use crate::reports::submissions::details::Details;
use crate::{OperationError, Outcome, Session};

pub(super) struct Judged {
    /// At most one for each user.
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
}

/// Fails with invalid fields only if an option is at fault.
pub(super) async fn judge_all(run: &Run<'_>, download: &Download, mut found: Found) -> Outcome<Judged> {
    let Session { pool, tenant, .. } = run.session;
    let submitter = &Submitter::new(run, download).await?;
    let problem = &again(async || problem_files::read(pool, tenant, &run.options.template.problem).await).await?;
    let mut unplanned = by_user(found.programs);
    let total = unplanned.len();
    let mut open = VecDeque::new();
    let mut skipped = BTreeMap::from_iter(found.skipped);
    let mut graded = Vec::new();
    let mut doubts = Vec::new();
    loop {
        while has_room(&open, &run.options.limits)
            && let Some((user, programs)) = unplanned.pop_first()
        {
            run.report(Progress::Submitting { number: total - unplanned.len(), total });
            let paths = found.hand_ins.remove(&user).unwrap_or_default();
            let budget = Budget::new(run.options.limits.planning_steps);
            let plan =
                Planning { submitter, problem, paths: &paths, programs: &programs, budget: &budget }.plan().await?;
            let mut hand_in = HandIn { paths, programs, plan, steps: budget.spent(), pending: None };
            hand_in.submit_next_try(submitter).await?;
            open.push_back(hand_in);
        }
        let Some(mut hand_in) = open.pop_front() else { break };
        hand_in.await_result(run).await?;
        hand_in.submit_next_try(submitter).await?;
        if hand_in.pending.is_some() {
            open.push_back(hand_in);
            continue;
        }
        if let Some(best) = hand_in.plan.project.best() {
            run.report(Progress::Judged { done: total - unplanned.len() - open.len(), total, result: &best });
            doubts.extend(run.time.spend(|| hand_in.doubts(&best, download)).await?);
            // The judge's messages can be long, and the causes have what the report needs of them.
            graded.push(Graded { failure: Failure::default(), ..best });
        }
        skipped.extend(hand_in.plan.skipped);
    }
    graded.sort_by(|one, other| one.program.user.cmp(&other.program.user));
    doubts.sort_by(|one, other| one.user.cmp(&other.user));
    let used: BTreeSet<&PathBuf> = graded.iter().flat_map(|one| one.used.iter().chain([&one.program.file])).collect();
    let skipped = skipped.into_iter().filter(|(file, why)| why.is_failure() || !used.contains(file)).collect();
    Ok(Judged { graded, skipped, doubts })
}

fn by_user(programs: Vec<Program>) -> BTreeMap<String, Vec<Program>> {
    let mut all: BTreeMap<String, Vec<Program>> = BTreeMap::new();
    for program in programs {
        all.entry(program.user.clone()).or_default().push(program);
    }
    all
}

/// Whether a further hand-in may be planned. The steps of a plan bound its memory.
fn has_room(open: &VecDeque<HandIn>, limits: &Limits) -> bool {
    open.len() < limits.open_hand_ins && open.iter().map(|one| one.steps).sum::<usize>() <= limits.planning_steps / 2
}

struct HandIn {
    paths: Vec<PathBuf>,
    /// The files that may be a start.
    programs: Vec<Program>,
    plan: Plan,
    /// What the plan has taken of its budget.
    steps: usize,
    pending: Option<Pending>,
}

/// A submitted try.
struct Pending {
    /// The indices of its start, and of the try.
    place: (usize, usize),
    program: Program,
    receipt: Receipt,
}

impl HandIn {
    fn doubts(&self, best: &Graded, download: &Download) -> Vec<Doubt> {
        if best.is_accepted() {
            return Vec::new();
        }
        let inventory = Inventory::read(download.folder(), &self.programs[0], &self.paths);
        let mut reader = Reader::default();
        doubts::find(&self.plan.project, best, &inventory, &mut |path| reader.read(path))
    }

    async fn submit_next_try(&mut self, submitter: &Submitter<'_>) -> Outcome<()> {
        let mut reader = Reader::default();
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

    async fn await_result(&mut self, run: &Run<'_>) -> Outcome<()> {
        let session = run.session;
        let Some(Pending { place: (at, index), program, receipt }) = self.pending.take() else { return Ok(()) };
        let status = wait(run, receipt.id.0).await?;
        let points = |points: Option<f64>| points?.try_into().ok();
        let start = &mut self.plan.project.starts[at];
        let mut result = Graded {
            program,
            used: start.tries[index].used.clone(),
            id: status.id,
            state: status.state.to_string(),
            verdict: status.verdict.as_ref().filter(|_| status.state == State::Judged).map(ToString::to_string),
            score: points(status.score),
            max_score: points(status.max_score),
            is_excluded: status.excluded,
            is_unchanged: receipt.replayed,
            ..Graded::default()
        };
        if !result.is_accepted() {
            result.failure = read_failure(session, result.id).await?;
        }
        if result.verdict.is_some() && !result.is_excluded {
            if start.is_rival {
                exclude(session, receipt.id, "only compared with the main file of its hand-in").await?;
            } else if start.has_stray_source(&result) {
                exclude(session, receipt.id, "a try with a stray source of its hand-in").await?;
            }
        }
        start.tries[index].progress = tries::Progress::Ended(Box::new(result));
        Ok(())
    }
}

/// Returns once the submission is judged, parked or cancelled. It holds no connection between its polls.
async fn wait(run: &Run<'_>, id: Uuid) -> Outcome<LiveStatus> {
    let poll = async || {
        let (_, status) =
            live_status::read(run.session.pool, id).await?.ok_or(OperationError::NotFound("submission"))?;
        Ok((status.is_final() || status.state == State::Parked).then_some(status))
    };
    until(poll, async || run.report(Progress::Waiting(id))).await
}

/// Keeps a try out of the results, unless somebody has included it.
async fn exclude(session: Session<'_>, id: SubmissionId, reason: &str) -> Outcome<()> {
    if again(async || exclusions::was_changed(session.pool, id).await).await? {
        return Ok(());
    }
    let input = || SetExcluded { reason: Some(reason.to_owned()) }.into();
    match operate_again(async || single::set_excluded(session, id, ExclusionChange::Exclude, input()).await).await {
        // Another run may have excluded it meanwhile. If it still counts, the report lists it.
        Err(OperationError::NotNow(_)) => Ok(()),
        other => other,
    }
}

async fn read_failure(session: Session<'_>, id: Uuid) -> Outcome<Failure> {
    let report = again(async || journey::report_text(session.pool, session.tenant, id).await).await?;
    let Details { cases, compile_message, explanations, .. } =
        Details::for_operators(&report.and_then(|text| text.parse().ok()).unwrap_or_default());
    let mut outputs = explanations.iter().filter_map(|one| one.output.as_ref().zip(one.expected.as_ref()));
    Ok(Failure {
        are_prompts_expected: outputs.any(|(output, expected)| are_prompts_expected(&output.text, &expected.text)),
        compile_message: compile_message.unwrap_or_default(),
        error_output: explanations.into_iter().next().map(|first| first.error_output.text).unwrap_or_default(),
        has_crashed_always: !cases.is_empty() && cases.iter().all(|case| case.verdict == "runtime_error"),
        case_message: cases.into_iter().next().and_then(|case| case.extra_message),
    })
}
