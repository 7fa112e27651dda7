//! Runs a case in which an ICPC validator has the program start afresh on further inputs.
//!
//! Only the validator's feedback folder goes from one pass to the next, as an archive that the program never gets.

use std::rc::Rc;
use std::time::Duration;

use judge_relay_judging::job::Limits;
use judge_relay_judging::job::result::Kind;
use judge_relay_judging::problem::{MIB, OUTPUT_MIB};

use super::alone;
use super::dialogue::Dialogue;
use crate::job::AdmittedProgram;
use crate::judging::cases::{CaseOutcome, CaseRun, NeedsDrainedPipes};
use crate::judging::checker_failure::FailedJury;
use crate::judging::known_good::{LIMITS, tool};
use crate::judging::rulings::Ruling;
use crate::sandbox::Descriptor::{Discard, Output, Read};
use crate::sandbox::{Command, End, File, SandboxError};

pub const FEEDBACK_FOLDER: &str = "feedback/";
const EARLIER_ARCHIVE: &str = "judge-relay-earlier-feedback";
const ARCHIVE: &str = "judge-relay-feedback";
/// Restores the feedback folder without the last input, and packs it again if the validator asks for another pass.
/// The messages of all passes are in one file, whose end is about this one.
pub const BEFORE_VALIDATOR: &str = r#"
mkdir feedback || exit 126
if [ -f judge-relay-earlier-feedback ]; then
    tar -x -m -o --no-same-permissions -f judge-relay-earlier-feedback -C feedback || exit 126
    rm feedback/nextpass.in
fi
after_jury() {
    cd feedback || exit 126
    [ $code != 42 ] || [ ! -e nextpass.in ] || tar -c -h -f ../judge-relay-feedback . || exit 126
    [ ! -s judgemessage.txt ] || { tail -c 1024 judgemessage.txt >&3; rm judgemessage.txt; }
}
"#;

/// What a validator leaves when it asks for another pass.
pub struct NextPass {
    /// The size of `nextpass.in`.
    pub input_bytes: u64,
    /// The archive of the feedback folder.
    pub feedback: Option<File>,
    /// What operators see if this pass was the last one allowed.
    pub validator: Box<FailedJury>,
}

/// What a pass gets from the one before it.
#[derive(Clone)]
pub struct LaterPass {
    pub input: Rc<File>,
    feedback: Rc<File>,
}

/// The case's time and memory are those of the pass that took most.
pub async fn run(
    case: &CaseRun<'_>,
    interactor: Option<&AdmittedProgram>,
    most: u32,
) -> Result<Result<CaseOutcome, NeedsDrainedPipes>, SandboxError> {
    // A reused container would let a pass leave a trace for the next.
    let mut pass = CaseRun { idle_sandboxes: None, ..case.clone() };
    let mut number = 1;
    let mut slowest = Duration::ZERO;
    let mut largest = 0;
    loop {
        let ended = match interactor {
            Some(interactor) => Dialogue::prepare(&pass, interactor).await?.run().await?,
            None => Ok(alone::run(&pass).await?),
        };
        let Ok(mut outcome) = ended else { return Ok(ended) };
        slowest = slowest.max(outcome.run.cpu);
        largest = largest.max(outcome.run.memory);
        match outcome.ruling.next_pass.take() {
            Some(next) if number < most => {
                pass.later_pass = Some(unpack(case, next).await?);
                number += 1;
                continue;
            }
            Some(next) => outcome.ruling = too_many(next, most),
            None => {}
        }
        outcome.ruling.passes = Some(number);
        outcome.run.cpu = slowest;
        outcome.run.memory = largest;
        if number > 1 {
            outcome.hide_output(case.spec);
        }
        if outcome.ruling.kind != Kind::Accepted {
            outcome.ruling.message =
                format!("in pass {number}: {}", outcome.ruling.message).trim_end_matches([':', ' ']).to_owned();
        }
        return Ok(Ok(outcome));
    }
}

/// Makes a validator's command take the feedback folder of the last pass, and leave its own.
pub fn keep_feedback<'a>(case: &'a CaseRun<'_>, validator: &mut Command<'a>) {
    validator.files.extend(case.later_pass.as_ref().map(|pass| (EARLIER_ARCHIVE, &*pass.feedback)));
    validator.kept_file = Some(ARCHIVE);
}

/// Takes the next input out of the archive.
async fn unpack(case: &CaseRun<'_>, next: NextPass) -> Result<LaterPass, SandboxError> {
    let lost = || SandboxError::NoRoom("the sandbox has lost the input of a pass; give its store more room".to_owned());
    let feedback = next.feedback.ok_or_else(lost)?;
    let limits = Limits { output_bytes: u64::from(*OUTPUT_MIB.end()) * MIB, ..LIMITS };
    let command = Command {
        descriptors: vec![Read(&feedback), Output, Discard],
        ..tool(&["tar", "-x", "-O", "-f", "-", "./nextpass.in"], limits)
    };
    let [unpacked] = case.runner.run([command]).await?;
    let input = unpacked.output.filter(|_| unpacked.end == End::Exited(0)).ok_or_else(lost)?;
    if case.runner.sandbox.get(&input, 0).await?.size != next.input_bytes {
        return Err(lost());
    }
    Ok(LaterPass { input: Rc::new(input), feedback: Rc::new(feedback) })
}

fn too_many(next: NextPass, most: u32) -> Ruling {
    let message = format!(
        "the validator asks for more than {most} passes. Correct it, or raise limits.validation_passes in problem.yaml."
    );
    Ruling { failed_jury: Some(next.validator), ..Ruling::new(Kind::SystemRuntimeError, message) }
}
