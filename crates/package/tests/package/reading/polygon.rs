//! Packages of Polygon.

use judge_relay_judging::problem::{AfterInteractor, Convention, Judging, Limits};
use serde_json::json;

use super::{assert_refused, groups, read};

const FILES: &str = include_str!("../../../../../fuzz/corpus/package/polygon");

#[test]
fn a_full_package_is_read() {
    let package = read(FILES);
    let definition = &package.definition;
    assert_eq!(definition.limits, Limits { time_ms: 1500, memory_mib: 64, output_mib: 64 });
    assert!(matches!(&definition.judging, Judging::Checker(jury) if jury.convention == Convention::Testlib));
    assert_eq!(json!(definition.named_files), json!({"input": "a.in", "output": null}));
    assert_eq!(groups(&package), ["a 30 all [1, 3] []", "b/01 2.5 all [0] [0]", "b/03 7 all [2] [0]"]);
    assert_eq!(json!([package.details.name, package.details.samples]), json!(["A & B", [0]]));
    assert_eq!(definition.solutions[0].program.language, "pypy");
    assert_eq!(definition.skipped_solutions[0].reason, "it is Python 2");
    assert!(read(&FILES.replace("points=", "other=")).definition.groups.is_empty());
}

#[test]
fn the_checker_follows_the_interactor() {
    let files = FILES.replace("<assets>", "<assets><interactor><source path='s.py'/></interactor>");
    let definition = read(&files.replace("a.in", "")).definition;
    assert!(matches!(&definition.judging, Judging::Interactor(jury) if jury.program.language == "python"));
    assert!(matches!(definition.after_interactor, Some(AfterInteractor::Checker(_))));
}

#[test]
fn refusals_name_their_cause() {
    let grader = "<files><resources><file><assets><asset name='solution'/></assets></file></resources></files><assets>";
    for (from, to, expected) in [
        ("@tests/03.a", "@other", "tests/03.a is missing, and generators are not run"),
        ("run-count=\"1\"", "run-count='2'", "several passes"),
        ("<assets>", grader, "graders"),
        (">4<", ">4000000000<", "a problem may have 2000"),
        (">4<", ">3<", "4 tests are listed"),
        ("1500", "soon", "time-limit"),
        ("%02d.a", "%999999999d", "answer-path-pattern must look like"),
        ("a.in", "../a.in", "the file name"),
        ("<dependency group=\"a\"", "<dependency group='b'", "the group b requires b"),
        ("</problem>", "", "ends too early"),
        ("<problem>", "<!DOCTYPE p [<!ENTITY a 'b'>]><problem>", "DOCTYPE"),
        ("<assets>", &"<a>".repeat(100_000), "nested too deeply"),
        ("<assets>", &" ".repeat(1 << 20), "must have at most"),
    ] {
        assert_refused(&FILES.replace(from, to), json!({}), expected);
    }
}
