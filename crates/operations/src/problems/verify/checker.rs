//! Tries the checker on the jury's answer of the first case, with a program that prints that answer.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::stored::{LanguageOptions, StoredRequest};
use judge_relay_protocol::problem::{Definition, Judging, Label, Limits, MEMORY_MIB, NamedFiles, TIME_MS};

use super::trials::{Entry, Trial, Trials};
use crate::Outcome;
use crate::problems::cases;

/// With its escapes, such an answer fits into heng's request and into a constant of Java.
const ANSWER_BYTES_MAX: u64 = 32 << 10;

/// Returns a warning, and no failure, because an answer need not be a valid output.
pub async fn try_on_answer(trials: &Trials<'_>) -> Outcome<Option<String>> {
    let stored = &trials.version.definition;
    let Judging::Checker(checker) = &stored.judging else { return Ok(None) };
    if trials.start.elapsed() >= trials.options.timeout {
        return Ok(Some("the checker was not tried, because the time was up; raise --timeout".to_owned()));
    }
    let cases::ProblemCase { name, answer, .. } = cases::read(trials.session, trials.version, 1).await?;
    // The judge needs the checker's language anyway.
    let language = checker.program.language.clone();
    let Some(source) = printing(&language, &answer.text).filter(|_| answer.bytes <= ANSWER_BYTES_MAX) else {
        return Ok(Some(format!(
            "the checker was not tried, because the answer of {name} is no text of at most {ANSWER_BYTES_MAX} bytes"
        )));
    };
    let first_case = Definition {
        cases: vec![name.clone()],
        limits: Limits { time_ms: *TIME_MS.end(), memory_mib: *MEMORY_MIB.end(), ..stored.limits },
        named_files: NamedFiles::default(),
        groups: Vec::new(),
        languages: BTreeSet::new(),
        included: BTreeMap::new(),
        ..stored.clone()
    };
    let request = StoredRequest { version: trials.version.id, language, options: LanguageOptions::new(), source };
    let entry = Entry { path: name, label: Label::Accepted, request };
    let failed = trials.judge(&first_case, &[entry]).await?.pop().filter(|trial| !trial.agrees);
    Ok(failed.as_ref().map(warning))
}

fn warning(trial: &Trial) -> String {
    let case = &trial.path;
    let verdict = trial.verdict.map_or("no verdict", |verdict| verdict.as_str());
    let message = trial.message.as_deref().unwrap_or("it left no message").trim();
    let has_rejected = matches!(trial.verdict, Some(Verdict::WrongAnswer | Verdict::PresentationError));
    if has_rejected || trial.has_checker_failed {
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
fn printing(language: &str, text: &str) -> Option<String> {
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
