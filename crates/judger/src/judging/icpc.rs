//! How an output validator or an interactor of an ICPC package is called, and how it rules.

use judge_relay_protocol::job::result::Kind;

use super::cases::{ANSWER, INPUT};
use super::compiler::Executable;
use super::confirmation::ExtraTime;
use super::cut;
use super::rulings::{self, MESSAGE_BYTES, Ruling};
use crate::sandbox::{Command, Descriptor, End, File, Outcome};

pub const ACCEPTED: End = End::Exited(42);
pub const REJECTED: End = End::Exited(43);
/// The working folder, which is new for each run.
const FEEDBACK_FOLDER: &str = "./";

/// Runs the validator, and copies its message to descriptor 3.
///
/// After a rejection, it writes to descriptor 4 if the user's program still runs: no sandbox tells who ended first. The shell keeps
/// both pipes open meanwhile, so the program cannot fail because the validator has left. A program that ends within 0.1 s counts as
/// the first, which gives a wrong answer followed by a crash the same kind each time. `dd` then finds the end of the input without
/// waiting, so a busy host cannot hide it.
const WRAPPER: &str = concat!(
    r#"run_jury() { exec "$@" 3>&- 4>&-; };"#,
    include_str!("hold_output.sh"),
    r#"
[ -s judgemessage.txt ] && head -c 1024 judgemessage.txt >&3
if [ $code = 43 ]; then
    timeout 0.1 cat >/dev/null
    [ "$(dd iflag=nonblock count=1 2>/dev/null && echo end)" = end ] || echo running >&4
fi
exit $code"#
);

pub fn command<'a>(
    validator: &'a Executable<'_>,
    [from_user, to_user]: [Descriptor<'a>; 2],
    input: &'a File,
    answer: &'a File,
    extra_time: ExtraTime,
) -> Command<'a> {
    let message = Descriptor::Message(MESSAGE_BYTES);
    let mut command = validator.command(vec![from_user, to_user, message, message, message], extra_time);
    command.files.extend([(INPUT, input), (ANSWER, answer)]);
    command.arguments.extend([INPUT, ANSWER, FEEDBACK_FOLDER].map(str::to_owned));
    command.arguments.extend_from_slice(&validator.program.arguments);
    command.inside_script(WRAPPER)
}

/// Whether an interactor's ruling comes before a failure of the user's program: it rejected first, or failed itself.
pub fn has_ended_first(interactor: &Outcome) -> bool {
    match interactor.end {
        ACCEPTED => false,
        REJECTED => interactor.messages.last().is_some_and(|note| !note.is_empty()),
        _ => true,
    }
}

pub fn ruling(outcome: &Outcome) -> Ruling {
    let text = |number: usize| outcome.messages.get(number).map_or("", |text| cut(text, MESSAGE_BYTES).trim());
    let errors = text(0);
    let message = text(1);
    let either = if message.is_empty() { errors } else { message };
    match outcome.end {
        ACCEPTED => Ruling::new(Kind::Accepted, either),
        REJECTED => Ruling::new(Kind::WrongAnswer, either),
        end => {
            let both = [message, errors].join(" ");
            rulings::of_failed_jury(end, &format!("It must exit with 42 or 43. {}", both.trim()))
        }
    }
}
