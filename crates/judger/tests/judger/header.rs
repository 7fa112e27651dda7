//! The precompiled `bits/stdc++.h` is built once, and changes no result.

use judge_relay_judger::stand_in::Impairment;
use serde_json::{Value, json};
use tempfile::TempPath;

use crate::harness::{GoJudge, Rig, Sandbox, languages_file, until, with};
use crate::sandboxes::judger;
use crate::typed::{CPU, job};

const INCLUDE: &str = "#include <bits/stdc++.h>\n";
const MAIN: &str = "int main() { assert(std::puts(\"3\")); }";

/// The oldest standard has the smallest header.
fn cpp(source: &str) -> Value {
    with(job("cpp", source, &[("", "3")]), "/program/options", json!({"version": "c++98"}))
}

#[test]
#[ignore = "slow"]
fn only_a_source_that_begins_with_it_gets_it() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "cpp", &[]).ready();
    until_used(&rig, &sandbox);
    for (source, kind, uses) in [
        (format!("{INCLUDE}{MAIN}"), "Accepted", 1),
        (format!("\u{feff}// A\r\n/** B **/\r\n# include\"bits/stdc++.h\"\r\n{MAIN}"), "Accepted", 1),
        (format!("/* A */\n#define NDEBUG\n/* B */\n{INCLUDE}{MAIN}"), "WrongAnswer", 0),
        (format!("#pragma GCC optimize(3)\n{INCLUDE}{MAIN}"), "Accepted", 0),
        (format!("{INCLUDE}{INCLUDE}{MAIN}"), "Accepted", 0),
        (format!("// {INCLUDE}{MAIN}"), "CompileError", 0),
        (format!("{INCLUDE}mistake"), "CompileError", 1),
    ] {
        let before = sandbox.server.runs_of("-isystem");
        let compiled_before = sandbox.server.runs_of("c++98");
        rig.expect(&cpp(&source), kind);
        assert_eq!(sandbox.server.runs_of("c++98") - compiled_before, 1, "{source}");
        assert_eq!(sandbox.server.runs_of("-isystem") - before, uses, "{source}");
    }
    sandbox.server.impair(Some(Impairment::SmallWorkingFolder));
    rig.expect(&cpp(&format!("{INCLUDE}{MAIN}")), "Accepted");
    assert_eq!(sandbox.server.runs_of("c++-header"), 1);
}

#[test]
fn the_compiler_takes_it() {
    let languages = tempfile::NamedTempFile::new().unwrap();
    // With -H, g++ lists its headers, and marks a precompiled one that it uses with "!".
    std::fs::write(&languages, "cpp.options.lm.on = '-H'").unwrap();
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "cpp", &["--languages", languages.path().to_str().unwrap()]);
        let judge = || rig.expect(&cpp(&format!("{INCLUDE}{MAIN}")), "Accepted");
        until(judge, |result| result["extra"]["user"]["compileMessage"].as_str().unwrap().starts_with("! "));
    }
}

#[test]
fn no_job_waits_for_it() {
    let languages = with_wrapper(r#"case "$*" in *output-pch*) sleep 999;; esac"#);
    let rig = Rig::new(Sandbox::Local, "cpp", &["--slots", "1", "--languages", languages.to_str().unwrap()]);
    rig.expect(&cpp(&format!("{INCLUDE}{MAIN}")), "Accepted");
    // A time-out beside the build does not count, so the build must end.
    let spins = cpp(&format!("{INCLUDE}int main() {{ for (;;) std::rand(); }}"));
    rig.expect(&with(spins, CPU, 200), "TimeLimitExceeded");
}

#[test]
fn a_damaged_one_is_no_compile_error() {
    let languages = with_wrapper(r#"case "$*" in *output-pch*) "$@"; exec truncate -s 1M {program};; esac"#);
    let sandbox = GoJudge::start();
    until_used(&judger(&[&sandbox], "cpp", &["--languages", languages.to_str().unwrap()]), &sandbox);
}

/// A languages file by which g++ runs this script before each of its passes.
fn with_wrapper(script: &str) -> TempPath {
    let wrapper = format!(r#"'-wrapper', 'sh,-c,{script}; exec "$@",sh'"#);
    languages_file(&format!("cpp.compile = ['g++', '--std=c++98', {wrapper}, '-o', '{{program}}', '{{source}}']"))
}

fn until_used(rig: &Rig, sandbox: &GoJudge) {
    let uses = || {
        rig.expect(&cpp(&format!("{INCLUDE}{MAIN}")), "Accepted");
        sandbox.server.runs_of("-isystem")
    };
    until(uses, |uses| *uses > 0);
}
