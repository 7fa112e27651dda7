//! How the folder `include` and a problem's languages are read.

use judge_relay_judging::problem::FileHash;
use serde_json::json;

use super::{assert_refused, assert_warns, cases, read, read_with};

const FILES: &str = include_str!("../../../../../fuzz/corpus/package/included");

#[test]
fn drivers_imply_languages() {
    let package = read(&FILES.replace('\n', "\r\n"));
    let definition = &package.definition;
    assert_eq!(json!(definition.languages), json!(["cpp", "java", "pypy", "python"]));
    for (language, driver) in [("C++", "driver.cpp"), ("java", "course.Main"), ("pypy3", "start/main.py")] {
        let included = definition.included_for(language).unwrap();
        assert_eq!(included.driver.as_deref(), Some(driver));
        assert_eq!(included.files["Words.IN"], FileHash::of(b"one\n"));
        assert_eq!(included.includes_submission, language == "C++");
    }
    assert!(package.details.include_in_runs);
    assert_warns(&package, "left out: go");
    assert_warns(&read(&FILES.replace("main.py", "run.py")), "is not started");
    assert_warns(&read_with(FILES, json!({"submission_name": "add"})), "does not mention the submission");
    assert_eq!(json!(read_with(FILES, json!({"languages": "py3"})).definition.languages), json!(["python"]));
    assert!(!read(&format!("{FILES}@include/pypy/notes.txt\n")).definition.takes("pypy"));
}

#[test]
fn modules_imply_no_language() {
    let files = format!("{}@include/python3/course.py\n@include/c/list.c\n@problem.yaml\n", cases("data/secret/1"));
    let package = read(&files);
    assert!(package.definition.takes("rust") && package.definition.included_for("rust").is_none());
    assert!(!package.details.include_in_runs);
    let named = format!("{files}languages: [c, python3]");
    assert_eq!(json!(read(&named).definition.languages), json!(["c", "pypy", "python"]));
    assert!(read_with(&named, json!({"languages": "all"})).definition.languages.is_empty());
    assert_refused(&format!("{files}@include/kotlin/Main.kt"), json!({}), "port those for kotlin");
}

#[test]
fn pairs_include_files_for_every_language() {
    let package = read(&format!("{}@include/ruby/words.txt\n", cases("1")));
    assert!(package.definition.included_for("ruby").unwrap().files.contains_key("words.txt"));
    assert_refused(&format!("{}@include/kotlin/Main.kt\n", cases("1")), json!({}), "port those for kotlin");
}

#[test]
fn jars_are_included_as_they_are() {
    let definition = read(&format!("{FILES}@include/java/lib/unit (1).jar\nPK\r\n")).definition;
    assert_eq!(definition.included["java"].files["lib/unit (1).jar"], FileHash::of(b"PK\r\n"));

    assert_refused(&format!("{}@include/kotlin/unit.jar\n", cases("1")), json!({}), "port those for kotlin");
}

#[test]
fn full_feedback_must_be_asked_for() {
    let files = format!("{}@include/python/course.py\n@problem.yaml\n", cases("data/sample/1"));
    for (settings, expected) in [("", false), ("full_feedback: false", false), ("full_feedback: true", true)] {
        let details = read(&format!("{files}@data/sample/test_group.yaml\n{settings}\n")).details;
        assert_eq!((details.has_full_feedback, details.include_in_runs), (expected, false));
    }
}

#[test]
fn refusals_name_their_cause() {
    let many: String = (0..100).map(|number| format!("@include/default/{number}\n")).collect();
    for (more, expected) in [
        ("@include/python3/solution.py", "solution.py takes a name"),
        ("@include/default/judge-relay-program", "takes a name"),
        ("@include/python/main.py", "several drivers"),
        ("@include/java/my list.java", "the name of the source my list.java"),
        ("@include/default/12:30.txt", "without `:`"),
        (&many, "may have 100 included files"),
        (&format!("@include/default/large\n{}", "a".repeat(16 << 20)), "may have 16777216 bytes"),
    ] {
        assert_refused(&format!("{FILES}{more}"), json!({}), expected);
    }
    assert_refused(FILES, json!({"languages": "c,cpp"}), "none for c;");
    assert_refused(FILES, json!({"languages": "c/c++"}), "languages must have names");
    assert_refused(FILES, json!({"submission_name": "a.py"}), "without an extension");
}

#[test]
fn the_jurys_file_names_the_submission() {
    let package = |driver: &str, jury: &str| {
        let solutions: String = jury.split(' ').map(|name| format!("@submissions/accepted/{name}.py\n")).collect();
        format!("{}@include/python/main.py\n{driver}\n@include/python/tools.py\n{solutions}", cases("1"))
    };
    for (driver, jury, expected) in [
        ("from triple import run", "run triple", "triple.py"),
        ("# Tests solution.py.\nimport tools, triple as solution", "tools ann/triple", "triple.py"),
        ("'''Tests the `solution`.'''\nimport triple", "triple", "triple.py"),
        ("'''>>> import solution'''", "ann", "solution.py"),
        ("'''>>> run_module('solution')'''", "ann", "solution.py"),
        ("module = __import__('triple')", "triple", "triple.py"),
        ("import heapq\ntry: import solution", "heapq", "solution.py"),
        ("os.system('python3 solution.py <in')", "ann", "solution.py"),
        ("runpy.run_path(min(set(glob('*.py')) - own))", "ann", "solution.py"),
    ] {
        let definition = read(&package(driver, jury)).definition;
        assert_eq!(definition.included["python"].submission.as_deref(), Some(expected), "{driver}");
    }
    assert_refused(&package("runpy.run_path(task + '.py')", "ann"), json!({}), "--submission-name");
    for jury in ["ann", "heapq triple"] {
        let files = package("import heapq, triple", jury);
        assert_refused(&files, json!({}), "--submission-name");
        read_with(&files, json!({"submission_name": "triple"}));
    }
}

#[test]
fn a_driver_needs_a_model_solution() {
    let files = format!("{FILES}@submissions/accepted/a.py\n@submissions/wrong_answer/b.cpp\n");
    assert_warns(&read(&files), "no model solution tests the driver for cpp, java, and");
    let warnings = read_with(&files, json!({"languages": "python"})).warnings;
    assert!(!warnings.concat().contains("model solution"), "{warnings:?}");
}
