//! Tries a problem's checker or interactor: it is compiled, and a checker gets the jury's answer and an empty output.
//!
//! To be compiled, it is judged as if it were a submission. A mistake is then a verdict and no system error, so
//! nothing is retried, and no notice pages anybody.
//!
//! The answer is only tried if it's 32 KiB or smaller. Rejecting it is just a warning, because some answers only
//! contain hints for the checker.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::job::result::ProblemProgram;
use judge_relay_judging::languages::extension_of;
use judge_relay_judging::problem::{
    Convention, Definition, Judging, JuryProgram, Limits, MEMORY_MIB, NamedFiles, Policy, TIME_MS,
};
use judge_relay_protocol::Verdict;
use judge_relay_store::delivery::controller;
use judge_relay_store::problems::Version;
use serde::Serialize;
use utoipa::ToSchema;

use super::plan::{Entry, Plan, Stage};
use super::trials::Ending;
use crate::problems::cases::TestData;
use crate::problems::support::Support;
use crate::problems::{cases, sources};
use crate::{OperationError, Outcome, Session};

/// With its escapes, such an answer fits into heng's request and into a constant of Java.
const ANSWER_BYTES_MAX: u64 = 32 << 10;
/// The search for an answer that is not empty reads so many that have only white space.
const BLANK_ANSWERS_MAX: usize = 20;
/// Enough for an interpreter to find a syntax error. Without its arguments, a checker may never end.
const START_MS: u32 = 2_000;
/// These languages have no compiler. The judger checks the syntax of a program that fails.
const SCRIPT_LANGUAGES: [&str; 3] = ["javascript", "pypy", "python"];

/// A checker or interactor that doesn't compile or has a syntax error.
#[derive(Debug, Serialize, ToSchema)]
pub struct CompileFailure {
    pub program: ProblemProgram,
    /// The compiler's message, with the author's file names and line numbers.
    pub message: String,
}

/// Whether a judger runs that could compile a checker now.
pub async fn can_compile(session: Session<'_>) -> Outcome<bool> {
    let now = session.store(controller::read(session.pool)).await?.now;
    let report = session.store(controller::report(session.pool)).await?;
    let is_running = report.is_some_and(|report| report.is_fresh(now) && report.has_judger());
    Ok(is_running && Support::read(session).await?.is_judger())
}

pub async fn plan_compilation(session: Session<'_>, version: &Version, plan: &mut Plan) -> Outcome<()> {
    let can_compile = can_compile(session).await?;
    for (index, (role, jury)) in version.definition.jury_programs().enumerate() {
        if can_compile {
            let entry = Entry::new(Stage::Compile, index, role.as_str(), &jury.program.language);
            plan.entries.push(Entry { options: jury.program.options.clone(), ..entry });
        } else {
            plan.warnings.push(format!("the {role} was not compiled: that needs a running `judge-relay judger`"));
        }
    }
    if can_compile { plan_empty_output(session, version, plan).await } else { Ok(()) }
}

pub fn rules_of_compilation(stored: &Definition) -> Definition {
    let first_case = rules_of_output(stored, 0);
    Definition {
        limits: Limits { time_ms: START_MS, ..first_case.limits },
        judging: Judging::HengComparison,
        after_interactor: None,
        checker_points: None,
        defines_eval: false,
        case_arguments: BTreeMap::new(),
        passes: None,
        ..first_case
    }
}

/// `index` is the program's place in [`Definition::jury_programs`]. The error is a warning that it was not compiled.
pub fn compile_failure(version: &Version, index: usize, ending: &Ending) -> Result<Option<CompileFailure>, String> {
    let Some((program, jury)) = version.definition.jury_programs().nth(index) else { return Ok(None) };
    let Some(verdict) = ending.trial.verdict else {
        return Err(format!("the {program} was not compiled: {}", ending.trial.message.as_deref().unwrap_or_default()));
    };
    let is_script = SCRIPT_LANGUAGES.contains(&jury.program.language.as_str());
    // With a wrong answer, the message is only a hint.
    let has_syntax_error = is_script && verdict == Verdict::RuntimeError && ending.compile_message.is_some();
    let has_failed = !verdict.is_eligible() || has_syntax_error;
    let message = ending.compile_message.as_deref().unwrap_or(verdict.as_str());
    Ok(has_failed.then(|| CompileFailure { program, message: renamed(version, index, message) }))
}

/// A message of the version's checker or interactor with the author's name for its file, unless it has both.
pub fn with_file_name(version: &Version, message: &str) -> String {
    if version.definition.jury_programs().count() == 1 { renamed(version, 0, message) } else { message.to_owned() }
}

/// The judger names a source `src`. In C and C++, its line markers bring the author's names.
fn renamed(version: &Version, index: usize, message: &str) -> String {
    let language = version.definition.jury_programs().nth(index).map(|(_, jury)| jury.program.language.as_str());
    match (language, sources::file_name(version, index)) {
        (Some("c" | "cpp") | None, _) | (_, None) => message.to_owned(),
        (Some(language), Some(name)) => message.replace(&format!("src.{}", extension_of(language)), name),
    }
}

/// The checker, unless its answer may belong to a later pass than the output that a trial gives it.
fn of_one_output(definition: &Definition) -> Option<&JuryProgram> {
    match &definition.judging {
        Judging::Checker(checker) if definition.passes.is_none() => Some(checker),
        _ => None,
    }
}

pub async fn plan_answer(session: Session<'_>, version: &Version, plan: &mut Plan) -> Outcome<()> {
    let Some(checker) = of_one_output(&version.definition) else { return Ok(()) };
    let name = version.definition.cases.first().map_or("", String::as_str);
    // The judge needs the checker's language anyway.
    let language = &checker.program.language;
    match printing_answer(session, version, language).await? {
        Some(_) => plan.entries.push(Entry::new(Stage::Answer, 0, name, language)),
        None => plan.warnings.push(format!(
            "the checker was not tried, because the answer of {name} is no text of at most {ANSWER_BYTES_MAX} bytes"
        )),
    }
    Ok(())
}

/// The source of a program that prints the answer of the first case.
pub async fn printing_answer(session: Session<'_>, version: &Version, language: &str) -> Outcome<Option<String>> {
    let answer = cases::read(session, version, 1).await?.answer;
    Ok(printing(language, &answer.text).filter(|_| answer.bytes <= ANSWER_BYTES_MAX))
}

pub async fn plan_empty_output(session: Session<'_>, version: &Version, plan: &mut Plan) -> Outcome<()> {
    let Some(checker) = of_one_output(&version.definition) else { return Ok(()) };
    let mut data = TestData::open(session, version).await?.ok_or(OperationError::NotFound("problem"))?;
    let filled = (0..).zip(data.zip.summaries()).filter(|(_, [_, answer])| answer.bytes > 0);
    for (index, _) in filled.take(BLANK_ANSWERS_MAX + 1) {
        let case = cases::read_in(session, version, &mut data, index + 1).await?;
        if !case.answer.text.trim().is_empty() {
            let entry = Entry::new(Stage::EmptyOutput, index, &case.name, &checker.program.language);
            plan.entries.extend(printing(&entry.language, "").map(|_| entry));
            break;
        }
    }
    Ok(())
}

/// Whether the checker can be given an output. One that does not compile would only fail again.
pub fn has_compiled(version: &Version, plan: &Plan) -> bool {
    let is_good = |entry: &Entry| {
        entry.ending.as_ref().is_some_and(|ending| matches!(compile_failure(version, entry.index, ending), Ok(None)))
    };
    plan.in_stage(Stage::Compile).all(is_good)
}

/// A checker that fails on an empty output would leave wrong programs without a verdict.
pub fn fails_on_empty_output(plan: &Plan) -> bool {
    let mut endings = plan.in_stage(Stage::EmptyOutput).filter_map(|entry| entry.ending.as_ref());
    endings.any(|ending| ending.has_checker_failed && ending.trial.verdict.is_none())
}

/// Accepting an empty output is only worth a warning, because that output may be right.
pub fn warning_of_empty_output(definition: &Definition, ending: &Ending) -> Option<String> {
    let Ending { trial, has_checker_failed, .. } = ending;
    let case = &trial.path;
    let convention = definition.judging.convention();
    let arguments = match convention {
        Convention::Heng | Convention::Testlib => "the input, the program's output and the answer",
        Convention::Cms => "the input, the answer and the program's output",
        Convention::Icpc => "the input, the answer and a folder, with the program's output on standard input",
    };
    let message = trial.message.as_deref().unwrap_or("it left no message").trim();
    match trial.verdict {
        Some(Verdict::Accepted) => Some(format!(
            "the checker accepts an empty output for {case}, whose answer is not empty; unless that is right, check \
             the order of its arguments: with the convention {convention}, it gets {arguments}"
        )),
        Some(Verdict::WrongAnswer | Verdict::PresentationError) => None,
        _ if *has_checker_failed => Some(format!(
            "the checker fails on an empty output, so a program that prints nothing gets no verdict. Make it reject \
             output that it can't parse, for example by catching the exception: {message}"
        )),
        _ => Some(format!("the checker was not tried with an empty output: {message}")),
    }
}

/// The rules for a program that prints a given text, in the cases up to this index.
pub fn rules_of_output(stored: &Definition, last_case: usize) -> Definition {
    Definition {
        cases: stored.cases.iter().take(last_case + 1).cloned().collect(),
        limits: Limits { time_ms: *TIME_MS.end(), memory_mib: *MEMORY_MIB.end(), ..stored.limits },
        policy: Policy::All,
        time_percent: BTreeMap::new(),
        named_files: NamedFiles::default(),
        groups: Vec::new(),
        folders: None,
        languages: BTreeSet::new(),
        included: BTreeMap::new(),
        ..stored.clone()
    }
}

/// A rejection is a warning, and no failure, because an answer need not be a valid output.
pub fn warning_of_answer(ending: &Ending) -> Option<String> {
    (!ending.trial.agrees).then(|| warning(ending))
}

fn warning(Ending { trial, has_checker_failed, .. }: &Ending) -> String {
    let case = &trial.path;
    let verdict = trial.verdict.map_or("no verdict", |verdict| verdict.as_str());
    let message = trial.message.as_deref().unwrap_or("it left no message").trim();
    let has_rejected = matches!(trial.verdict, Some(Verdict::WrongAnswer | Verdict::PresentationError));
    if has_rejected || *has_checker_failed {
        format!(
            "the checker gives {verdict} for the jury's answer of {case}; unless that answer is no valid output, \
             check the checker and its convention: {message}"
        )
    } else {
        format!(
            "the checker was not tried, because a program that prints the answer of {case} got {verdict}: {message}"
        )
    }
}

/// The source of a program that prints the text.
pub fn printing(language: &str, text: &str) -> Option<String> {
    if text.contains(|c: char| c == char::REPLACEMENT_CHARACTER || (c.is_control() && !"\n\r\t".contains(c))) {
        return None;
    }
    // For such a text, JSON uses only escapes that all these languages have.
    let literal = serde_json::Value::from(text);
    Some(match language {
        "c" | "cpp" => format!("#include <stdio.h>\nint main() {{ fputs({literal}, stdout); return 0; }}\n"),
        "go" => format!("package main\nimport \"fmt\"\nfunc main() {{ fmt.Print({literal}) }}\n"),
        "java" => format!("class Main {{ public static void main(String[] a) {{ System.out.print({literal}); }} }}\n"),
        "javascript" => format!("process.stdout.write({literal});\n"),
        "python" | "pypy" => format!("print({literal}, end='')\n"),
        "rust" => format!("fn main() {{ print!(\"{{}}\", {literal}); }}\n"),
        _ => return None,
    })
}
