//! Has all hand-ins judged: submits the tries of each program in turn, and keeps one result for each program.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use judge_relay_base::visible;
use judge_relay_grading::download::zips::Reader;
use judge_relay_grading::hand_ins::files::{Found, Program};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::{self, Doubt};
use judge_relay_grading::projects::graded::Graded;
use judge_relay_grading::projects::inventory::Inventory;
use judge_relay_grading::projects::plan::Plan;
use judge_relay_grading::projects::tries::{Progress, Project};
use judge_relay_operations::delivery::submissions::submit::Receipt;
use judge_relay_operations::reports::results::feedback;
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::job::notes;
use judge_relay_protocol::submission::State;
use uuid::Uuid;

use super::submitter::Submitter;
use super::waiting::wait;
use crate::operation::operate_again;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

pub(super) struct Judged {
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
}

/// Prints a line for each program as it gets its result. Fails with invalid fields only if an option is at fault.
pub(super) async fn judge_all(submitter: &Submitter<'_>, found: Found) -> Outcome<Judged> {
    let mut queue = submit_first_tries(submitter, &found).await?;
    let total: usize = queue.iter().map(|hand_in| hand_in.pending.len()).sum();
    let mut skipped = BTreeMap::from_iter(found.skipped);
    let mut graded = Vec::new();
    let mut doubts = Vec::new();
    while let Some(mut hand_in) = queue.pop_front() {
        hand_in.await_results(submitter.session).await?;
        hand_in.submit_next_tries(submitter).await?;
        if !hand_in.pending.is_empty() {
            queue.push_back(hand_in);
            continue;
        }
        let judged = conclude(submitter.session, hand_in.plan, &hand_in.inventory).await?;
        for one in judged.graded {
            let outcome = one.verdict.clone().unwrap_or_else(|| format!("{} as {}", hand_in.states[&one.id], one.id));
            let note = if one.is_unchanged { " (unchanged)" } else { "" };
            err!("[{}/{total}] {}: {outcome}{note}", graded.len() + 1, visible::line(&one.program.user));
            graded.push(one);
        }
        skipped.extend(judged.skipped);
        doubts.extend(judged.doubts);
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
        let mut hand_in =
            HandIn { programs: programs.to_vec(), inventory, plan, pending: Vec::new(), states: HashMap::new() };
        hand_in.submit_next_tries(submitter).await?;
        queue.push_back(hand_in);
    }
    Ok(queue)
}

struct HandIn {
    /// The files that may be a start.
    programs: Vec<Program>,
    inventory: Inventory,
    plan: Plan,
    /// At most one for each program.
    pending: Vec<Pending>,
    /// The state in which each submission has ended.
    states: HashMap<Uuid, String>,
}

/// A submitted try, with its place in the plan.
struct Pending {
    project: usize,
    index: usize,
    program: Program,
    receipt: Receipt,
}

impl HandIn {
    async fn submit_next_tries(&mut self, submitter: &Submitter<'_>) -> Outcome<()> {
        let is_accepted = self.plan.projects.iter().any(Project::is_accepted);
        let mut reader = Reader::default();
        for (at, project) in self.plan.projects.iter_mut().enumerate() {
            while let Some(index) = project.next_try(is_accepted) {
                let has_result = project.results().next().is_some();
                let next = &mut project.tries[index];
                let is_new = matches!(std::mem::replace(&mut next.progress, Progress::Refused), Progress::Untried);
                let Some(program) = self.programs.iter().find(|program| program.file == next.start) else { continue };
                let submitted = match next.read_further_files(&mut reader) {
                    Err(why) => Err(Skip::Refused(why.to_string())),
                    Ok(further) => {
                        if has_result && is_new && !submitter.is_supported(program, further.as_ref()).await? {
                            Err(Skip::Refused("these files need a current `judge-relay judger`".to_owned()))
                        } else {
                            submitter.submit(program, further.as_ref(), &mut reader).await?
                        }
                    }
                };
                match submitted {
                    Ok(receipt) => {
                        self.pending.push(Pending { project: at, index, program: program.clone(), receipt });
                        break;
                    }
                    Err(why) if has_result => {
                        let files =
                            if next.used.is_empty() { "its folders".to_owned() } else { doubts::list(&next.used) };
                        let sentence = format!("the program was not tried with {files}: {why}");
                        project.doubts.push(Doubt::note(program, &sentence));
                    }
                    Err(why) => _ = self.plan.skipped.insert(next.start.clone(), why),
                }
            }
        }
        Ok(())
    }

    async fn await_results(&mut self, session: Session<'_>) -> Outcome<()> {
        for Pending { project, index, program, receipt } in self.pending.drain(..) {
            let status = wait(session, receipt.id.0).await?;
            let points = |points: Option<f64>| points?.try_into().ok();
            let ended = &mut self.plan.projects[project].tries[index];
            ended.progress = Progress::Ended(Box::new(Graded {
                program,
                used: ended.used.clone(),
                id: status.id,
                verdict: status.verdict.as_ref().filter(|_| status.state == State::Judged).map(ToString::to_string),
                score: points(status.score),
                max_score: points(status.max_score),
                is_excluded: status.excluded,
                is_unchanged: receipt.replayed,
                ..Graded::default()
            }));
            self.states.insert(status.id, status.state.to_string());
        }
        Ok(())
    }
}

/// The results of one hand-in whose tries have ended. An accepted submission settles all its doubts.
async fn conclude(
    session: Session<'_>,
    Plan { projects, mut skipped }: Plan,
    inventory: &Inventory,
) -> Outcome<Judged> {
    let is_accepted = projects.iter().any(Project::is_accepted);
    let mut graded = Vec::new();
    let mut unsettled = Vec::new();
    for mut project in projects {
        // The files of the first try count as skipped, unless the best try has them too.
        skipped.entry(project.tries[0].start.clone()).or_insert(Skip::OtherStart);
        for file in &project.tries[0].used {
            skipped.entry(file.clone()).or_insert(Skip::BesideProgram);
        }
        let Some(mut best) = project.best() else { continue };
        if !is_accepted {
            let tried_starts: Vec<PathBuf> = project.results().map(|one| one.program.file.clone()).collect();
            project.doubts.extend(notes_of_judger(session, &best).await?);
            unsettled.extend(doubts::unsettled(project.doubts, &tried_starts, &mut best));
            if unsettled.is_empty() && graded.len() < doubts::REPORTED_MAX {
                let note = inventory.note(&project.tries, &best);
                best.notes.extend(note);
            }
        }
        graded.push(best);
    }
    unsettled.truncate(doubts::REPORTED_MAX);
    Ok(Judged { graded, skipped: skipped.into_iter().collect(), doubts: unsettled })
}

/// Where the judge differs from the student's computer. The student reads doubts too, so they come from the feedback.
async fn notes_of_judger(session: Session<'_>, Graded { program, id, .. }: &Graded) -> Outcome<Vec<Doubt>> {
    let feedback = operate_again(async || feedback::read(session, *id).await).await?;
    let message = feedback.and_then(|feedback| feedback.details.compile_message).unwrap_or_default();
    Ok(notes::for_teacher(&message).into_iter().map(|note| Doubt::note(program, note)).collect())
}
