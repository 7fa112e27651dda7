//! `submissions submit` with `--platform` or `--pattern`, on the downloads of learning platforms.

use std::fs;

use serde_json::{Value, json};
use uuid::Uuid;

use super::{gradebook, hand_ins};
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::command::run;
use crate::harness::course::course_site;
use crate::harness::database::TestDatabase;

struct Graded {
    exit_code: Option<i32>,
    /// The id, name and solved problems of each user.
    rows: Value,
    messages: String,
    /// Why the whole folder was refused.
    refusal: Value,
}

/// Grades a folder in a new course. A file is a right program unless its name has `test`.
fn grade(site: &TestApp<Processes>, files: &[&str], options: &[&str]) -> Graded {
    let folder = tempfile::tempdir().unwrap();
    for name in files {
        let file = folder.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, if name.contains("test") { "pass" } else { "print(*[input()] * 2)" }).unwrap();
    }
    let path = folder.path().to_str().unwrap();
    let course = Uuid::now_v7().to_string();
    let line = ["submissions", "submit", path, "--problem", "echo", "--course", &course, "--json"];
    let output = site.command(&line).args(options).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let rows = report["results"]["items"].as_array().into_iter().flatten();
    Graded {
        exit_code: output.status.code(),
        rows: rows.map(|row| json!([row["user_id"], row["user_name"], row["solved"]])).collect(),
        messages: String::from_utf8(output.stderr).unwrap().replace(&format!("{path}/"), ""),
        refusal: report["refused"].clone(),
    }
}

pub(super) fn pattern_in_manual(platform: &str) -> &'static str {
    let mut lines = include_str!("../../../../docs/reference/hand-ins.md").lines();
    lines.find(|line| line.starts_with(&format!("| {platform} |"))).unwrap().split('\'').nth(1).unwrap()
}

#[actix::test]
async fn downloads_are_graded() {
    let site = course_site("python").await;
    run_cases(
        &site,
        &[
            &each_platform_gives_a_student_one_row,
            &a_hand_in_without_a_grade_is_named,
            &anonymous_students_get_their_pattern,
            &hand_ins::files_that_use_each_other_are_one_program,
            &hand_ins::a_draft_earns_nothing,
            &hand_ins::a_zip_is_read_like_a_folder,
            &hand_ins::a_plain_zip_is_not_guessed_at,
            &hand_ins::a_report_beside_a_zip_is_no_program,
            &hand_ins::an_accepted_file_keeps_its_key,
            &hand_ins::an_accepted_project_keeps_its_key,
            &hand_ins::several_tries_give_one_result,
            &hand_ins::an_unfair_zero_is_explained,
            &hand_ins::a_project_keeps_its_folders,
            &hand_ins::a_crash_names_what_was_left_out,
            &hand_ins::a_driver_gets_the_file_that_it_asks_for,
            &hand_ins::submissions_without_a_file_are_named,
            &hand_ins::another_courses_submissions_are_named,
            &hand_ins::feedback_follows_the_hand_ins,
            &gradebook::moodle_gets_its_files_back,
            &gradebook::a_row_gets_only_its_own_hand_in,
            &gradebook::a_zero_shows_one_try,
            &gradebook::the_scaling_is_asked_for_once,
            &gradebook::a_second_grading_keeps_her_changes,
            &gradebook::a_platform_gives_the_keys_of_its_pattern,
            &gradebook::route_and_command_agree,
            &gradebook::an_expected_prompt_is_not_blamed,
            &hand_ins::an_included_rival_stays,
            &hand_ins::a_reinstated_students_rival_stays_excluded,
            &gradebook::a_mistake_submits_nothing,
        ],
    )
    .await;
}

async fn each_platform_gives_a_student_one_row(site: &TestApp<Processes>) {
    let moodle = [
        "Zoe\u{308} 李_51_assignsubmission_file/a_test.py",
        "Zoe\u{308} 李_51_assignsubmission_file/src/echo.py",
        "Zoe\u{308} 李_51_assignsubmission_onlinetext/onlinetext.html",
    ];
    let canvas =
        ["öztürkali_LATE_101_9001_test_1_2_x.py", "öztürkali_LATE_101_9002_echo-1.py", "öztürkali_LATE_101_9003_a.pdf"];
    let blackboard = [
        "Week_1_2_a.lee_attempt_2030-01-30-10-00-00_test.py",
        "Week_1_2_a.lee_attempt_2030-01-31-10-00-00_my_echo.py",
        "Week_1_2_a.lee_attempt_2030-01-31-10-00-00.txt",
    ];
    for (platform, files, row) in [
        ("Moodle", moodle, json!(["Zoë 李", null, 1])),
        ("Canvas", canvas, json!(["101", "öztürkali", 1])),
        ("Blackboard", blackboard, json!(["a.lee", null, 1])),
    ] {
        let pattern = pattern_in_manual(platform);
        let hint = grade(site, &files[2..], &[]).messages;
        assert!(hint.contains(platform) && hint.contains(&format!("--pattern '{pattern}'")), "{hint}");

        let only_echo = format!(r"{}.*echo.*\.py", pattern.strip_suffix(".+").unwrap());
        for pattern in [pattern, &only_echo] {
            let graded = grade(site, &files, &["--pattern", pattern]);
            assert_eq!((graded.exit_code, graded.rows), (Some(0), json!([row])), "{}", graded.messages);
        }
    }
}

async fn anonymous_students_get_their_pattern(site: &TestApp<Processes>) {
    let moodle = ["Deelnemer_51_assignsubmission_file/a.py", "Deelnemer_52_assignsubmission_file/test.py"];
    let canvas = ["LATE_anon_3kQ9z_9001_hw_1_2_a.py", "anon_x7Kp2_9002_test.py"];
    for (platform, files, rows) in [
        ("Moodle", moodle, json!([["51", "Deelnemer", 1], ["52", "Deelnemer", 0]])),
        ("Canvas", canvas, json!([["3kQ9z", null, 1], ["x7Kp2", null, 0]])),
    ] {
        let pattern = pattern_in_manual(&format!("{platform}, anonymous"));
        let advice = format!("--pattern '{pattern}'");
        let refused = grade(site, &files, &["--pattern", pattern_in_manual(platform)]);
        assert!(refused.refusal.as_str().unwrap().ends_with(&advice), "{}", refused.refusal);
        assert_eq!(refused.exit_code, Some(1));
        assert!(grade(site, &files, &[]).messages.contains(&advice), "{platform}");

        let graded = grade(site, &files, &["--pattern", pattern]);
        assert_eq!((graded.exit_code, graded.rows), (Some(0), rows), "{}", graded.messages);
    }
}

async fn a_hand_in_without_a_grade_is_named(site: &TestApp<Processes>) {
    let check = |pattern: &str, graded_file: &str, ungraded: &[&str]| {
        let litter = [".DS_Store", "__MACOSX/._a.py", "Thumbs.db"];
        let files = [ungraded, &litter[..], &[graded_file][..]].concat();
        let Graded { exit_code, rows, messages, .. } = grade(site, &files, &["--pattern", pattern]);
        assert_eq!((exit_code, rows.as_array().unwrap().len()), (Some(1), 1), "{messages}");
        assert!(ungraded.iter().all(|file| messages.contains(&format!("skipped {file}: "))), "{messages}");
        assert!(messages.contains("ignored hidden and system files: 3 ("), "{messages}");
    };
    check(pattern_in_manual("Moodle"), "Ann_1_assignsubmission_file_/a.py", &["Cy_5_assignsubmission_file_a.pdf"]);
    check(pattern_in_manual("Canvas"), "ann_2_7_a.py", &["red_1_101_8_a.py", "blue_1_102_9_a.py"]);
    check(pattern_in_manual("Canvas"), "ann_1_7_a.py", &["bob_2_8_a.zip", "cy_3_text.html", "dee_4_9_a.pdf"]);
    check(r"(?<user>[a-z]+)_.+", "ann_2030_1_hw/a.py", &["lee_2030_2_hw/a.py", "lee_2030_3_hw/a.py"]);
    check(r"all/(?<user>\w+)/a\.py", "all/Jörg/a.py", &["all/Jörgen/b.py", "all/cy/.a.py"]);
    check(r"\w+/(?<user>.+)\.py", "one/ann.py", &["one/ann.lee.pdf", "one/bob.py", "two/bob.py"]);
}

#[tokio::test]
async fn a_slip_gets_its_own_advice() {
    let database = TestDatabase::fresh().await;
    let tar = tempfile::Builder::new().suffix(".TAR").tempfile().unwrap();
    for (arguments, advice) in [
        (vec!["homewrk"], "homewrk cannot be read"),
        (vec![tar.path().to_str().unwrap()], "unpack it"),
        (vec![".", "--pattern", "*.py"], "must be a regular expression"),
        (vec![".", "--pattern", "(.+).py"], "must capture the user"),
    ] {
        let output = run(&database, &[vec!["submissions", "submit", "--problem", "echo"], arguments].concat());
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains(advice), "{output:?}");
    }
}
