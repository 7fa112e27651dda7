//! IOI tasks in both layouts, its testlib.h, and managers.

use judge_relay_judging::problem::scoring::ScoreMode;
use judge_relay_judging::problem::{Convention, Definition, Judging, Label};
use serde_json::json;

use super::{assert_no_warning, assert_refused, assert_warns, groups, read, read_with};

const TASK: &str = include_str!("../../../../../fuzz/corpus/package/ioi");
const AUTHORS: &str = include_str!("../../../../../fuzz/corpus/package/ioi-authors");
const ITALIAN: &str = include_str!("../../../../../fuzz/corpus/package/cms");
const BATCH: &str = r#""task_type": "Batch", "task_type_params": "{}""#;
const CHECKER: &str = "@checker/checker.cpp\nchecker\n";
const TESTLIB_FOR_CMS: &str = "@testlib.h\n// This version is modified to be compatible with CMS.\n";

fn communication(parameters: &str) -> String {
    let settings = format!(r#""task_type": "Communication", "task_type_params": {parameters}"#);
    let task = TASK.replace(BATCH, &settings).replace(CHECKER, "");
    task + "@graders/manager\n@graders/manager.cpp\nmanager\n@graders/testlib.h\n"
}

fn authors_communication() -> String {
    AUTHORS.replace("\"Batch\"", "\"Communication\", \"num_processes\": 2").replace(CHECKER, "@grader/manager.cpp\n")
}

fn italian_communication() -> String {
    ITALIAN.replace("checker", "manager").replace("grader.", "stub.").replace("title: Add", "user_io: std_io")
}

#[test]
fn the_authors_layout_matches_its_export() {
    let package = read(AUTHORS);
    let exported = read(TASK);
    let definition = &package.definition;
    assert_eq!(*definition, Definition { solutions: definition.solutions.clone(), ..exported.definition });
    assert_eq!(package.details.samples, exported.details.samples);
    assert_eq!(package.details.name.as_deref(), Some("Add"));
    assert_eq!(package.warnings, exported.warnings);
    let labels: Vec<Label> = definition.solutions.iter().map(|solution| solution.label).collect();
    assert_eq!(labels, [Label::Accepted, Label::Rejected, Label::Rejected]);
    assert_eq!(read(&authors_communication()).definition.judging.processes(), Some(2));
}

#[test]
fn the_authors_settings_choose_checker_and_drivers() {
    let with = |settings: &str| read(&AUTHORS.replace("\"type\"", &format!("{settings}, \"type\""))).definition;
    assert_eq!(with(r#""has_checker": false"#).judging, Judging::CmsComparison);
    assert!(with(r#""has_grader": false"#).included.is_empty());
    assert_eq!(Vec::from_iter(with(r#""python_enabled": true"#).included.into_keys()), ["cpp", "python"]);
}

#[test]
fn the_best_subtasks_add_up_unless_the_task_says_otherwise() {
    let with_mode = |mode| TASK.replace("\"code\"", &format!("\"score_mode\": \"{mode}\", \"code\""));
    assert_eq!([TASK, AUTHORS].map(|task| read(task).details.score_mode), [ScoreMode::MaxSubtask; 2]);
    assert_eq!(read(&with_mode("max")).details.score_mode, ScoreMode::Max);
    assert_refused(&with_mode("max_tokened_last"), json!({}), "isn't supported");
}

#[test]
fn a_manager_with_a_checker_is_rejected() {
    let published = communication("\"{}\"");
    // These answers would let the files pass for pairs.
    for options in [json!({}), json!({"time_limit_ms": 1000})] {
        for files in [published.clone() + CHECKER, authors_communication() + CHECKER] {
            assert_refused(&files, options.clone(), "both a manager and a checker (checker/checker.cpp)");
        }
    }
    assert_refused(&(italian_communication() + "@cor/correttore.cpp\n"), json!({}), "both a manager and a checker");
    read(&(authors_communication().replace("\"type\"", "\"has_checker\": false, \"type\"") + CHECKER));
}

#[test]
fn a_driver_must_not_need_its_pipes_as_arguments() {
    let in_cpp = |body: &str| format!("@FOLDER/cpp/DRIVER.cpp\nint main(int argc, char **av) {{ {body} }}\n");
    let java = "@FOLDER/java/DRIVER.java\nclass DRIVER { public static void main(String[] a) { use(a[0], a[1]); } }\n";
    let states_std_io = |files: &str| files.replace("\"time_limit\":", "\"user_io\": \"std_io\", \"time_limit\":");
    for (driver, reads_pipes) in [
        (in_cpp("cin.tie(0); ifstream in(av[1]); ofstream out(av[2]);"), true),
        (in_cpp("if (argc >= 3) { freopen(av[1], \"r\", stdin); freopen(av[2], \"a\", stdout); }"), true),
        (java.to_owned(), true),
        (in_cpp("int index = atoi(av[1]); // av[2] is gone\n"), false),
    ] {
        let flat = driver.replace("/cpp/", "/").replace("/java/", "/");
        let authors = authors_communication().replace("cpp/grader.cpp", "unused")
            + &driver.replace("FOLDER", "grader").replace("DRIVER", "grader");
        let published = |parameters| {
            communication(parameters).replace("grader.cpp", "unused")
                + &flat.replace("FOLDER", "graders").replace("DRIVER", "grader")
        };
        let italian = italian_communication().replace("stub.", "unused.")
            + &flat.replace("FOLDER", "sol").replace("DRIVER", "stub");
        let unstated = [authors, published("\"{}\"")];
        for files in &unstated {
            if reads_pipes {
                assert_refused(files, json!({}), "takes its pipes as arguments");
            } else {
                read(files);
            }
        }
        let stated = unstated.iter().map(|files| states_std_io(files));
        for files in stated.chain([published(r#"[1, "stub", "std_io"]"#), italian]) {
            assert_eq!(read(&files).warnings.concat().contains("a second argument"), reads_pipes, "{files}");
        }
    }
}

#[test]
fn options_do_not_turn_a_rejected_task_into_pairs() {
    let files = AUTHORS.replace("cpp/grader.cpp", "cpp/notes");
    assert_refused(&files, json!({"time_limit_ms": 1000}), "grader/cpp/grader.cpp, is missing");
    assert_refused(&files, json!({"comparison": "icpc"}), "grader/cpp/grader.cpp, is missing");
}

#[test]
fn a_task_is_read_as_published() {
    let package = read(TASK);
    let definition = &package.definition;
    assert_eq!((definition.limits.time_ms, definition.limits.memory_mib), (1500, 256));
    assert_eq!(groups(&package), ["00-samples 0 all [0] []", "01-small 30 all [1] []", "02-full 70 all [0, 1, 2] []"]);
    assert_eq!(Vec::from_iter(package.details.samples.clone()), [0]);
    assert_eq!(definition.judging.convention(), Convention::Cms);
    assert_eq!(definition.included["cpp"].driver.as_deref(), Some("grader.cpp"));
    let labels: Vec<Label> = definition.solutions.iter().map(|solution| solution.label).collect();
    assert_eq!(labels, [Label::Accepted, Label::Rejected]);
}

#[test]
fn a_drivers_secret_is_no_sample() {
    let package = read(&TASK.replace(".in\n", ".in\nwrsxyzqqmnbv12ab34cd\n"));
    assert!(package.details.samples.is_empty());
    assert_warns(&package, "looks like a secret");
    assert_no_warning(&read(&TASK.replace(".in\n", ".in\n100000000000000000\n")), "looks like a secret");
}

#[test]
fn output_files_get_a_warning() {
    let package = read(&TASK.replace("\"Batch\"", "\"BatchAndOutput\""));
    assert_warns(&package, "also takes output files");
    assert_eq!(package.definition.case_arguments[&2], ["batch"]);
}

#[test]
fn managers_of_both_layouts() {
    let named = r#""{\"task_type_parameters_Communication_num_processes\": 2}""#;
    let italian = ITALIAN.replace("checker", "manager").replace("grader.", "stub.");
    for (files, processes) in [
        (communication("\"{}\""), 1),
        (communication(named), 2),
        (communication(r#"[8, "stub", "std_io"]"#), 8),
        (italian.replace("title: Add", "num_processes: 3\nuser_io: std_io"), 3),
    ] {
        let package = read(&files);
        assert!(matches!(package.definition.judging, Judging::Manager { .. }), "{files}");
        assert_eq!(package.definition.judging.processes(), Some(processes));
        assert!(!package.definition.included["cpp"].files.contains_key("testlib.h"));
        assert_no_warning(&package, "share a slot's memory");
    }
    assert_refused(&italian, json!({}), "fifo_io");
    assert_warns(&read(&communication(r#"[9, "stub", "std_io"]"#)), "each gets 227 MiB");
}

#[test]
fn refusals_name_their_cause() {
    for (files, expected) in [
        (TASK.replace("\"Batch\"", "\"OutputOnly\""), "an output-only task"),
        (TASK.replace("\"Batch\"", "\"TwoSteps\""), "TwoSteps"),
        (TASK.replace("2-01.out", "notes"), "tests/2-01.out is missing"),
        (TASK.replace("\"score\": 70", "\"score\": 70, \"output_only\": true"), "an output-only subtask"),
        (AUTHORS.replace("tests/mapping", "notes"), "run `tps gen` first"),
        (AUTHORS.replace("small 1-01", "tiny 1-01"), "line 2 must name a subtask"),
        (AUTHORS.replace("small 1-01", ""), "no case for the subtask small"),
        (AUTHORS.replace("cpp/grader.cpp", "cpp/notes"), "grader/cpp/grader.cpp, is missing"),
        (AUTHORS.replace("\"Batch\"", "\"OutputOnly\""), "an output-only task"),
        (authors_communication().replace("\"type\"", "\"user_io\": \"fifo_io\", \"type\""), "fifo_io"),
        (communication(r#"[2, "stub", "fifo_io"]"#), "fifo_io"),
        (communication(r#"[65, "stub", "std_io"]"#), "from 1 to 64 processes"),
        (ITALIAN.replace("checker", "controller"), "a controller"),
    ] {
        assert_refused(&files, json!({}), expected);
    }
}

#[test]
fn its_testlib_gets_the_convention_cms() {
    let pairs = "@1.in\n@1.out\n@check.cpp\n#include \"testlib.h\"\n";
    let changed = format!("{pairs}{TESTLIB_FOR_CMS}");
    let package = read_with(&changed, json!({"checker": "check.cpp"}));
    assert_eq!(package.definition.judging.convention(), Convention::Cms);
    assert_warns(&package, "changed for CMS");
    assert_refused(&changed, json!({"checker": "check.cpp", "convention": "testlib"}), "needs the convention cms");
    assert_refused(&changed, json!({"interactor": "check.cpp"}), "not for an interactor");

    let usual = read_with(&format!("{pairs}@testlib.h\n"), json!({"checker": "check.cpp"}));
    assert_eq!(usual.definition.judging.convention(), Convention::Testlib);
}
