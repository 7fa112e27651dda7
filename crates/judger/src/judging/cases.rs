//! Runs one test case of each type of problem.

use super::icpc;
use super::rulings::{self, Ruling};
use super::runner::{Executable, Runner};
use crate::content::Content;
use crate::job::OutputRules;
use crate::report::CaseReport;
use crate::sandbox::Descriptor::{Discard, Message, Output, Peer, Read};
use crate::sandbox::{End, File, Outcome, SandboxError};

/// The names of the files that a checker or interactor gets as arguments.
pub const INPUT: &str = "case.input";
const OUTPUT: &str = "case.output";
pub const ANSWER: &str = "case.answer";

/// Runs its arguments, and then keeps the pipes open until the other side ends.
const STAY: [&str; 4] = ["sh", "-c", r#""$@"; cat >/dev/null; exit"#, "sh"];

/// `jury` is the checker or interactor, if the job has one.
pub async fn run(
    runner: &Runner,
    rules: &OutputRules,
    user: &Executable<'_>,
    jury: Option<&Executable<'_>>,
    input: &Content,
    expected: &Content,
) -> Result<CaseReport, SandboxError> {
    match (rules, jury) {
        (OutputRules::Interactor, Some(jury)) => return interactive(runner, user, jury, input, expected).await,
        (OutputRules::IcpcInteractor(arguments), Some(jury)) => {
            return icpc::interactive(runner, user, jury, arguments, input, expected).await;
        }
        _ => {}
    }
    let input = runner.upload(input).await?;
    let [run] = runner.run([user.command(vec![Read(&input), Output, Discard])]).await?;
    if let Some(failure) = rulings::of_user(run.end) {
        return Ok(report(&run, failure));
    }
    let output = output_of(&run)?;
    let Some(jury) = jury else { return Ok(report(&run, compare(runner, rules, output, expected).await?)) };
    let expected = runner.upload(expected).await?;
    let files = [&*input, output, &*expected];
    let ruling = match rules {
        OutputRules::IcpcValidator(arguments) => icpc::validate(runner, jury, arguments, files).await,
        _ => check(runner, jury, files).await,
    };
    Ok(report(&run, ruling?))
}

async fn compare(
    runner: &Runner,
    rules: &OutputRules,
    output: &File,
    expected: &Content,
) -> Result<Ruling, SandboxError> {
    let (output, expected, rules) = (runner.sandbox.get(output).await?, expected.read().await?, rules.clone());
    let compare = move || match rules {
        OutputRules::IcpcComparison(comparison) => rulings::by_icpc_comparison(comparison, &output, &expected),
        _ => rulings::by_comparison(&output, &expected),
    };
    Ok(tokio::task::spawn_blocking(compare).await.map_err(std::io::Error::from)?)
}

async fn check(
    runner: &Runner,
    checker: &Executable<'_>,
    [input, output, expected]: [&File; 3],
) -> Result<Ruling, SandboxError> {
    let message = Message(rulings::MESSAGE_BYTES);
    let mut command = checker.command(vec![Read(output), message, message, Read(input), Read(expected)]);
    command.files.extend([(INPUT, input), (OUTPUT, output), (ANSWER, expected)]);
    command.arguments.extend([INPUT, OUTPUT, ANSWER].map(str::to_owned));
    let [check] = runner.run([command]).await?;
    Ok(rulings::of_checker(&check))
}

async fn interactive(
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

pub fn report(run: &Outcome, (kind, message): Ruling) -> CaseReport {
    CaseReport { kind, time: run.milliseconds(), memory: run.memory, message }
}
