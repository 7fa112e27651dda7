//! Judges a job in steps: get the data, compile, run the cases, and ask the problem's grader.
//!
//! [`Judging`] knows which steps come next, and takes their outputs. It does no I/O, so a job can pause between any two
//! steps, and continue in any sandbox.
//!
//! Several cases may run at once, but a result counts only when all earlier cases have theirs. So a job ends exactly as
//! if its cases had run one by one, and a case that ran ahead in vain leaves no trace.

mod cases;
mod checker_failure;
mod cms;
mod comparison;
mod compile_time;
mod compiler;
mod compiler_message;
mod confirmation;
mod driver_syntax;
mod explained_cases;
mod explanation;
mod grader;
mod heng;
mod host_settings;
mod icpc;
mod killed_pass;
mod known_good;
mod libraries;
mod modes;
mod output_check;
mod precompiled_files;
mod progress;
mod recent_programs;
mod rulings;
mod runner;
mod script_encoding;
mod shared_folders;
mod source_error;
mod step;
mod syntax;
mod testlib;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use compiler::{Compilation, Compiled};
use confirmation::{Conditions, Decision, Run, conditions_after, decide};
use judge_relay_judging::job::result::{Finish, Kind};
pub use known_good::PassedTest;
use progress::{CaseContext, Progress, finish_of_error, finish_without_score};
pub use progress::{deciding_kind, system_error};
pub use runner::Runner;
use step::JudgedCase;
pub use step::{Output, Step, StepError, Task};

use crate::job::{AdmittedJob, LogIds, Role};
use crate::metrics::Counter;
use crate::sandbox::local::IdleSandboxes;
use crate::scheduling::{DataSample, Names, Neighbours, Placement};
use crate::test_data::{Archive, normalised};

/// How far a job may run ahead of its first unfinished case.
const CASES_AHEAD_MAX: usize = 32;
/// A job ends as a system error once sandboxes have failed this often at one of its cases.
const FAILURES_MAX: u32 = 3;

pub struct Judging {
    pub job: Rc<AdmittedJob>,
    progress: Progress,
    archive: Option<Rc<Archive>>,
    data_sample: Option<DataSample>,
    /// By sandbox: the programs that are compiled there, in the order of [`AdmittedJob::programs`].
    programs: BTreeMap<String, Vec<Rc<Compiled>>>,
    /// The programs that any sandbox has compiled, also one that has since lost them.
    ever_compiled: BTreeSet<Role>,
    /// The sandboxes whose compiler rejects a program that another sandbox has compiled.
    unsuited: BTreeSet<String>,
    /// The cases that have ended and do not count yet. An error is the job's fault.
    ended: BTreeMap<usize, anyhow::Result<JudgedCase>>,
    /// The runs that did not count.
    repeated: Vec<Run>,
    /// For the next steps.
    conditions: Conditions,
    /// Whether the job has timed out or lacked room, to which cases in borrowed slots may have contributed.
    forbids_borrowing: bool,
    /// Failures of sandboxes since the last case ended.
    failures: u32,
    shortage: Option<Shortage>,
    /// They belong to this job, so no other can get one.
    idle_sandboxes: Rc<IdleSandboxes>,
}

/// The sandbox that last had too little room or memory for a job.
struct Shortage {
    sandbox: String,
    needs_emptying: bool,
}

impl Judging {
    pub fn new(job: Rc<AdmittedJob>) -> Judging {
        Judging {
            job,
            progress: Progress::default(),
            archive: None,
            data_sample: None,
            programs: BTreeMap::new(),
            ever_compiled: BTreeSet::new(),
            unsuited: BTreeSet::new(),
            ended: BTreeMap::new(),
            repeated: Vec::new(),
            conditions: Conditions::default(),
            forbids_borrowing: false,
            failures: 0,
            shortage: None,
            idle_sandboxes: Rc::default(),
        }
    }

    pub fn needs_download(&self) -> bool {
        self.job.spec.data.is_some() && self.archive.is_none()
    }

    /// Notes which files the job's sandbox will need, for the choice of that sandbox.
    pub fn sample_data(&mut self, archive: &Archive) {
        let cases = &self.job.spec.cases;
        let mut names: Vec<&String> = cases.iter().map(|case| &case.input).collect();
        let mut compared: Vec<&String> = cases.iter().filter_map(|case| case.answer.as_ref()).collect();
        if self.job.needs_answers_in_sandbox() {
            names.append(&mut compared);
        }
        let file = |name: &String| archive.get(&normalised(name)).map(|file| (file.size, file.hash.as_str()));
        let output_bytes = compared.into_iter().filter_map(file).map(|(size, _)| size).sum();
        self.data_sample = DataSample::of(names.into_iter().filter_map(file), output_bytes);
    }

    /// Whether the input of this case is in the job's zip, and is on its way to the sandbox.
    pub fn awaits_input(&self, index: usize, runner: &Runner) -> bool {
        let name = &self.job.spec.cases[index].input;
        let input = self.archive.as_ref().and_then(|archive| archive.get(&normalised(name)));
        input.is_some_and(|input| runner.is_uploading(&input.hash))
    }

    pub fn cases_done(&self) -> usize {
        self.progress.cases_done()
    }

    /// Whether it may refuse a sandbox that has its languages.
    pub fn refuses_sandboxes(&self) -> bool {
        !self.unsuited.is_empty() || self.shortage.is_some()
    }

    /// Whether its next step may run only in one of the sandboxes with the most slots.
    pub fn needs_most_slots(&self) -> bool {
        self.conditions.has_most_slots
    }

    /// Of the sandboxes that have the job's languages, those that may run its next step.
    pub fn placement<'a>(&'a self, mut usable: Names<'a>) -> Placement<'a> {
        if !self.unsuited.is_empty() {
            narrow(&mut usable, |name| !self.unsuited.contains(name));
        }
        // The job empties the sandbox that had no room for it. Then it rather waits for another one than return there.
        if let Some(Shortage { sandbox, needs_emptying }) = &self.shortage {
            narrow(&mut usable, |name| (name == sandbox) == *needs_emptying);
        }
        let avoided = self.run_being_repeated().filter(|run| run.prefers_other_sandbox());
        Placement {
            usable,
            with_program: self.programs.keys().map(String::as_str).collect(),
            avoided: avoided.map(|run| run.sandbox.as_str()),
            data: self.data_sample.clone(),
        }
    }

    fn run_being_repeated(&self) -> Option<&Run> {
        self.repeated.last().filter(|run| match run.step {
            Step::Case(index) => index == self.cases_done(),
            _ => true,
        })
    }

    pub fn neighbours(&self) -> Neighbours {
        match (self.conditions.is_alone, self.forbids_borrowing) {
            (true, _) => Neighbours::None,
            (false, true) => Neighbours::NoBorrowers,
            (false, false) => Neighbours::Any,
        }
    }

    /// The first unfinished step in this sandbox.
    pub fn next_step(&self, sandbox: &str) -> Step {
        if self.shortage.as_ref().is_some_and(|shortage| shortage.needs_emptying && shortage.sandbox == sandbox) {
            return Step::MakeRoom;
        }
        if self.needs_download() {
            return Step::Download;
        }
        match self.job.programs().nth(self.programs.get(sandbox).map_or(0, Vec::len)) {
            Some(program) => Step::Compile(program.role),
            None => self.progress.question().map_or(Step::Case(self.cases_done()), |(number, _)| Step::Grade(number)),
        }
    }

    /// The cases that may run beside the [next step](Self::next_step).
    pub fn further_cases(&self, sandbox: &str, is_running: impl Fn(Step) -> bool) -> impl Iterator<Item = Step> {
        // A case that ran ahead may be what made a sandbox or a run fail.
        let may_run_ahead = matches!(self.next_step(sandbox), Step::Case(_))
            && self.failures == 0
            && self.run_being_repeated().is_none();
        let ahead = (self.cases_done() + 1..self.job.spec.cases.len()).take(CASES_AHEAD_MAX);
        // A failure may make the cases after it needless.
        let failure =
            self.ended.iter().find(|(_, ended)| !matches!(ended, Ok(case) if case.result.kind == Kind::Accepted));
        let failure = failure.map_or(usize::MAX, |(index, _)| *index);
        let is_open = move |index: &usize| {
            is_running(Step::Case(*index)) || (*index < failure && !self.ended.contains_key(index))
        };
        let open = ahead.take_while(move |_| may_run_ahead).filter(is_open);
        open.filter(|index| self.progress.needs_case(&self.job.spec, *index)).map(Step::Case)
    }

    pub fn task(&self, step: Step, runner: &Rc<Runner>) -> Task {
        let context = match step {
            Step::Case(index) => self.progress.context(&self.job.spec, index),
            _ => CaseContext::default(),
        };
        Task {
            step,
            job: Rc::clone(&self.job),
            runner: Rc::clone(runner),
            conditions: self.conditions,
            repeated: self.repeated.clone(),
            archive: self.archive.clone(),
            programs: self.programs.get(&runner.name).cloned().unwrap_or_default(),
            context,
            question: self.progress.question().map(|(_, question)| question.clone()),
            idle_sandboxes: Rc::clone(&self.idle_sandboxes),
        }
    }

    /// Takes the output of a step, or an error that is the job's fault. Returns the finish if the job has ended.
    pub fn record(&mut self, step: Step, sandbox: &str, output: anyhow::Result<Output>) -> Option<Finish> {
        match output {
            Ok(Output::RoomMade) => {
                self.shortage = Some(Shortage { sandbox: sandbox.to_owned(), needs_emptying: false })
            }
            Ok(Output::Downloaded(archive)) => {
                self.sample_data(&archive);
                self.archive = Some(archive);
            }
            Ok(Output::Compiled { role, compilation, run }) => return self.record_compilation(role, compilation, run),
            Ok(Output::Judged { index, case }) => {
                self.ended.insert(index, Ok(*case));
            }
            Ok(Output::Graded { grade, run }) => {
                if !self.confirm(&run) {
                    return None;
                }
                match grade {
                    Ok(grade) => self.progress.add_grade(grade),
                    Err(failure) => return Some(finish_without_score(&self.job.spec, *failure)),
                }
            }
            Err(error) => {
                let Step::Case(index) = step else { return Some(finish_of_error(&self.job.spec, &error)) };
                self.ended.insert(index, Err(error));
            }
        }
        self.count_cases(sandbox)
    }

    /// Counts a failure of a sandbox, and says whether the job may go on.
    pub fn may_try_again(&mut self) -> bool {
        self.failures += 1;
        self.failures < FAILURES_MAX
    }

    /// Notes that a sandbox had too little room or memory. The current case then runs alone.
    pub fn note_shortage(&mut self, sandbox: &str) {
        self.shortage = Some(Shortage { sandbox: sandbox.to_owned(), needs_emptying: true });
        self.conditions.is_alone = true;
        self.forbids_borrowing = true;
    }

    /// Releases the test data, and the programs in this sandbox. No step of the job may be running.
    pub fn forget_files(&mut self, sandbox: &str) {
        self.archive = None;
        self.programs.remove(sandbox);
        self.end_idle_sandboxes();
    }

    pub fn end_idle_sandboxes(&mut self) {
        self.idle_sandboxes = Rc::default();
    }

    fn record_compilation(&mut self, role: Role, compilation: Compilation, run: Run) -> Option<Finish> {
        if !self.confirm(&run) {
            return None;
        }
        // In another sandbox, the program is compiled and confirmed anew.
        self.repeated.retain(|earlier| earlier.step != run.step);
        let sandbox = &run.sandbox;
        let has_compiled = self.ever_compiled.contains(&role);
        if compilation.result.is_err() && has_compiled && self.unsuited.insert(sandbox.clone()) {
            return None;
        }
        self.progress.add_compiler_result(role, compilation.report);
        if role == Role::User {
            self.progress.add_submission(&self.job.user, &compilation.hints, compilation.own_files);
        }
        let job = &self.job.spec;
        match compilation.result {
            Ok(compiled) => {
                self.ever_compiled.insert(role);
                self.programs.entry(sandbox.clone()).or_default().push(compiled);
                self.count_cases(sandbox)
            }
            Err(_) if has_compiled => {
                let why = format!(
                    "a program that has compiled before does not compile in {sandbox}; give all sandboxes the same \
                     compilers"
                );
                Some(system_error(job, &why))
            }
            Err(end) if role == Role::User => Some(self.progress.finish(job, rulings::of_compiler(end), sandbox)),
            Err(_) => Some(self.progress.finish_without_jury(job, role, &compilation.hints, sandbox)),
        }
    }

    /// Adds the ended cases to the progress, up to the first one that is missing or must run again.
    fn count_cases(&mut self, sandbox: &str) -> Option<Finish> {
        let job = Rc::clone(&self.job);
        while let Some(index) = self.progress.next_case(&job.spec) {
            self.ended.retain(|ended, _| *ended >= index);
            let mut case = match self.ended.remove(&index)? {
                Ok(case) => case,
                Err(error) => return Some(finish_of_error(&job.spec, &error)),
            };
            // Cases that have counted since this one started can make its symptom and its explanation needless.
            let context = self.progress.context(&job.spec, index);
            case.run.symptom.take_if(|_| !context.can_change_result(case.result.kind));
            case.explanation.take_if(|_| !context.is_explained(case.result.kind));
            if !self.confirm(&case.run) {
                return None;
            }
            self.progress.add_compiler_result(Role::User, case.syntax_error);
            self.progress.add_checker_failure(case.checker_failure);
            self.progress.add_case(&job.spec, case.result, case.explanation);
            self.failures = 0;
            self.conditions.is_alone = false;
            self.conditions.has_most_slots = false;
            self.shortage.take_if(|shortage| shortage.needs_emptying);
        }
        // Even a job without cases compiles all its programs.
        let is_compiled = matches!(self.next_step(sandbox), Step::Case(_));
        is_compiled.then(|| self.progress.finish(&job.spec, Kind::Unjudged, sandbox))
    }

    /// Carries out the decision on a run, and returns whether the run counts.
    fn confirm(&mut self, run: &Run) -> bool {
        self.forbids_borrowing |= run.is_time_out || run.prefers_other_sandbox();
        match decide(run, &self.repeated) {
            Decision::Count => {}
            // A step checks its sandbox itself. Without that evidence, it can only run again.
            Decision::Check(_) => return false,
            Decision::Repeat(conditions) => {
                self.conditions = conditions;
                self.repeated.push(run.clone());
                // The same fault may have hit the cases that ran ahead. The accepted ones go too, so that a program
                // that guesses gains nothing.
                self.ended.clear();
                return false;
            }
        }
        self.conditions = conditions_after(run, &self.repeated, self.conditions);
        for earlier in self.repeated.iter().filter(|earlier| run.refutes(earlier)) {
            report_unconfirmed(earlier, &self.job.log_ids);
        }
        true
    }
}

/// Keeps only the wanted sandboxes, unless none is wanted.
fn narrow(names: &mut Names<'_>, is_wanted: impl Fn(&str) -> bool) {
    if names.iter().any(|name| is_wanted(name)) {
        *names = names.iter().copied().filter(|name| is_wanted(name)).collect();
    }
}

fn report_unconfirmed(run: &Run, ids: &LogIds) {
    let Some(symptom) = run.symptom else { return };
    let event = format!("a program {} in sandbox {}, but not when it ran again", symptom.description(), run.sandbox);
    if run.blames_sandbox() {
        Counter::UnconfirmedFailures.count(&run.sandbox);
        log::warn!(
            submission_id = ids.submission, attempt_id:% = ids.attempt;
            "{event}. Check the load, memory and disk of that host"
        );
    } else {
        log::info!(
            submission_id = ids.submission, attempt_id:% = ids.attempt;
            "{event}. Nothing shows a fault of the sandbox"
        );
    }
}

/// At most the first `bytes` of a text.
fn cut(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}
