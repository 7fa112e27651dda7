//! The table of programs in `scripts/programs.toml` gets the same verdicts in every sandbox.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use judge_relay_judger::Isolation;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::harness::{BUILT_IN_LANGUAGES, Rig, Sandbox, kinds_of, with};
use crate::skips::{has_command, isolated_judger};
use crate::typed::{CPU, job, jury};

const TABLE: &str = include_str!("../../../../scripts/programs.toml");
const QUICK: &str = "c,python,plaintext";
const OTHERS: &str = "cpp,go,java,javascript,pypy";
/// Each is checked only where its command is installed.
const ON_REQUEST: [(&str, &str); 5] =
    [("csharp", "dotnet"), ("kotlin", "kotlinc"), ("pascal", "fpc"), ("php", "php"), ("ruby", "ruby")];

/// By language and name.
static ROWS: LazyLock<BTreeMap<String, BTreeMap<String, Row>>> = LazyLock::new(|| toml::from_str(TABLE).unwrap());

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    source: String,
    verdict: Option<String>,
    text: Option<String>,
    lines: Option<usize>,
    time_limit_ms: Option<u64>,
    files: Option<String>,
    interactor: Option<String>,
    convention: Option<String>,
    included: Option<BTreeMap<String, String>>,
    message: Option<String>,
    #[serde(default)]
    except: Vec<String>,
}

impl Row {
    fn job(&self, language: &str) -> Value {
        let input = format!("{}\n", self.text.as_deref().unwrap_or("14"));
        let answer = format!("{}\n", self.text.as_deref().unwrap_or("42")).repeat(self.lines.unwrap_or(1));
        let mut job = job(language, &self.source, &[(&input, &answer)]);
        job["program"]["limits"]["output_bytes"] = json!(8 << 20);
        if let Some(name) = &self.files {
            job["named_files"] = json!({"input": format!("{name}.in"), "output": format!("{name}.out")});
        }
        if let Some(source) = &self.interactor {
            job["interactor"] = jury(self.convention.as_ref().unwrap(), "python", source);
            job["check"] = json!("none");
        }
        if let Some(files) = &self.included {
            job["program"]["included"] = included(language, files);
        }
        with(job, CPU, self.time_limit_ms.unwrap_or(10_000))
    }

    fn kind(&self) -> &str {
        match self.verdict.as_deref() {
            None => "Accepted",
            Some("wrong_answer") => "WrongAnswer",
            Some("compile_error") => "CompileError",
            Some("runtime_error") => "RuntimeError",
            Some("time_limit_exceeded") => "TimeLimitExceeded",
            Some("memory_limit_exceeded") => "MemoryLimitExceeded",
            Some("output_limit_exceeded") => "OutpuLimitExceeded",
            Some(other) => panic!("unknown verdict {other}"),
        }
    }
}

/// What an upload makes of these files. A source among them is the driver.
fn included(language: &str, files: &BTreeMap<String, String>) -> Value {
    let driver = files.keys().find(|path| path.ends_with(&format!(".{language}")));
    let submission = format!("solution.{language}");
    json!({
        "files": Value::from_iter(files.iter().map(|(path, text)| (path, json!({"text": text})))),
        "compiled": Vec::from_iter(driver),
        "includes_submission": files.values().any(|text| text.contains(&submission)),
        "submission": submission,
        "driver": driver.map(|path| path.trim_end_matches(".java")),
    })
}

/// Judges the programs in these languages, apart from the exceptions for these sandboxes.
fn check(rig: &Rig, languages: &str, sandboxes: &[String]) {
    let mut names = Vec::new();
    for language in languages.split(',') {
        for (name, row) in &ROWS[language] {
            if !row.except.iter().any(|sandbox| sandboxes.contains(sandbox)) {
                names.push(format!("{language}.{name}"));
            }
        }
    }
    check_rows(rig, &Vec::from_iter(names.iter().map(String::as_str)));
}

/// Judges the programs with these names, such as `c.triples`.
pub fn check_rows(rig: &Rig, names: &[&str]) {
    let mut jobs = Vec::new();
    for name in names {
        let (language, program) = name.split_once('.').unwrap();
        let row = &ROWS[language][program];
        jobs.push((name, row, rig.submit(&row.job(language))));
    }
    let mut wrong = Vec::new();
    for (name, row, job) in jobs {
        let kind = row.kind();
        let message = row.message.as_deref().unwrap_or_default();
        let result = rig.result(job);
        if kinds_of(&result) != kind || !result["extra"].to_string().contains(message) {
            wrong.push(format!("{name} must get {kind} {message}: {:.1500}", result.to_string()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

pub fn check_local(rig: &Rig, languages: &str) {
    let mut status = rig.status().sandboxes.remove(0);
    if status.warnings.iter().any(|warning| warning.contains("ulimit -Hs")) {
        status.protections.push("low-stack".to_owned());
    }
    check(rig, languages, &status.protections);
}

#[expect(clippy::print_stdout, reason = "the output of a failed test must name the isolation")]
fn check_each(isolations: &[Isolation], languages: &str) {
    for &isolation in isolations {
        println!("isolation: {isolation}");
        if let Some(rig) = isolated_judger(isolation, languages, &BUILT_IN_LANGUAGES) {
            check_local(&rig, languages);
        }
    }
}

#[test]
fn holds_in_the_default_sandbox() {
    check_local(&Rig::new(Sandbox::Local, QUICK, &BUILT_IN_LANGUAGES), QUICK);
}

#[test]
#[ignore = "slow"]
fn holds_in_each_isolation() {
    // A Rust in root's home folder can change the programs' user.
    for languages in [&format!("{QUICK},{OTHERS}"), "rust"] {
        check_each(Isolation::ANY, languages);
    }
    for (language, command) in ON_REQUEST {
        if has_command(command) {
            check_each(Isolation::DEFAULT, language);
        }
    }
}

#[test]
#[ignore = "slow"]
fn holds_in_go_judge() {
    let languages = format!("{QUICK},{OTHERS}");
    // The stand-in has the exceptions of the isolation below it too.
    let isolation = judge_relay_judger::check_local_sandbox(Isolation::ANY).unwrap();
    check(
        &Rig::new(Sandbox::GoJudge, &languages, &BUILT_IN_LANGUAGES),
        &languages,
        &["go-judge".to_owned(), isolation.to_string()],
    );
}
