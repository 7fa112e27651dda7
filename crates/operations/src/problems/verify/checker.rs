//! Tries a problem's checker or interactor: it is compiled, and a checker gets the jury's answer and an empty output.
//!
//! A compiled checker shows whether it compiles when it gets an output. Any other program is judged as if it were a
//! submission. The answer is only tried if it's 32 KiB or smaller.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::languages::extension_of;
use judge_relay_judging::problem::{
    Convention, Definition, Judging, JuryProgram, Limits, MEMORY_MIB, NamedFiles, Policy, Solution, TIME_MS,
};
use judge_relay_protocol::Verdict;
use judge_relay_store::problems::Version;

use super::plan::{Entry, Plan, Stage};
use super::programs::{self, CompileFailure};
use super::trials::{Ending, Trial};
use crate::problems::cases::TestData;
use crate::problems::{cases, sources};
use crate::{OperationError, Outcome, Session};

/// With its escapes, such an answer fits into heng's request and into a constant of Java.
const ANSWER_BYTES_MAX: u64 = 32 << 10;
/// The search for an answer that is not empty reads so many that have only white space.
const BLANK_ANSWERS_MAX: usize = 20;
/// Enough for an interpreter to find a syntax error. Without its arguments, a checker may never end.
const START_MS: u32 = 2_000;
/// The names by which interpreters report a syntax error. Any other message is only a hint.
const SYNTAX_ERRORS: [&str; 3] = ["SyntaxError", "IndentationError", "TabError"];

/// These languages have no compiler. The judger checks the syntax of a program that fails.
pub fn is_script(language: &str) -> bool {
    matches!(language, "javascript" | "pypy" | "python")
}

/// Plans the trials that only compile something.
pub fn plan_compilation(version: &Version, plan: &mut Plan) {
    let definition = &version.definition;
    let is_compiled_anyway = definition.jury_programs().count() == 1
        && plan.in_stage(Stage::EmptyOutput).any(|entry| !is_script(&entry.language));
    if !is_compiled_anyway {
        for (index, (role, jury)) in definition.jury_programs().enumerate() {
            let entry = Entry::new(Stage::Compile, index, role.as_str(), &jury.program.language);
            plan.entries.push(Entry { options: jury.program.options.clone(), ..entry });
        }
    }
    let drivers = programs::with_driver(definition);
    plan.entries.extend(drivers.map(|(language, _)| Entry::new(Stage::Driver, 0, "driver", language)));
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

pub fn rules_of_drivers(stored: &Definition) -> Definition {
    Definition { included: stored.included.clone(), defines_eval: stored.defines_eval, ..rules_of_compilation(stored) }
}

/// The program of the problem that didn't compile in this trial, if there is one.
pub fn compile_failure(version: &Version, entry: &Entry) -> Option<CompileFailure> {
    let ending = entry.ending.as_ref()?;
    if let Some(program) = ending.uncompiled {
        let message = ending.compile_message.as_deref().unwrap_or_default();
        let index = version.definition.jury_programs().position(|(role, _)| role == program);
        let message = index.map_or_else(|| message.to_owned(), |index| renamed(version, index, message));
        return Some(CompileFailure { program, message });
    }
    let verdict = ending.trial.verdict.filter(|_| entry.stage == Stage::Compile)?;
    let (program, jury) = version.definition.jury_programs().nth(entry.index)?;
    let message = ending.compile_message.as_deref().unwrap_or(verdict.as_str());
    let has_syntax_error = is_script(&jury.program.language) && SYNTAX_ERRORS.iter().any(|name| message.contains(name));
    let has_failed = !verdict.is_eligible() || has_syntax_error;
    has_failed.then(|| CompileFailure { program, message: renamed(version, entry.index, message) })
}

/// For a trial that only compiles something. If a model solution doesn't fit its driver, either of them may be wrong.
pub fn warning_of_compilation(definition: &Definition, entry: &Entry, trial: &Trial) -> Option<String> {
    let why = trial.message.as_deref().unwrap_or_default().trim_end();
    match (trial.verdict, entry.solution(definition)) {
        (None, _) => Some(format!("{} was not tried: {why}", entry.subject())),
        (Some(verdict), Some(Solution { path, .. })) if !verdict.is_eligible() => {
            Some(format!("the model solution {path} does not compile with its driver; correct one of them: {why}"))
        }
        (Some(_), _) => None,
    }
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
pub fn of_one_output(definition: &Definition) -> Option<&JuryProgram> {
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
            "the checker was not tried with the answer of {name}, which is no text of at most {ANSWER_BYTES_MAX} bytes"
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
    let mut found = None;
    for (index, _) in filled.take(BLANK_ANSWERS_MAX + 1) {
        if !cases::read_in(session, version, &mut data, index + 1).await?.answer.text.trim().is_empty() {
            found = Some(index);
            break;
        }
    }
    plan.has_blank_answers = found.is_none();
    let index = found.unwrap_or(0);
    let name = version.definition.cases.get(index).map_or("", String::as_str);
    let entry = Entry::new(Stage::EmptyOutput, index, name, &checker.program.language);
    plan.entries.extend(printing(&entry.language, "").map(|_| entry));
    Ok(())
}

/// How the checker has failed in this trial, if that would leave submissions without a verdict.
pub fn fault(entry: &Entry) -> Option<String> {
    let ending = entry.ending.as_ref().filter(|ending| ending.has_checker_failed && ending.trial.verdict.is_none())?;
    let message = ending.trial.message.as_deref().unwrap_or("it left no message").trim();
    match entry.stage {
        Stage::Answer if ending.lacks_ruling => {
            Some(format!("the checker gives no ruling on the answer of {}: {message}", entry.path))
        }
        Stage::EmptyOutput if ending.lacks_ruling => {
            Some(format!("the checker gives no ruling on an empty output: {message}"))
        }
        Stage::EmptyOutput => Some(format!(
            "the checker fails on an empty output, so a program that prints nothing gets no verdict. Make it reject \
             output that it can't parse, for example by catching the exception: {message}"
        )),
        Stage::Compile | Stage::Driver | Stage::Measure | Stage::Solutions | Stage::Answer => None,
    }
}

/// Accepting an empty output is only worth a warning, because that output may be right.
pub fn warning_of_empty_output(definition: &Definition, plan: &Plan, trial: &Trial) -> Option<String> {
    let case = &trial.path;
    let convention = definition.judging.convention();
    let arguments = match convention {
        Convention::Heng | Convention::Testlib => "the input, the program's output and the answer",
        Convention::Cms => "the input, the answer and the program's output",
        Convention::Icpc => "the input, the answer and a folder, with the program's output on standard input",
    };
    let message = trial.message.as_deref().unwrap_or("it left no message").trim();
    match trial.verdict {
        Some(Verdict::Accepted) if plan.has_blank_answers => None,
        Some(Verdict::Accepted) => Some(format!(
            "the checker accepts an empty output for {case}, whose answer is not empty; unless that is right, check \
             the order of its arguments: with the convention {convention}, it gets {arguments}"
        )),
        Some(Verdict::WrongAnswer | Verdict::PresentationError) => None,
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
