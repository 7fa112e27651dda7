//! Runs a case in which the user's program talks to an interactor, and decides whose failure came first.
//!
//! On go-judge, a program that writes after its interactor has exited is killed by SIGPIPE. The judger therefore puts a
//! proxy between the two, reruns the submission's first failed case and keeps the proxy for the remaining cases.

use std::rc::Rc;
use std::time::Duration;

use judge_relay_judging::job::result::Kind;
use judge_relay_judging::problem::Convention;
use judge_relay_judging::problem::credit::Credit;

use crate::job::{AdmittedProgram, OutputCheck};
use crate::judging::cases::{ANSWER, CaseOutcome, CaseRun, ERROR_OUTPUT_BYTES, INPUT, NeedsDrainedPipes};
use crate::judging::compiler::Executable;
use crate::judging::confirmation::{Placement, Symptom, allows_direct_pipes};
use crate::judging::icpc;
use crate::judging::rulings::{self, Ruling};
use crate::sandbox::Descriptor::{Discard, ErrorOutput, Log, Peer, Read};
use crate::sandbox::{Command, End, File, Outcome, Pipes, SandboxError};

/// The file in which an interactor records the dialogue for the check that follows.
const RECORD: &str = "judge-relay-record";
/// Runs its arguments, and then keeps the pipes open until the other side ends.
const KEEP_OPEN: &str =
    concat!(r#"run_jury() { exec "$@"; };"#, include_str!("../hold_output.sh"), "cat >/dev/null; exit");
/// An interactor that only waits ends within this time after the user's program.
const REACTION_TIME: Duration = Duration::from_millis(500);
/// A program that crashes by itself does so within this time, plus twice the time of its first dialogue.
const CRASH_TIME: Duration = Duration::from_millis(250);

pub struct Dialogue<'a> {
    case: &'a CaseRun<'a>,
    interactor: Executable<'a>,
    input: Rc<File>,
    answer: Rc<File>,
    pipes: Pipes,
}

impl<'a> Dialogue<'a> {
    pub async fn prepare(case: &'a CaseRun<'a>, interactor: &'a AdmittedProgram) -> Result<Self, SandboxError> {
        let is_direct = case.runner.sandbox.prefers_direct_pipes() && allows_direct_pipes(case.repeated);
        Ok(Dialogue {
            case,
            interactor: case.executable(interactor),
            input: case.upload_input().await?,
            answer: case.upload_answer().await?,
            pipes: if is_direct { Pipes::Direct } else { Pipes::Drained },
        })
    }

    /// Over direct pipes, there is no outcome if the program has failed or the interactor has given it nothing.
    pub async fn run(&self) -> Result<Result<CaseOutcome, NeedsDrainedPipes>, SandboxError> {
        let [run, mut jury] = self.talk(self.interactor_command(), Duration::MAX).await?;
        let ruling = self.case.ruling_of(&self.interactor, &mut jury).await?;
        if self.pipes == Pipes::Direct && (run.end != End::Exited(0) || is_rejection(&ruling)) {
            return Ok(Err(NeedsDrainedPipes { end: run.end }));
        }
        self.judge(run, jury, ruling).await.map(Ok)
    }

    /// `run` is of the user's program, and `ruling` of the interactor alone.
    async fn judge(&self, mut run: Outcome, mut jury: Outcome, ruling: Ruling) -> Result<CaseOutcome, SandboxError> {
        let Dialogue { case, interactor, .. } = self;
        let is_part = ruling.part != Credit::Nothing;
        let jury_symptom = rulings::symptom_of_jury(interactor.program, &jury);

        if let Some(failure) = rulings::of_user(case.user.program, &run) {
            let cpu_limit = (run.end == End::CpuLimit).then_some(Symptom::DialogueCpuLimit);
            let is_icpc = interactor.program.convention == Convention::Icpc;
            let has_jury_failed_first = if is_icpc {
                icpc::has_ended_first(&jury, &ruling)
            } else {
                rulings::cannot_start(interactor.program, &jury) || has_exceeded_limit(&jury, &run, failure.kind)
            };
            if has_jury_failed_first {
                // An interactor that loses its peer in the middle of its work may end in any way.
                let has_lost_peer = jury.wall + REACTION_TIME > run.wall;
                let symptom = match (jury.end, run.end) {
                    // An endless program often waits for its reader, so it needs longer to reach its CPU limit.
                    (End::OutputLimit, End::WallLimit) => {
                        Some(Symptom::WallLimit { interactor_time: 3 * run.limits.cpu })
                    }
                    _ if has_lost_peer => {
                        // The interactor may have failed only because a busy host ended the program.
                        let cause = Symptom::of_end(&run).filter(|_| rulings::is_judge_failure(ruling.kind));
                        waited_for_jury(&run, &jury).or(Symptom::stronger(jury_symptom, cpu_limit.or(cause)))
                    }
                    _ => jury_symptom,
                };
                return Ok(CaseOutcome { run, output: None, ruling, symptom });
            }
            // A part of the points needs the same proof as all of them.
            let kind = if is_part { Kind::Accepted } else { ruling.kind };
            if !is_icpc && let Some(waited) = self.repeat_with_open_input(&run, &jury, kind).await? {
                run = waited;
            } else {
                let own_symptom = waited_for_jury(&run, &jury).or(Symptom::of_end(&run));
                // How the interactor ended after losing its peer must not hide the time-out.
                let symptom = cpu_limit.or(Symptom::stronger(own_symptom, jury_symptom));
                return Ok(CaseOutcome { run, output: None, ruling: failure, symptom });
            }
        }

        if is_rejection(&ruling) || !self.has_record() {
            let symptom = jury_symptom.filter(|_| ruling.kind != Kind::Accepted);
            return Ok(CaseOutcome { run, output: None, ruling, symptom });
        }
        let record = match jury.kept_file.take() {
            Some(record) => record,
            None => case.runner.sandbox.put(&String::new().into()).await?,
        };
        let mut outcome = case.judge_output(run, &self.input, record).await?;
        let scale = case.context.scale;
        let does_interactor_decide = match outcome.ruling.kind {
            Kind::Accepted => is_part || case.job.output_check.checker().is_none(),
            _ => is_part && scale.earned(ruling.part) < scale.earned(outcome.ruling.part),
        };
        if does_interactor_decide {
            outcome.ruling = ruling;
        }
        Ok(outcome)
    }

    /// A program that reads on after the interactor has left may crash or spin at the end of its input. No sandbox tells
    /// who ended first, so the case is repeated with an input that never ends. Returns that run if the program waits.
    /// If the record has overflowed, that run has none, and is also returned if the program finishes.
    async fn repeat_with_open_input(
        &self,
        run: &Outcome,
        jury: &Outcome,
        jury_kind: Kind,
    ) -> Result<Option<Outcome>, SandboxError> {
        let mut interactor = self.interactor_command();
        let has_overflowed = jury.end == End::OutputLimit;
        if has_overflowed {
            interactor.kept_file = None;
            if let Some(record) = interactor.arguments.iter_mut().find(|argument| argument.as_str() == RECORD) {
                "/dev/null".clone_into(record);
            }
        } else if !may_have_read_on(run, jury) {
            return Ok(None);
        }
        // After an earlier rejection, this one can give neither points nor a new verdict, so a short wait will do.
        let is_further_rejection =
            !has_overflowed && jury_kind != Kind::Accepted && self.case.context.has_occurred(jury_kind);
        let dialogue_time = if run.end.is_crash() { run.wall } else { jury.wall };
        let wall_max = if is_further_rejection { 2 * dialogue_time + CRASH_TIME } else { Duration::MAX };
        // Only the program matters here, and a long log would cost a further run.
        interactor.descriptors[2] = Discard;
        let [again, _] = self.talk(interactor.inside_script(KEEP_OPEN), wall_max).await?;
        let has_spun = again.cpu >= again.limits.cpu.min(again.wall) / 4;
        let has_waited = again.end == End::WallLimit && (run.end.is_crash() || !has_spun);
        let has_finished = has_overflowed && again.end == End::Exited(0);
        Ok((has_waited || has_finished).then_some(again))
    }

    /// Whether the interactor writes a file, which is then checked.
    fn has_record(&self) -> bool {
        !matches!(self.case.job.output_check, OutputCheck::Nobody)
    }

    pub fn interactor_command(&self) -> Command<'_> {
        let Dialogue { interactor, input, answer, .. } = self;
        let extra_time = self.case.conditions.extra_time;
        if interactor.program.convention == Convention::Icpc {
            return icpc::command(self.case, interactor, [Peer, Peer], input, answer);
        }
        let mut command = interactor.command(vec![Peer, Peer, Log, Read(input), Read(answer)], extra_time);
        command.kept_file = self.has_record().then_some(RECORD);
        command.files.extend([(INPUT, &**input), (ANSWER, &**answer)]);
        command.arguments.extend([INPUT, command.kept_file.unwrap_or("/dev/null"), ANSWER].map(str::to_owned));
        command
    }

    /// Returns the outcomes of the user's program and of the interactor.
    async fn talk(&self, interactor: Command<'_>, wall_max: Duration) -> Result<[Outcome; 2], SandboxError> {
        let descriptors = vec![Peer, Peer, ErrorOutput(ERROR_OUTPUT_BYTES)];
        let mut user = self.case.user.command(descriptors, self.case.conditions.extra_time);
        user.idle_sandboxes = self.case.idle_sandboxes;
        self.talk_with(user, interactor, wall_max).await
    }

    pub async fn talk_with(
        &self,
        mut user: Command<'_>,
        mut interactor: Command<'_>,
        wall_max: Duration,
    ) -> Result<[Outcome; 2], SandboxError> {
        user.limits.wall = user.limits.wall.min(wall_max);
        // If both wait for each other, the user's time must end first.
        interactor.limits.wall += user.limits.wall;
        let shares_core = self.case.conditions.placement == Placement::OneCore;
        let commands = [user, interactor].map(|command| Command { pipes: self.pipes, shares_core, ..command });
        self.case.runner.run(commands).await
    }
}

fn is_rejection(ruling: &Ruling) -> bool {
    ruling.kind != Kind::Accepted && ruling.part == Credit::Nothing
}

/// Whether a limit or the host ended the interactor. Many an interactor spins at the end of its input, so time that it
/// used after the program had failed by itself does not excuse that failure.
fn has_exceeded_limit(jury: &Outcome, run: &Outcome, failure: Kind) -> bool {
    let was_first = jury.wall <= run.wall + REACTION_TIME;
    match jury.end {
        End::MemoryLimit => true,
        // A program that prints without end overflows the record.
        End::OutputLimit => run.end != End::CpuLimit && failure != Kind::MemoryLimitExceeded,
        End::WallLimit => was_first || run.end == End::WallLimit,
        End::CpuLimit => was_first,
        end => end.is_kill() && was_first,
    }
}

fn may_have_read_on(run: &Outcome, jury: &Outcome) -> bool {
    let has_crashed_or_spun = (run.end.is_crash() && !run.end.is_kill()) || run.end == End::CpuLimit;
    has_crashed_or_spun && matches!(jury.end, End::Exited(_) | End::Signalled(_))
}

/// The time that an interactor takes is not the program's. If the interactor was busy, the next run gets that time too.
pub fn waited_for_jury(run: &Outcome, jury: &Outcome) -> Option<Symptom> {
    let was_jury_busy = jury.cpu > run.wall / 10 || jury.wall > run.wall + REACTION_TIME;
    (run.end == End::WallLimit && was_jury_busy).then_some(Symptom::WallLimit { interactor_time: jury.limits.cpu })
}
