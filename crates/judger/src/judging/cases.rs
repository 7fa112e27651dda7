//! Runs one test case of each type of problem.

use super::rulings::{self, Ruling};
use super::runner::{Executable, Runner};
use crate::content::Content;
use crate::report::CaseReport;
use crate::sandbox::Descriptor::{Discard, Message, Output, Peer, Read};
use crate::sandbox::{End, File, Outcome, SandboxError};

/// The names of the files that a checker or interactor gets as arguments.
const INPUT: &str = "case.input";
const OUTPUT: &str = "case.output";
const ANSWER: &str = "case.answer";

/// Runs its arguments, and then keeps the pipes open until the other side ends.
const STAY: [&str; 4] = ["sh", "-c", r#""$@"; cat >/dev/null; exit"#, "sh"];

/// A normal problem, or with a checker a special one.
pub async fn batch(
    runner: &Runner,
    user: &Executable<'_>,
    checker: Option<&Executable<'_>>,
    input: &Content,
    expected: &Content,
) -> Result<CaseReport, SandboxError> {
    let input = runner.upload(input).await?;
    let [run] = runner.run([user.command(vec![Read(&input), Output, Discard])]).await?;
    if let Some(failure) = rulings::of_user(run.end) {
        return Ok(report(&run, failure));
    }
    let Some(checker) = checker else {
        let (output, expected) = (runner.sandbox.get(output_of(&run)?).await?, expected.read().await?);
        let ruling = tokio::task::spawn_blocking(move || rulings::by_comparison(&output, &expected)).await;
        return Ok(report(&run, ruling.map_err(std::io::Error::from)?));
    };
    let (output, expected, message) =
        (output_of(&run)?, runner.upload(expected).await?, Message(rulings::MESSAGE_BYTES));
    let mut command = checker.command(vec![Read(output), message, message, Read(&input), Read(&expected)]);
    command.files.extend([(INPUT, &*input), (OUTPUT, output), (ANSWER, &*expected)]);
    command.arguments.extend([INPUT, OUTPUT, ANSWER].map(str::to_owned));
    let [check] = runner.run([command]).await?;
    Ok(report(&run, rulings::of_checker(&check)))
}

pub async fn interactive(
    runner: &Runner,
    user: &Executable<'_>,
    interactor: &Executable<'_>,
    input: &Content,
    expected: &Content,
) -> Result<CaseReport, SandboxError> {
    let (input, expected) = (runner.upload(input).await?, runner.upload(expected).await?);
    let dialogue = async |wrapper: &[&str]| {
        let (user, message) = (user.command(vec![Peer, Peer, Discard]), Message(rulings::MESSAGE_BYTES));
        let mut jury = interactor.command(vec![Peer, Peer, message, Read(&input), Read(&expected)]);
        jury.files.extend([(INPUT, &*input), (ANSWER, &*expected)]);
        // testlib's interactors write to their second path, for a checker that this protocol does not have.
        jury.arguments.extend([INPUT, "/dev/null", ANSWER].map(str::to_owned));
        jury.arguments.splice(..0, wrapper.iter().map(|&word| word.to_owned()));
        // If both wait for each other, the user's time must end first.
        jury.limits.wall += user.limits.wall;
        runner.run([user, jury]).await
    };
    let [run, jury] = dialogue(&[]).await?;
    let Some(failure) = rulings::of_user(run.end) else { return Ok(report(&run, rulings::of_checker(&jury))) };

    // A program that reads on after the interactor has left may crash or spin at the end of its input. Then the interactor's
    // ruling counts. No sandbox tells who ended first, so the case is repeated with an input that never ends: such a program waits.
    let cpu_limit = user.command(Vec::new()).limits.cpu;
    let waits = |run: &Outcome| run.end == End::TimeLimit && run.cpu < cpu_limit / 4;
    if !waits(&run) && run.end != End::MemoryLimit && matches!(jury.end, End::Exited(_)) {
        let [again, _] = dialogue(&STAY).await?;
        let has_crashed = matches!(run.end, End::Exited(_) | End::Signalled(_));
        if waits(&again) || (has_crashed && again.end == End::TimeLimit && again.cpu <= cpu_limit) {
            return Ok(report(&again, rulings::of_checker(&jury)));
        }
    }
    Ok(report(&run, failure))
}

fn output_of(run: &Outcome) -> Result<&File, SandboxError> {
    run.file.as_ref().ok_or_else(|| SandboxError::Failed("the answer lacks the output".to_owned()))
}

fn report(run: &Outcome, (kind, message): Ruling) -> CaseReport {
    CaseReport { kind, time: run.milliseconds(), memory: run.memory, message }
}
