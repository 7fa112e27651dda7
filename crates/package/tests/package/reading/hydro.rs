//! Problems of Hydro.

use judge_relay_judging::problem::{Convention, Limits};
use serde_json::json;

use super::{assert_refused, assert_warns, cases, data_text, groups, read, read_for_heng, read_with};

const FILES: &str = include_str!("../../../../../fuzz/corpus/package/hydro");

#[test]
fn an_export_is_read() {
    let package = read(FILES);
    let definition = &package.definition;
    assert_eq!(definition.cases, ["1", "2"]);
    assert_eq!(definition.limits, Limits { time_ms: 1500, memory_mib: 1024, output_mib: 64 });
    assert_eq!(definition.judging.convention(), Convention::Testlib);
    assert_eq!(json!(definition.named_files), json!({"input": "sum.in", "output": "sum.out", "are_required": true}));
    assert_eq!(groups(&package), ["1 19 all [0] []", "2 40 each [0, 1] [0]", "3 41 all [1] []"]);
    assert_eq!(package.details.name.as_deref(), Some("Sum"));
    let standard = read(&FILES.replace("file: c.cc", "file: rcmp6")).definition.judging;
    assert_eq!(json!(standard), json!({"icpc_comparison": {"arguments": ["float_tolerance", "1e-6"]}}));
    assert!(read_with(FILES, json!({"points": "none"})).definition.groups.is_empty());
}

#[test]
fn names_of_files_imply_the_subtasks() {
    let files = |names| format!("@config.yml\ntype: default\n{}", cases(names));
    assert_eq!(groups(&read(&files("1 2 extra"))), ["1 100 each [0, 1] []"]);
    assert_eq!(groups(&read(&files("1 2 3"))), ["1/1 33 all [0] []", "1/2 33 all [1] []", "1/3 34 all [2] []"]);
    assert_eq!(groups(&read(&files("a2-1 a2_2 a10-1"))), ["2 50 all [0, 1] []", "10 50 all [2] []"]);
    assert!(read_for_heng(&files("1 2"), json!({})).definition.groups.is_empty());
    let bare = read(&format!("@problem.yaml\ntitle: A\n{}", cases("testdata/1")));
    assert_eq!(bare.definition.limits, Limits { time_ms: 1000, memory_mib: 256, output_mib: 64 });
}

#[test]
fn refusals_name_their_cause() {
    for (from, to, expected) in [
        ("filename: sum", "type: remote_judge", "type asks for remote_judge"),
        ("filename: sum", "type: submit_answer", "output-only"),
        ("filename: sum", "type: interactive", "interactor is missing"),
        ("filename: sum", "user_extra_files: [a.h]", "user_extra_files"),
        ("testlib", "syzoj", "checker type syzoj"),
        ("type: sum", "type: max", "subtasks[1].type asks for scoring by max"),
        ("id: 3", "time: 3s", "time is not the same for all cases"),
        ("id: 3", "id: 1", "is there twice"),
        ("if: [1]", "if: [7]", "requires 7"),
        ("1GB", "1 barrel", "config.yaml: memory"),
        ("@testdata/2.out", "", "names 2.out, which is not among the files"),
    ] {
        assert_refused(&FILES.replace(from, to), json!({}), expected);
    }
}

#[test]
fn extra_files_only_lie_beside() {
    let files =
        format!("{}@lib/grader.cpp\nint main() {{}}\n@config.yaml\nuser_extra_files: [lib/grader.cpp]", cases("1"));
    let definition = read(&files).definition;
    let included = definition.included_for("cpp").unwrap();
    assert!(included.files.contains_key("grader.cpp") && included.compiled.is_empty() && definition.takes("java"));
    assert_refused(&files.replace("grader.cpp", "compile.sh"), json!({}), "compile.sh");
}

#[test]
fn a_checker_that_needs_hydro_is_rejected() {
    let files = |kind: &str, extra: &str, source: &str| {
        let settings = format!("@config.yaml\n{kind}\nchecker: c.cc\ninteractor: c.cc\njudge_extra_files: [{extra}]\n");
        format!("{}{settings}@c.cc\n{source}\n@list.txt\n@own.h\n@reads.h\nopen(\"user_code\");\n", cases("1"))
    };
    let [testlib, kattis] = ["type: default\nchecker_type: testlib", "type: default\nchecker_type: kattis"];
    for (kind, extra, source, expected) in [
        (testlib, "list.txt", "", "running checker (list.txt)"),
        ("type: interactive", "list.txt", "", "running checker (list.txt)"),
        (testlib, "", "open(\"user_code\");", "c.cc asks for the submission's source"),
        (testlib, "reads.h", "", "reads.h asks for the submission's source"),
        (testlib, "", "getenv(\"HYDRO_TESTCASE\");", "environment variables"),
        (kattis, "", "open(folder + \"score.txt\");", "score.txt"),
    ] {
        assert_refused(&files(kind, extra, source), json!({"time_limit_ms": 500}), expected);
    }
    read(&files(testlib, "testlib.h, own.h, c.cc", "int user_code; // \"user_code\""));
    read(&files(kattis, "", "open(folder + \"judgemessage.txt\");"));
}

#[test]
fn no_input_and_little_time() {
    let package = read("@config.yaml\ntime: 100ms\ncases: [{input: /dev/null, output: a.out}]\n@a.out\nhi\n");
    assert_eq!(package.definition.cases, ["a"]);
    assert_eq!(data_text(&package), "@1.in\n@1.out\nhi\n");
    assert_eq!(package.definition.limits.time_ms, 200);
    assert_warns(&package, "is 0.1 seconds");
}

#[test]
fn time_rates_are_time_factors() {
    let files = |rates: &str| format!("{}@config.yaml\ntime: 1s\ntime_limit_rate: {{{rates}}}\n", cases("1"));
    let package = read(&files("py.py3: 3, py.pypy3: 2, java: 2, cc.cc11: 1.5, cc.cc17o2: 1, py.py2: 9, hs: 2"));
    assert_eq!(json!(package.definition.time_percent), json!({"python": 300, "pypy": 200, "java": 200, "cpp": 150}));
    assert_warns(&package, "several factors for cpp");
    assert_warns(&package, "time_limit_rate.hs, config.yaml: time_limit_rate.py.py2");
    assert_refused(&files("java: 101"), json!({}), "time_limit_rate.java must be a number from 0.1 to 100");
    let replaced = read_with(&files("java: 101"), json!({"time_factors": "go=2"}));
    assert_eq!(json!(replaced.definition.time_percent), json!({"go": 200}));
}

#[test]
fn a_case_runs_as_often_as_it_is_listed() {
    let files = |settings: &str, subtasks: &[&str]| {
        let subtask = |names: &&str| {
            let listed = Vec::from_iter(names.split(' ').map(|name| format!("{{input: '{name}.in', output: a.ans}}")));
            format!("- {{type: sum, cases: [{}]}}\n", listed.join(", "))
        };
        let subtasks: String = subtasks.iter().map(subtask).collect();
        format!("{}@ask.py\n@config.yaml\n{settings}\nsubtasks:\n{subtasks}", cases("a b a#2"))
    };
    let repeated = read(&files("", &["a a b a a", "b a"]));
    assert_eq!(repeated.definition.cases, ["a", "a#2", "b", "a#3", "a#4"]);
    assert_eq!(groups(&repeated), ["1 50 each [0, 1, 2, 3, 4] []", "2 50 each [2, 0] []"]);
    assert_eq!(data_text(&repeated).matches(".in\na\n").count(), 4);
    assert_eq!(read(&files("", &["a a a#2"])).definition.cases, ["a", "a#2", "a#2#2"]);
    let interactive = read(&files("type: interactive\ninteractor: ask.py", &["a", "a"]));
    assert_eq!(groups(&interactive), ["1 50 each [0] []", "2 50 each [1] []"]);
}
