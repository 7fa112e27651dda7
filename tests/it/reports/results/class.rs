//! A grading while the problem is wrong, or is being corrected. The real judger gives the verdicts.

use std::cell::Cell;
use std::io::Write;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use judge_relay_grading_operations::{Input, Limits, Observer, Options, Origin, Progress, Report, grade};
use judge_relay_operations::Session;
use judge_relay_operations::delivery::submissions::from_file::Template;
use judge_relay_package::Archive;
use serde_json::{Value, json};
use uuid::Uuid;

use super::grading_route::last_event;
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::course_site;
use crate::harness::database::until;
use crate::harness::problems::{upload_zip, zip_of};

pub(super) const TWICE: &str = "print(2 * int(input()))";
const PLUS_TWO: &str = "print(2 + int(input()))";
const FIRST_CASE: [(&str, &str); 2] = [("easy.in", "2"), ("easy.out", "4")];
pub(super) const RIGHT_CASE: [(&str, &str); 2] = [("hidden.in", "3"), ("hidden.out", "6")];
pub(super) const WRONG_CASE: [(&str, &str); 2] = [("hidden.in", "3"), ("hidden.out", "7")];
pub(super) const MODEL: [(&str, &str); 1] = [("submissions/accepted/model.py", TWICE)];

/// A course with one problem of 10 points. Both have the same id.
pub(super) struct Class<'a> {
    site: &'a TestApp<Processes>,
    pub id: String,
}

impl Class<'_> {
    pub async fn new<'a>(site: &'a TestApp<Processes>, files: &[(&str, &str)]) -> Class<'a> {
        let class = Class { site, id: Uuid::now_v7().to_string() };
        class.upload(files).await;
        class
    }

    pub async fn upload(&self, files: &[(&str, &str)]) {
        let zip = zip_of(&[&FIRST_CASE, files].concat());
        let options = serde_json::from_value(json!({"points": "10"})).unwrap();
        upload_zip(&self.site.database.pool, "default", &self.id, &zip, options).await.unwrap();
    }

    pub async fn grade(&self, download: &[u8], query: &str) -> Value {
        let address = format!("{0}/gradings?course_id={0}&{query}", self.id);
        let event = last_event(self.site, &address, &[("hand_ins", download)]).await;
        assert!(event["report"].is_object(), "{event}");
        event["report"].clone()
    }

    /// Returns the id of the batch.
    pub fn compare(&self, options: &[&str]) -> String {
        let line = ["rejudge", "--json", "batch", "--problem", &self.id, "--outdated", "--shadow"];
        self.site.print(&[&line, options].concat()).parse::<Value>().unwrap()["id"].as_str().unwrap().to_owned()
    }

    /// Calls `meanwhile` whenever a hand-in has been read.
    async fn grade_while(&self, download: &[u8], meanwhile: impl Fn()) -> Report {
        let observer = |progress: Progress<'_>| {
            if matches!(progress, Progress::Judged { .. }) {
                meanwhile();
            }
        };
        self.grade_within(download, Limits::COMMAND, &observer).await
    }

    pub async fn grade_within(&self, download: &[u8], limits: Limits, observer: Observer<'_>) -> Report {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(download).unwrap();
        let options = Options {
            template: Template { problem: self.id.clone(), course: Some(self.id.clone()), ..Template::default() },
            origin: Origin::AnyPlatform,
            pattern: None,
            encoding: None,
            gradebook: None,
            column: None,
            policy: Default::default(),
            confirms: false,
            rejudges: false,
            answers: Default::default(),
            with_feedback: true,
            limits,
        };
        let pool = &self.site.database.pool;
        let session = Session { pool, tenant: "default", by: "test", store_limit: Duration::MAX };
        grade(session, Input::Uploaded(file), &options, observer).await.unwrap().unwrap()
    }
}

pub(super) fn download(file: &str, programs: &[&str]) -> Vec<u8> {
    let path = |number: usize| format!("Student {number}_{number}_assignsubmission_file/{file}");
    zip_of(&Vec::from_iter(programs.iter().zip(10..).map(|(program, number)| (path(number), *program))))
}

/// In the order of the students.
pub(super) fn column(report: &Value, field: &str) -> Value {
    let mut rows = Vec::from_iter(report["hand_ins"].as_array().unwrap());
    rows.sort_by_key(|row| row["student"].as_str());
    rows.iter().map(|row| row[field].clone()).collect()
}

/// For each case: its input, its answer, the model solution, the most common output, its count and the total.
pub(super) fn doubted_cases(report: &Value) -> Value {
    let text = |file: &Value| file["text"].as_str().map(|text| text.trim_end().to_owned());
    let summary = |one: &Value| {
        let (case, printed) = (&one["case"], &one["printed"]);
        let output = text(&printed["output"]);
        json!([text(&case["input"]), text(&case["answer"]), one["model"], output, printed["count"], printed["total"]])
    };
    report["doubted_cases"].as_array().unwrap().iter().map(summary).collect()
}

/// All that goes to the platform.
pub(super) fn files_of(report: &Value) -> String {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(&STANDARD.decode(report["feedback_zip"].as_str().unwrap()).unwrap()).unwrap();
    let mut zip = Archive::open(file.path(), None).unwrap();
    let texts = Vec::from_iter(zip.paths()).into_iter().flat_map(|path| zip.read(&path, 1 << 20).unwrap());
    String::from_utf8(texts.collect()).unwrap() + report["grades_csv"].as_str().unwrap()
}

#[actix::test]
async fn the_whole_class_is_judged() {
    let site = course_site("python,c").await;
    run_cases(
        &site,
        &[
            &a_replaced_verdict_is_read_again,
            &a_changing_verdict_gives_no_grade,
            &a_wrong_case_is_named,
            &a_suspect_case_is_shown_and_withholds_nothing,
            &a_hard_case_is_not_blamed,
            &each_case_gets_its_own_cause,
            &an_unticked_verdict_counts_until_the_next_version,
            &an_unfinished_item_is_not_kept,
            &the_longest_id_can_be_rejudged,
            &a_folder_around_the_download_changes_nothing,
            &canvas_students_get_their_names,
            &undecoded_bytes_withhold_only_a_failing_grade,
            &an_unread_file_matters_only_if_it_could_be_the_hand_in,
            &a_students_name_is_never_guessed,
            &a_case_has_one_number_everywhere,
        ],
    )
    .await;
}

async fn a_replaced_verdict_is_read_again(site: &TestApp<Processes>) {
    let class = Class::new(site, &WRONG_CASE).await;
    let download = download("a.py", &[TWICE; 2]);
    class.grade(&download, "").await;
    class.upload(&RIGHT_CASE).await;
    let batch = Cell::new(Some(class.compare(&["--wait"])));
    let apply_once = || batch.take().into_iter().for_each(|id| _ = site.print(&["rejudge", "apply", &id]));
    let report = class.grade_while(&download, apply_once).await;
    assert!(report.is_complete());
    for (row, feedback) in report.hand_ins.iter().zip(&report.feedback.files) {
        assert_eq!((row.grade.map(f64::from), row.remark()), (Some(10.0), None));
        assert!(feedback.text.contains("points: 10 of 10") && !feedback.text.contains("wrong"), "{}", feedback.text);
    }
}

async fn a_changing_verdict_gives_no_grade(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let rejudge = || _ = site.print(&["rejudge", "batch", "--problem", &class.id, "--wait"]);
    let report = class.grade_while(&download("a.py", &[TWICE]), rejudge).await;
    assert_eq!((report.is_complete(), report.hand_ins[0].grade, report.unchanged()), (false, None, 0));
    assert!(!report.feedback.files[0].text.contains("accepted"));
}

async fn a_wrong_case_is_named(site: &TestApp<Processes>) {
    let class = Class::new(site, &[("hidden.in", "400400"), ("hidden.out", "700700")]).await;
    let programs = [&["n = int(input())\nprint(4 if n == 2 else 700700)"][..], &[TWICE; 9], &[PLUS_TWO]].concat();
    let report = class.grade(&download("a.py", &programs[..10]), "").await;
    assert_eq!(json!([report["unproven"], report["unchecked"]["expected_outputs"]]), json!([false, true]));
    let report = class.grade(&download("a.py", &programs), "").await;
    assert!(report["warnings"][0].to_string().contains("(1 of 11)"), "{report}");
    assert!(!report["warnings"].to_string().contains("may be wrong"), "the case is named twice: {report}");
    assert!(report["problem_warnings"][0]["details"].to_string().contains("10 of 11 hand-ins fail: 2 (hidden)"));
    assert_eq!(column(&report, "grade"), json!(vec![Value::Null; 11]));
    assert!(!files_of(&report).contains("Feedback for"));
    assert_eq!(report["statistics"]["failed_cases"], json!([{"number": 2, "name": "hidden", "failed": 10, "ran": 11}]));
    assert_eq!(doubted_cases(&report), json!([["400400", "700700", null, "800800", 9, 10]]));
    for secret in ["hidden", "400400", "700700", "800800"] {
        assert!(!files_of(&report).contains(secret), "{secret}");
    }

    let damage = format!(
        "update problem_file_chunks set content = '' where file_id in
         (select file_id from problem_version_files join problem_versions v on v.id = version_id where problem_id = '{}')",
        class.id
    );
    site.database.execute(&damage).await;
    let report = class.grade(&download("a.py", &programs), "").await;
    assert_eq!(json!([report["unproven"], report["doubted_cases"]]), json!([true, []]));
    assert!(report["warnings"].to_string().contains("the cases in doubt couldn't be read"), "{report}");
}

async fn a_suspect_case_is_shown_and_withholds_nothing(site: &TestApp<Processes>) {
    let class = Class::new(site, &WRONG_CASE).await;
    let fresh = class.grade(&download("a.py", &[TWICE, TWICE, PLUS_TWO, "print(3 * int(input()) - 2)"]), "").await;
    let stored =
        site.read(&format!("/v1/admin/problems/{0}/gradings/report?course_id={0}", class.id), "operator").await;
    assert_eq!(json!([fresh["unproven"], stored["unproven"]]), json!([false, false]));
    assert!(!files_of(&fresh).contains("hidden"));
    let shown = site.print(&["gradings", "--json", "show", &class.id, "--course", &class.id]).parse().unwrap();
    for report in [fresh, stored, shown] {
        let warning = report["problem_warnings"][0]["text"].as_str().unwrap_or_default();
        assert!(warning.starts_with("case 2 (hidden) may be wrong: 3 of 4 hand-ins fail it, 2 of them"), "{report}");
        assert_eq!(doubted_cases(&report), json!([["3", "7", null, "6", 2, 3]]));
        assert_eq!(column(&report, "grade"), json!([5.0, 5.0, 5.0, 10.0]));
    }
}

async fn a_hard_case_is_not_blamed(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&RIGHT_CASE[..], &MODEL].concat()).await;
    let report = class.grade(&download("a.py", &[PLUS_TWO; 10]), "").await;
    assert_eq!(json!([report["warnings"], column(&report, "needs_teacher")]), json!([[], vec![false; 10]]));

    let report = class.grade(&download("a.c", &["int main(void) { return 0; }"; 3]), "").await;
    assert!(report["warnings"][0].as_str().unwrap().starts_with("none of the 3"), "{report}");
    assert_eq!(doubted_cases(&report), json!([["2", "4", null, "", 3, 3], ["3", "6", null, "", 3, 3]]));
    assert_eq!(column(&report, "grade"), json!([null, null, null]));
}

async fn each_case_gets_its_own_cause(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&RIGHT_CASE[..], &[("last.in", "4"), ("last.out", "8")]].concat()).await;
    let report = class.grade(&download("a.py", &["print({2: 4, 4: 0}[int(input())])"]), "write_zeros=true").await;
    assert_eq!(column(&report, "remark"), json!(["fails case 2: crashed: KeyError: 3; fails case 3: wrong answer"]));
}

async fn an_unticked_verdict_counts_until_the_next_version(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let download = download("a.py", &[PLUS_TWO; 2]);
    let unticked = column(&class.grade(&download, "").await, "submission_id")[0].as_str().unwrap().to_owned();
    class.upload(&[&RIGHT_CASE[..], &MODEL].concat()).await;
    site.print(&["rejudge", "apply", &class.compare(&["--wait"]), "--except", &unticked]);
    for query in ["", "rejudge=true"] {
        let report = class.grade(&download, query).await;
        assert_eq!(json!([report["outdated"], column(&report, "grade")]), json!([false, [10.0, 5.0]]));
        assert!(column(&report, "remark")[0].as_str().unwrap().starts_with("you have kept"));
    }

    class.upload(&WRONG_CASE).await;
    assert_eq!(column(&class.grade(&download, "").await, "grade"), json!([null, null]));
    assert_eq!(column(&class.grade(&download, "rejudge=true&write_zeros=true").await, "grade"), json!([5.0, 5.0]));
}

async fn an_unfinished_item_is_not_kept(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let download = download("a.py", &[PLUS_TWO]);
    class.grade(&download, "").await;
    class.upload(&RIGHT_CASE).await;
    site.print(&["lanes", "pause", "rejudge"]);
    let batch = class.compare(&[]);
    let item = format!("select coalesce(min(state), '') from rejudge_items where batch_id = '{batch}'");
    until(&site.database.client, &item, "begun").await;
    site.print(&["rejudge", "apply", &batch, "--leave-out-unfinished"]);
    site.print(&["lanes", "resume", "rejudge"]);
    let report = class.grade(&download, "").await;
    assert_eq!(json!([report["outdated"], column(&report, "grade")]), json!([true, [null]]));
}

/// The reason of the rejudge names the problem.
async fn the_longest_id_can_be_rejudged(site: &TestApp<Processes>) {
    let class = Class { site, id: "p".repeat(128) };
    let download = download("a.py", &[PLUS_TWO]);
    class.upload(&[]).await;
    class.grade(&download, "").await;
    class.upload(&[&RIGHT_CASE[..], &MODEL].concat()).await;
    assert_eq!(column(&class.grade(&download, "rejudge=true").await, "grade"), json!([5.0]));
}

async fn a_folder_around_the_download_changes_nothing(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let within = |outer: &str| {
        zip_of(&["Ann_51", "Bob_52"].map(|student| (format!("{outer}{student}_assignsubmission_file/a.py"), TWICE)))
    };
    let plain = class.grade(&within(""), "").await;
    let again = class.grade(&within("CS_101_2030_S-Homework 1/"), "").await;
    assert_eq!((&again["hand_ins"], &again["submitted"]), (&plain["hand_ins"], &json!(0)));

    let zip_in_zip = zip_of(&[("CS_101_2030_S.zip", within(""))]);
    let event = last_event(site, &format!("{0}/gradings?course_id={0}", class.id), &[("hand_ins", &zip_in_zip)]).await;
    assert!(event["error"].to_string().contains("several students"), "{event}");
}

/// A zip of texts in which each `^` of a name has this byte in its place.
fn zip_with_byte(files: &[(&str, &str)], byte: u8) -> Vec<u8> {
    let mut zip = zip_of(files);
    for (name, _) in files {
        let replaced = Vec::from_iter(name.bytes().map(|old| if old == b'^' { byte } else { old }));
        for at in Vec::from_iter((0..zip.len()).filter(|at| zip[*at..].starts_with(name.as_bytes()))) {
            zip[at..at + name.len()].copy_from_slice(&replaced);
        }
    }
    zip
}

async fn undecoded_bytes_withhold_only_a_failing_grade(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let project = zip_with_byte(&[("main.py", "print(open('é.txt').read())"), ("^.txt", "4")], 0x82);
    let download = zip_of(&[
        ("Ann_1_assignsubmission_file/a.py", &b"print(4) # \xe9"[..]),
        ("Bob_2_assignsubmission_file/a.py", b"\nprint(4 if '\xe9' == '\\xe9' else 0)"),
        ("Cid_3_assignsubmission_file/a.zip", &project[..]),
        ("Dan_4_assignsubmission_file/a.py", b"print(0)"),
    ]);
    let report = class.grade(&download, "write_zeros=true").await;
    assert_eq!(column(&report, "grade"), json!([10.0, null, null, 0.0]));
    let remarks = column(&report, "remarks");
    assert!(remarks[1].to_string().contains("line 2 of a.py isn't valid UTF-8"), "{remarks}");
    assert!(remarks[2].to_string().contains("zip's encoding with --encoding"), "{remarks}");
    let report = class.grade(&download, "write_zeros=true&encoding=windows-1252").await;
    assert_eq!(column(&report, "grade"), json!([10.0, 10.0, 10.0, 0.0]));
}

async fn an_unread_file_matters_only_if_it_could_be_the_hand_in(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&RIGHT_CASE[..], &MODEL].concat()).await;
    let notebook = |code| json!({"cells": [{"cell_type": "code", "source": [code]}]}).to_string().into_bytes();
    let beside = [
        ("ann", "a.ipynb", notebook(PLUS_TWO)),
        ("bob", "a.ipynb", notebook(TWICE)),
        ("cem", "all.zip", zip_of(&[("a.py", PLUS_TWO), ("report.pdf", "")])),
        ("dee", "all.zip", zip_of(&[("a.py", TWICE)])),
        ("eve", "all.rar", Vec::new()),
    ];
    let files = beside.iter().flat_map(|(user, name, content)| {
        [(format!("{user}/a.py"), PLUS_TWO.as_bytes()), (format!("{user}/{name}"), &content[..])]
    });
    let download = zip_of(&Vec::from_iter(files));
    let report = class.grade(&download, "").await;
    assert_eq!(column(&report, "grade"), json!([5.0, null, 5.0, null, null]));
    assert!(column(&report, "remark")[1].to_string().contains("a.ipynb wasn't read"), "{report}");

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("class.zip");
    std::fs::write(&file, &download).unwrap();
    for (name, withheld) in [("a", 0), (".+", 3)] {
        let pattern = format!(r"(?<user>\w+)/{name}\.py");
        let line =
            ["submissions", "--json", "submit", file.to_str().unwrap(), "--problem", &class.id, "--pattern", &pattern];
        let report: Value = serde_json::from_slice(&site.command(&line).output().unwrap().stdout).unwrap();
        assert_eq!(report["dependencies"].as_array().map(Vec::len), Some(withheld), "{report}");
    }
}

/// The sample comes first, so `1.in` is the second case.
async fn a_case_has_one_number_everywhere(site: &TestApp<Processes>) {
    let cases = [("sample.in", "2"), ("sample.out", "4"), ("1.in", "3"), ("1.out", "6"), ("z.in", "2"), ("z.out", "4")];
    let class = Class::new(site, &[&cases[..], &MODEL].concat()).await;
    let report = class.grade(&download("a.py", &[PLUS_TWO]), "").await;
    assert_eq!(column(&report, "remark"), json!(["fails case 2: wrong answer"]));
    let files = files_of(&report);
    assert!(files.contains("1 (sample)") && files.contains("2 (secret)") && !files.contains("(1)"), "{files}");
    let id = report["hand_ins"][0]["submission_id"].as_str().unwrap();
    let shown = site.print(&["submissions", "show", id]);
    assert!(shown.contains("case 2 (1): wrong_answer") && shown.contains("score 6.67 of 10"), "{shown}");
    assert!(site.print(&["problems", "case", &class.id, "1"]).starts_with("Case 1 (sample)"));
    let folder = tempfile::tempdir().unwrap();
    site.print(&["results", "--course", &class.id, "--feedback", folder.path().to_str().unwrap()]);
    let text = std::fs::read_to_string(folder.path().read_dir().unwrap().next().unwrap().unwrap().path()).unwrap();
    assert!(text.contains("total points: 6.67\n"), "{text}");
}

async fn a_students_name_is_never_guessed(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let download = zip_with_byte(&[("index.html", ""), ("^ukasz_1_assignsubmission_file/a.py", TWICE)], 0x9d);
    let gradebook = b"Identifier,Full name,Grade,Maximum grade\nParticipant 1,\xa3ukasz,,10\n";
    let files = [("hand_ins", &download[..]), ("gradebook", &gradebook[..])];
    let address = format!("{0}/gradings?course_id={0}", class.id);
    let event = last_event(site, &address, &files).await;
    assert!(event["error"].to_string().contains("ukasz_1_assignsubmission_file/a.py isn't valid UTF-8"), "{event}");
    let event = last_event(site, &format!("{address}&encoding=windows-1250"), &files).await;
    assert!(event["report"]["grades_csv"].as_str().unwrap().contains("Łukasz,10"), "{event}");
}

async fn canvas_students_get_their_names(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let download = |program| zip_of(&[("leeann_7101_9001_a.py", program)]);
    let results = format!("/v1/results?course_id={}", class.id);
    let name = async || site.read(&results, "operator").await["items"][0]["user_name"].clone();
    class.grade(&download(TWICE), "").await;
    assert_eq!(name().await, "leeann");

    let gradebook = format!("Student,ID,Section,{} (7)\nPoints Possible,,,10\n\"Lee, Ann\",7101,A,\n", class.id);
    let files = [("hand_ins", &download(TWICE)[..]), ("gradebook", gradebook.as_bytes())];
    last_event(site, &format!("{0}/gradings?course_id={0}", class.id), &files).await;
    assert_eq!(name().await, "Lee, Ann");
    class.grade(&download(PLUS_TWO), "").await;
    assert_eq!(name().await, "Lee, Ann");
}
