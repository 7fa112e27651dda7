//! Runs a case in which the user's program talks to an interactor, and decides whose failure came first.

use std::time::Duration;

use judge_relay_protocol::job::Check;
use judge_relay_protocol::job::result::Kind;
use judge_relay_protocol::problem::Convention;

use super::cases::{ANSWER, CaseRun, ERROR_OUTPUT_BYTES, INPUT, Trial};
use super::compiler::Executable;
use super::confirmation::Doubt;
use super::icpc;
use super::rulings::{self, JURY_ERROR_BYTES};
use crate::sandbox::Descriptor::{ErrorOutput, Message, Peer, Read};
use crate::sandbox::{Command, End, File, Outcome, SandboxError};

/// The file in which an interactor records the dialogue for the check that follows.
const RECORD: &str = "judge-relay-record";
/// Runs its arguments, and then keeps the pipes open until the other side ends.
const STAY: &str = r#""$@"; cat >/dev/null; exit"#;
/// An interactor that only waits ends within this time after the user's program.
const REACTION_TIME: Duration = Duration::from_millis(500);

impl CaseRun<'_> {
    pub async fn run_dialogue(&self, interactor: &Executable<'_>, input: &File) -> Result<Trial, SandboxError> {
        let answer = self.runner.upload(self.answer.as_ref().unwrap_or(&String::new().into())).await?;
        let command = || self.interactor_command(interactor, input, &answer);
        let [mut run, mut jury] = self.talk(command()).await?;
        let jury_doubt = rulings::doubt_of_jury(interactor.program, &jury);

        if let Some(ruling) = rulings::of_user(self.user.program, &run) {
            let is_icpc = interactor.program.convention == Convention::Icpc;
            let mut does_jury_count = if is_icpc {
                icpc::has_ended_first(&jury)
            } else {
                rulings::cannot_start(interactor.program, &jury) || was_stopped_first(&jury, &run)
            };
            // A program that reads on after the interactor has left may crash or spin at the end of its input. No sandbox
            // tells who ended first, so the case is repeated with an input that never ends: such a program then waits.
            if !is_icpc && !does_jury_count && may_have_read_on(&run, &jury) {
                let [again, _] = self.talk(command().inside_script(STAY)).await?;
                if again.end == End::WallLimit && (run.end.is_crash() || again.cpu < again.limits.cpu / 4) {
                    does_jury_count = true;
                    run = again;
                }
            }
            if !does_jury_count {
                let doubt = Doubt::stronger(doubt_of_user(&run, &jury), jury_doubt);
                return Ok(Trial { run, output: None, ruling, doubt });
            }
        }

        let ruling = rulings::of_jury(interactor.program, &jury);
        if ruling.kind != Kind::Accepted || matches!(self.job.spec.check, Check::None) {
            let doubt = jury_doubt.filter(|_| ruling.kind != Kind::Accepted);
            return Ok(Trial { run, output: None, ruling, doubt });
        }
        let record = match jury.kept_file.take() {
            Some(record) => record,
            None => self.runner.sandbox.put(&String::new().into()).await?,
        };
        let mut trial = self.judge_output(run, input, record).await?;
        if trial.ruling.kind == Kind::Accepted && self.checker.is_none() {
            trial.ruling = ruling;
        }
        Ok(trial)
    }

    fn interactor_command<'a>(&self, interactor: &'a Executable<'_>, input: &'a File, answer: &'a File) -> Command<'a> {
        if interactor.program.convention == Convention::Icpc {
            return icpc::command(interactor, [Peer, Peer], input, answer, self.allowance);
        }
        let descriptors = vec![Peer, Peer, Message(JURY_ERROR_BYTES), Read(input), Read(answer)];
        let mut command = interactor.command(descriptors, self.allowance);
        command.kept_file = (!matches!(self.job.spec.check, Check::None)).then_some(RECORD);
        command.files.extend([(INPUT, input), (ANSWER, answer)]);
        command.arguments.extend([INPUT, command.kept_file.unwrap_or("/dev/null"), ANSWER].map(str::to_owned));
        command
    }

    /// Returns the outcomes of the user's program and of the interactor.
    async fn talk(&self, mut interactor: Command<'_>) -> Result<[Outcome; 2], SandboxError> {
        let user = self.user.command(vec![Peer, Peer, ErrorOutput(ERROR_OUTPUT_BYTES)], self.allowance);
        // If both wait for each other, the user's time must end first.
        interactor.limits.wall += user.limits.wall;
        self.runner.run([user, interactor]).await
    }
}

/// Whether the sandbox or its host ended the interactor while the user's program still needed it.
fn was_stopped_first(jury: &Outcome, run: &Outcome) -> bool {
    (jury.end == End::CpuLimit || jury.end.is_kill()) && jury.wall <= run.wall + REACTION_TIME
}

fn may_have_read_on(run: &Outcome, jury: &Outcome) -> bool {
    let has_crashed_or_spun = (run.end.is_crash() && !run.end.is_kill()) || run.end == End::CpuLimit;
    has_crashed_or_spun && matches!(jury.end, End::Exited(_) | End::Signalled(_))
}

/// The time that an interactor takes is not the program's. If the interactor was busy, the next run gets that time too.
fn doubt_of_user(run: &Outcome, jury: &Outcome) -> Option<Doubt> {
    let was_jury_busy = jury.cpu > run.wall / 10 || jury.wall > run.wall + REACTION_TIME;
    if run.end == End::WallLimit && was_jury_busy {
        return Some(Doubt::WallLimit { interactor_time: jury.limits.cpu });
    }
    Doubt::of_end(run)
}
