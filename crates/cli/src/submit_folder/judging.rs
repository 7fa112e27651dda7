//! Has all hand-ins judged: submits the tries of each in turn, and keeps one result.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use judge_relay_base::visible;
use judge_relay_grading::download::zips::Reader;
use judge_relay_grading::hand_ins::files::{Found, Program};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::{self, Doubt};
use judge_relay_grading::projects::failure::{Failure, are_prompts_expected};
use judge_relay_grading::projects::graded::Graded;
use judge_relay_grading::projects::inventory::Inventory;
use judge_relay_grading::projects::plan::Plan;
use judge_relay_grading::projects::tries::Progress;
use judge_relay_operations::delivery::submissions::submit::Receipt;
use judge_relay_operations::operator::submissions::single::{self, SetExcluded};
use judge_relay_operations::reports::submissions::details::Details;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::State;
use judge_relay_store::operator::exclusions::{self, ExclusionChange};
use judge_relay_store::reports::journey;
use uuid::Uuid;

use super::submitter::Submitter;
use super::waiting::wait;
use crate::operation::{again, operate_again};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

pub(super) struct Judged {
    /// At most one for each user.
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
}

/// Prints a line for each hand-in as it gets its result. Fails with invalid fields only if an option is at fault.
pub(super) async fn judge_all(submitter: &Submitter<'_>, found: Found) -> Outcome<Judged> {
    let mut queue = submit_first_tries(submitter, &found).await?;
    let total = queue.iter().filter(|hand_in| hand_in.pending.is_some()).count();
    let mut skipped = BTreeMap::from_iter(found.skipped);
    let mut graded = Vec::new();
    let mut doubts = Vec::new();
    while let Some(mut hand_in) = queue.pop_front() {
        hand_in.await_result(submitter.session).await?;
        hand_in.submit_next_try(submitter).await?;
        if hand_in.pending.is_some() {
            queue.push_back(hand_in);
            continue;
        }
        let HandIn { inventory, plan, .. } = hand_in;
        skipped.extend(plan.skipped);
        let Some(best) = plan.project.best() else { continue };
        let outcome = best.verdict.clone().unwrap_or_else(|| format!("{} as {}", best.state, best.id));
        let note = if best.is_unchanged { " (unchanged)" } else { "" };
        let choice = best.choice.as_ref().map(|choice| format!("; {choice}")).unwrap_or_default();
        let line = format!("{}: {outcome}{note}{choice}", best.program.user);
        err!("[{}/{total}] {}", graded.len() + 1, visible::line(&line));
        let mut reader = Reader::default();
        doubts.extend(doubts::find(&plan.project, &best, &inventory, &mut |path| reader.read(path)));
        graded.push(best);
    }
    graded.sort_by(|one, other| one.program.user.cmp(&other.program.user));
    doubts.sort_by(|one, other| one.user.cmp(&other.user));
    let used: BTreeSet<&PathBuf> = graded.iter().flat_map(|one| one.used.iter().chain([&one.program.file])).collect();
    let skipped = skipped.into_iter().filter(|(file, why)| why.is_failure() || !used.contains(file)).collect();
    Ok(Judged { graded, skipped, doubts })
}

async fn submit_first_tries(submitter: &Submitter<'_>, found: &Found) -> Outcome<VecDeque<HandIn>> {
    let by_user: Vec<&[Program]> = found.programs.chunk_by(|one, other| one.user == other.user).collect();
    let mut queue = VecDeque::new();
    let mut report_at = Instant::now();
    for programs in &by_user {
        if report_at <= Instant::now() {
            err!("submitting hand-in {} of {}", queue.len() + 1, by_user.len());
            report_at = Instant::now() + PROGRESS_INTERVAL;
        }
        let files = found.hand_ins.get(&programs[0].user).map_or(&[][..], Vec::as_slice);
        let inventory = Inventory::read(submitter.folder, &programs[0], files);
        let plan = submitter.plan(programs, files, &inventory).await?;
        let mut hand_in = HandIn { programs: programs.to_vec(), inventory, plan, pending: None };
        hand_in.submit_next_try(submitter).await?;
        queue.push_back(hand_in);
    }
    Ok(queue)
}

struct HandIn {
    /// The files that may be a start.
    programs: Vec<Program>,
    inventory: Inventory,
    plan: Plan,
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
                Err(why) => why,
            };
            if index == 0 && !start.is_rival {
                self.plan.skipped.insert(start.file.clone(), Skip::Refused(why.clone()));
            }
            start.tries[index].progress = Progress::Refused(why);
        }
        Ok(())
    }

    async fn await_result(&mut self, session: Session<'_>) -> Outcome<()> {
        let Some(Pending { place: (at, index), program, receipt }) = self.pending.take() else { return Ok(()) };
        let status = wait(session, receipt.id.0).await?;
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
        start.tries[index].progress = Progress::Ended(Box::new(result));
        Ok(())
    }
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
