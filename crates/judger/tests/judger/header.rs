//! The precompiled `bits/stdc++.h` is built once, and changes no result.

use judge_relay_judger::stand_in::Impairment;
use serde_json::{Value, json};

use crate::harness::{GoJudge, Rig, Sandbox, with};
use crate::sandboxes::judger;
use crate::typed::job;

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
        rig.expect(&cpp(&source), kind);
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
        let result = rig.expect(&cpp(&format!("{INCLUDE}{MAIN}")), "Accepted");
        assert!(result["extra"]["user"]["compileMessage"].as_str().unwrap().starts_with("! "), "{result}");
    }
}
