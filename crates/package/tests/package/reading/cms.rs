//! Tasks of CMS.

use judge_relay_judging::problem::scoring::ScoreMode;
use judge_relay_judging::problem::{Convention, Judging, Limits};
use serde_json::json;

use super::{assert_no_warning, assert_refused, assert_warns, groups, jury_source, read, read_with};

const FILES: &str = include_str!("../../../../../fuzz/corpus/package/cms");
const GROUPS: &str = include_str!("../../../../../fuzz/corpus/package/cms-groups");

#[test]
fn a_task_is_read() {
    let package = read(FILES);
    let definition = &package.definition;
    assert_eq!(definition.cases, ["000", "001", "002"]);
    assert_eq!(definition.limits, Limits { time_ms: 1500, memory_mib: 64, output_mib: 64 });
    assert_eq!(json!(definition.named_files), json!({"input": null, "output": "output.txt"}));
    assert_eq!(groups(&package), ["1 30 all [0] []", "2 70 all [1, 2] []"]);
    assert_eq!(definition.judging.convention(), Convention::Cms);
    assert_eq!(jury_source(&package), "checker\n");
    assert_eq!(json!(definition.languages), json!(["cpp", "pypy", "python"]));
    assert_eq!(definition.included["python"].submission.as_deref(), Some("add.py"));
    assert!(definition.included["cpp"].files.contains_key("add.h"));
    assert!(package.details.samples.is_empty() && !package.details.is_open && !package.details.include_in_runs);
    assert_warns(&package, "left out: sol/grader.pas");
}

#[test]
fn a_named_checker_follows_cms() {
    let package = read_with(&format!("{GROUPS}@checker.cpp\nchecker\n"), json!({"checker": "checker.cpp"}));
    assert_eq!(package.definition.judging.convention(), Convention::Cms);
}

#[test]
fn a_checker_after_an_interactor_does_not_follow_cms() {
    let task = "@task.yaml\nname: sum\nn_input: 1\ntime_limit: 1\nmemory_limit: 64\ninfile: ''\noutfile: ''\n";
    let files = "@input/input0.txt\n1\n@output/output0.txt\n1\n@checker.cpp\nchecker\n@talk.cpp\ninteractor\n";
    let package = read_with(&format!("{task}{files}"), json!({"checker": "checker.cpp", "interactor": "talk.cpp"}));
    assert!(matches!(package.definition.judging, Judging::Interactor(_)));
}

#[test]
fn points_in_the_settings() {
    let package = read(GROUPS);
    assert_eq!(package.definition.judging, Judging::CmsComparison);
    assert_eq!(groups(&package), ["1 10 all [0] []", "2 20 all [0, 1] []", "3 70 all [1] []", "4 0 each [2] []"]);
    let sum = GROUPS.replace("GroupMin", "Sum").replace("[[", "5 # ");
    assert_eq!(groups(&read(&sum)), ["1 15 each [0, 1, 2] []"]);
    let total = GROUPS.replace("score_type: GroupMin", "total_value: 200");
    assert_eq!(groups(&read(&total)), ["1 200 each [0, 1, 2] []"]);
    assert_warns(&read(&GROUPS.replace("n_input: 3", "n_input: 2")), "does not use them: input/input2.txt");
}

/// A task of 102 cases with these subtasks.
fn with_subtasks(parameters: &str) -> String {
    let cases: String = (0..102).map(|case| format!("@input/input{case}.txt\n@output/output{case}.txt\n")).collect();
    format!("@task.yaml\nn_input: '102'\nscore_type: GroupMin\nscore_type_parameters: {parameters}\n{cases}")
}

#[test]
fn a_quoted_number_is_a_pattern() {
    for (selector, cases, is_doubted) in [("'101'", "[101]", false), ("2", "[0, 1]", false), ("'2'", "[0, 1]", true)] {
        let package = read(&with_subtasks(&format!("[['40', {selector}]]")));
        assert_eq!(groups(&package)[0], format!("1 40 all {cases} []"));
        assert_eq!(package.warnings.concat().contains("read as a count"), is_doubted, "{selector}");
    }
}

#[test]
fn subtasks_may_be_maps() {
    let maps = "[{max_score: 35.0, testcases: ['000', '101'], always_show_testcases: true}, \
                {max_score: 65, testcases: '10', depends_on: [0]}]";
    let package = read(&with_subtasks(maps));
    assert_eq!(groups(&package)[..2], ["1 35 all [0, 101] []", "2 65 all [100, 101] []"]);
    assert_warns(&package, "no effect: task.yaml: score_type_parameters: depends_on");
    assert_refused(&with_subtasks("[{max_score: 35}]"), json!({}), "testcases: 2");
}

#[test]
fn refusals_name_their_cause() {
    for (files, from, to, expected) in [
        (FILES, "title: Add", "output_only: True", "output-only"),
        (FILES, "check/checker.cpp", "notes", "check/checker must be a source"),
        (FILES, "n_input: 3", "n_input: 2", "gen/GEN has 3 cases"),
        (FILES, "# ST: 30", "", "each case must follow"),
        (FILES, "output2", "other", "output/output2.txt is missing"),
        (FILES, "sol/", "graders/", "looks like a grader"),
        (FILES, "name: add", "name: a b", "the name of the source a b.cpp"),
        (GROUPS, "GroupMin", "GroupMul", "scoring by GroupMul"),
        (GROUPS, "10, 1", "10, 4", "group 1 must have"),
        (GROUPS, "n_input", "tests", "no task that CMS reads"),
    ] {
        assert_refused(&files.replace(from, to), json!({}), expected);
    }
}

#[test]
fn the_score_mode_is_followed_or_rejected() {
    let with_mode = |mode| FILES.replace("title: Add", &format!("score_mode: {mode}"));
    for (files, options, expected) in [
        (FILES.to_owned(), json!({}), ScoreMode::Max),
        (FILES.to_owned(), json!({"score_mode": "max_subtask"}), ScoreMode::MaxSubtask),
        (with_mode("max"), json!({}), ScoreMode::Max),
        (with_mode("max_subtask"), json!({}), ScoreMode::MaxSubtask),
        (with_mode("max_subtask"), json!({"score_mode": "max"}), ScoreMode::Max),
        (with_mode("max_tokened_last"), json!({"score_mode": "max"}), ScoreMode::Max),
    ] {
        let is_chosen = files != FILES || options != json!({});
        let package = read_with(&files, options);
        assert_eq!(package.details.score_mode, expected);
        assert_eq!(package.warnings.concat().contains("score_mode"), !is_chosen, "{:?}", package.warnings);
    }
    assert_refused(&with_mode("max_tokened_last"), json!({}), "score_mode max_tokened_last isn't supported");
}

#[test]
fn only_a_sum_of_groups_can_be_combined() {
    let graders = include_str!("../../../../../fuzz/corpus/package/graders");
    assert_refused(graders, json!({"score_mode": "max_subtask"}), "graders combine them");
    assert!(read_with(graders, json!({"score_mode": "max"})).definition.folders.is_some());
}

#[test]
fn a_missing_score_mode_is_explained() {
    let package = read(FILES);
    assert_eq!(package.details.score_mode, ScoreMode::Max);
    assert_warns(&package, "so it's max: a user's best submission counts. CMS would use max_tokened_last");
    assert_no_warning(&read(&FILES.replace("title: Add", "score_mode: max")), "score_mode");
    assert_no_warning(&read_with(FILES, json!({"score_mode": "max"})), "score_mode");
}
