//! Runs a case with an output validator or an interactor of an ICPC package.

use super::cases::{ANSWER, INPUT, report};
use super::rulings::{self, MESSAGE_BYTES, Ruling};
use super::runner::{Executable, Runner};
use crate::content::Content;
use crate::report::{CaseReport, Kind, cut};
use crate::sandbox::Descriptor::{Discard, Message, Peer, Read};
use crate::sandbox::{Command, Descriptor, End, File, Outcome, SandboxError};

const ACCEPTED: End = End::Exited(42);
const REJECTED: End = End::Exited(43);
const FEEDBACK_FOLDER: &str = "/tmp/";

/// Runs the validator, and copies its message to descriptor 3.
///
/// After a rejection, it writes to descriptor 4 if the user's program still runs: no sandbox tells who ended first. The shell keeps
/// both pipes open meanwhile, so the program cannot fail because the validator has left. A program that ends within 0.1 s counts as
/// the first, which gives a wrong answer followed by a crash the same kind each time. `dd` then finds the end of the input without
/// waiting, so a busy host cannot hide it.
const WRAPPER: &str = r#"
"$@" 3>&- 4>&-
code=$?
[ -s /tmp/judgemessage.txt ] && head -c 1024 /tmp/judgemessage.txt >&3
if [ $code = 43 ]; then
    timeout 0.1 cat >/dev/null
    [ "$(dd iflag=nonblock count=1 2>/dev/null && echo end)" = end ] || echo running >&4
fi
exit $code"#;

/// Lets a validator rule on the output of a program that has ended well.
pub async fn validate(
    runner: &Runner,
    validator: &Executable<'_>,
    arguments: &[String],
    [input, output, expected]: [&File; 3],
) -> Result<Ruling, SandboxError> {
    let [check] = runner.run([command(validator, arguments, [Read(output), Discard], input, expected)]).await?;
    Ok(ruling(&check))
}

pub async fn interactive(
    runner: &Runner,
    user: &Executable<'_>,
    validator: &Executable<'_>,
    arguments: &[String],
    input: &Content,
    expected: &Content,
) -> Result<CaseReport, SandboxError> {
    let (input, expected) = (runner.upload(input).await?, runner.upload(expected).await?);
    let user = user.command(vec![Peer, Peer, Discard]);
    let mut jury = command(validator, arguments, [Peer, Peer], &input, &expected);
    // If both wait for each other, the user's time must end first.
    jury.limits.wall += user.limits.wall;
    let [run, jury] = runner.run([user, jury]).await?;
    let has_rejected_first = jury.end == REJECTED && jury.messages.last().is_some_and(|note| !note.is_empty());
    let does_program_count = matches!(jury.end, ACCEPTED | REJECTED) && !has_rejected_first;
    Ok(report(&run, rulings::of_user(run.end).filter(|_| does_program_count).unwrap_or_else(|| ruling(&jury))))
}

fn command<'a>(
    validator: &'a Executable<'_>,
    arguments: &[String],
    [from_user, to_user]: [Descriptor<'a>; 2],
    input: &'a File,
    expected: &'a File,
) -> Command<'a> {
    let message = Message(MESSAGE_BYTES);
    let mut command = validator.command(vec![from_user, to_user, message, message, message]);
    command.files.extend([(INPUT, input), (ANSWER, expected)]);
    command.arguments.splice(..0, ["sh", "-c", WRAPPER, "sh"].map(str::to_owned));
    command.arguments.extend([INPUT, ANSWER, FEEDBACK_FOLDER].map(str::to_owned));
    command.arguments.extend_from_slice(arguments);
    Command { has_tmp: true, ..command }
}

fn ruling(outcome: &Outcome) -> Ruling {
    let text = |number: usize| outcome.messages.get(number).map_or("", |text| cut(text, MESSAGE_BYTES).trim());
    let (errors, message) = (text(0), text(1));
    let either = || if message.is_empty() { errors } else { message }.to_owned();
    match outcome.end {
        ACCEPTED => (Kind::Accepted, either()),
        REJECTED => (Kind::WrongAnswer, either()),
        end => rulings::of_failed_checker(
            end,
            &format!("It must exit with 42 or 43. {}", [message, errors].join(" ").trim()),
        ),
    }
}
