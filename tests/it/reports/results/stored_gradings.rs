//! What a grading keeps, and that the results, the export and the gradebook agree with it.

use std::fs;

use judge_relay_store::upkeep::erasure::{self, Step, UserInScope};
use judge_relay_store::upkeep::retention::{Keep, sweep};
use serde_json::{Value, json};

use super::grading_route::{ACCEPTED, last_event, site};
use crate::harness::app::{Answer, Processes, TestApp};
use crate::harness::problems::{upload_pairs, zip_of};
use crate::harness::wait::until_equal;
use crate::reports::sources::unpack;

pub(super) const GRADING: &str = "/v1/admin/problems/p/gradings";
pub(super) const WRONG: &str = "print(2) # // verdict: wa";
pub(super) const ACCEPTED_AGAIN: &str = "print(0 + 1) # // verdict: accepted";

pub(super) struct Teacher(pub TestApp<Processes>);

pub(super) fn worksheet(ann: &str, bob: &str) -> String {
    format!("Identifier,Full name,Grade,Maximum grade\nParticipant 1,Ann,{ann},10\nParticipant 2,Bob,{bob},10\n")
}

/// The cells of Ann and Bob in a report's gradebook.
pub(super) fn cells(report: &Value) -> Vec<String> {
    let csv = report["grades_csv"].as_str().unwrap_or_else(|| panic!("{report}"));
    csv.lines().skip(1).map(|line| line.split(',').nth(2).unwrap().to_owned()).collect()
}

impl Teacher {
    /// Ann and Bob have solved the problem, and their cells have received 10.
    pub async fn new() -> Teacher {
        let teacher = Teacher(site(&[]).await);
        let report = teacher.grade(&[("Ann_1", "a.py", ACCEPTED), ("Bob_2", "a.py", ACCEPTED)], "", "").await;
        assert_eq!(cells(&report), ["10", "10"]);
        teacher
    }

    pub async fn grade(&self, files: &[(&str, &str, &str)], ann: &str, bob: &str) -> Value {
        self.grade_with("", files, &worksheet(ann, bob)).await["report"].take()
    }

    /// Returns the last event.
    pub async fn grade_with(&self, query: &str, files: &[(&str, &str, &str)], sheet: &str) -> Value {
        let files =
            files.iter().map(|(student, name, text)| (format!("{student}_assignsubmission_file/{name}"), *text));
        let zip = zip_of(&Vec::from_iter(files));
        let form = [("hand_ins", &zip[..]), ("gradebook", sheet.as_bytes())];
        last_event(&self.0, &format!("p/gradings?course_id=c{query}"), &form).await
    }

    pub async fn stored(&self) -> Value {
        self.0.read(&format!("{GRADING}/report?course_id=c"), "operator").await
    }

    pub async fn fill(&self, query: &str, sheet: &str) -> Answer {
        self.0.send("POST", &format!("{GRADING}/gradebook?course_id=c{query}"), "operator", &[], sheet).await
    }

    /// Ann's cell in the results, and her exported program.
    pub async fn ann(&self) -> (Value, Option<String>) {
        let results = self.0.read("/v1/results?course_id=c&user_id=Ann", "operator").await;
        let cell = results["items"][0]["cells"]["p"].clone();
        let folder = tempfile::tempdir().unwrap();
        let zip = folder.path().join("sources.zip");
        self.0.print(&["sources", zip.to_str().unwrap(), "--course", "c"]);
        (cell, unpack(&fs::read(zip).unwrap()).unwrap().remove("p/Ann/main.py"))
    }
}

#[actix::test]
async fn a_worse_hand_in_replaces_the_earlier_one_everywhere() {
    let teacher = Teacher::new().await;
    let report = teacher.grade(&[("Ann_1", "a.py", WRONG)], "10", "10").await;
    assert_eq!(cells(&report), ["0", "10"]);
    let (cell, exported) = teacher.ann().await;
    assert_eq!(json!([cell["solved"], cell["withheld"], exported]), json!([false, false, WRONG]));

    // Bob wasn't in the last download.
    assert_eq!(cells(&teacher.fill("", &worksheet("", "")).await.json()), ["0", "10"]);
    let stored = teacher.stored().await;
    assert_eq!(stored["hand_ins"][0]["remarks"], report["hand_ins"][0]["remarks"]);
    let feedback = teacher.0.print(&["gradings", "show", "p", "--course", "c", "--user", "Ann"]);
    assert!(feedback.starts_with("Feedback for Ann\npoints: 0 of 10\n"), "{feedback}");
    assert_eq!(stored["feedback"]["Ann"].as_str().unwrap().trim_end(), feedback.trim_end());
    let list = teacher.0.read("/v1/admin/gradings?course_id=c", "operator").await;
    assert_eq!(json!([list["items"][0]["problem_id"], list["items"][0]["hand_ins"]]), json!(["p", 2]));

    let preview = teacher.0.command(&["gradings", "delete", "p", "--course", "c"]).output().unwrap();
    assert_eq!((preview.status.code(), &teacher.stored().await["hand_ins"]), (Some(1), &stored["hand_ins"]));
    teacher.0.print(&["gradings", "delete", "p", "--course", "c", "--confirm"]);
    teacher.0.get(&format!("{GRADING}/report?course_id=c"), "operator").await.problem(404);
    let (cell, exported) = teacher.ann().await;
    assert_eq!(json!([cell["solved"], exported]), json!([true, ACCEPTED]));
}

#[actix::test]
async fn a_withheld_grade_is_marked_in_the_results() {
    let teacher = Teacher::new().await;
    let report = teacher.grade(&[("Ann_1", "a.zip", "cut short"), ("Bob_2", "a.py", ACCEPTED)], "", "").await;
    assert_eq!(cells(&report), ["", "10"]);
    let (cell, exported) = teacher.ann().await;
    assert_eq!(json!([cell["solved"], cell["withheld"], exported]), json!([false, true, null]));
    let csv = teacher.0.print(&["results", "--course", "c", "--csv", "-"]);
    assert!(csv.contains(r#""Ann","","0","","withheld""#), "{csv}");
    let stored = teacher.stored().await;
    assert_eq!(
        json!([stored["complete"], stored["hand_ins"][0]["remark"]]),
        json!([false, report["hand_ins"][0]["remark"]])
    );

    teacher.grade(&[("Ann_1", "a.py", ACCEPTED_AGAIN)], "", "").await;
    let (cell, _) = teacher.ann().await;
    assert_eq!(json!([cell["solved"], cell["withheld"]]), json!([true, false]));
}

#[actix::test]
async fn a_grade_by_hand_is_only_overwritten_on_request() {
    let teacher = Teacher::new().await;
    let report = teacher.grade(&[("Ann_1", "a.py", WRONG), ("Bob_2", "a.py", ACCEPTED)], "8", "10").await;
    assert_eq!(cells(&report), ["8", "10"]);
    assert!(report["warnings"].to_string().contains("by hand: Ann (Participant 1)"), "{report}");
    // We've never written a 0 for Bob.
    assert_eq!(cells(&teacher.fill("", &worksheet("10", "0")).await.json()), ["0", "0"]);
    assert_eq!(cells(&teacher.fill("&keep_grades=false", &worksheet("8", "0")).await.json()), ["0", "10"]);

    // A grade that was written from the stored grading is ours too.
    assert_eq!(cells(&teacher.grade(&[("Ann_1", "a.py", ACCEPTED_AGAIN)], "0", "10").await), ["10", "10"]);
    let of_other_assignment = worksheet("", "").replace("Participant ", "Participant 5");
    assert_eq!(teacher.fill("", &of_other_assignment).await.paths(), ["$"]);
}

#[actix::test]
async fn a_grade_by_hand_stays_hers_although_the_program_once_earned_it() {
    let teacher = Teacher::new().await;
    assert_eq!(cells(&teacher.grade(&[("Ann_1", "a.py", WRONG)], "0", "10").await), ["0", "10"]);
    assert_eq!(cells(&teacher.grade(&[("Ann_1", "a.py", ACCEPTED_AGAIN)], "0", "10").await), ["0", "10"]);
}

/// A grading doesn't look for another program in an excluded hand-in, so only a perfect one is sure of its grade.
#[actix::test]
async fn a_hand_in_that_was_excluded_is_graded_again() {
    let teacher = Teacher::new().await;
    let files = [("Ann_1", "a.py", WRONG), ("Bob_2", "a.py", ACCEPTED)];
    teacher.grade(&files, "", "").await;
    teacher.0.print(&["exclude", "--course", "c", "--reason", "late"]);
    assert_eq!(cells(&teacher.grade(&files, "", "").await), ["", ""]);
    teacher.0.print(&["include", "--course", "c"]);
    assert_eq!(teacher.ann().await.0["withheld"], true);
    assert_eq!(cells(&teacher.fill("", &worksheet("", "")).await.json()), ["", "10"]);
    assert_eq!(cells(&teacher.grade(&files, "", "").await), ["0", "10"]);
}

#[actix::test]
async fn an_excluded_or_outdated_submission_gives_no_grade() {
    let teacher = Teacher::new().await;
    let report = teacher.grade(&[("Ann_1", "a.py", WRONG)], "", "").await;
    teacher.0.print(&["exclude", report["hand_ins"][0]["submission_id"].as_str().unwrap()]);
    assert_eq!(cells(&teacher.fill("", &worksheet("", "")).await.json()), ["", "10"]);
    assert_eq!(teacher.ann().await, (Value::Null, None));

    upload_pairs(&teacher.0.database.pool, "default", "p", &[("1", "2")]).await;
    let stored = teacher.fill("", &worksheet("", "")).await.json();
    assert_eq!(json!([stored["outdated"], cells(&stored)]), json!([true, ["", ""]]));
}

#[actix::test]
async fn erasure_and_retention_reach_a_stored_grading() {
    let teacher = Teacher::new().await;
    let database = &teacher.0.database;
    teacher.grade(&[("Ann_1", "a.py", WRONG), ("Cem_3", "a.pdf", ""), ("Dee_4", "a.pdf", "")], "", "").await;
    let stored = async || database.rows("select user_id from hand_ins order by 1").await;
    assert_eq!(stored().await, ["Ann", "Bob", "Cem", "Dee"]);

    database.execute(crate::upkeep::erasure::KEEP_RUNNING).await;
    for user_id in ["Bob", "Cem"] {
        let user = UserInScope { tenant: "default", user_id, contest_id: None, course_id: Some("c") };
        assert!(erasure::is_stored(&database.pool, user).await.unwrap());
        until_equal(user_id, Step::Finished, async || erasure::step(&database.pool, user, "ann").await.unwrap()).await;
    }
    assert_eq!(stored().await, ["Ann", "Dee"]);
    assert_eq!(cells(&teacher.fill("", &worksheet("", "")).await.json()), ["0", ""]);

    let expire = async || {
        let age = "update submissions set updated_at = '2020-01-01';
                   update hand_ins set graded_at = '2020-01-01';
                   update outbox_events set published_at = '2020-01-01' where published_at is not null";
        database.execute(age).await;
        sweep(&database.pool, &Keep { history: 0, reports: 0, submissions: 1, actions: 0 }, 100).await.1.unwrap();
        database.row("select (select count(*) from hand_ins) + (select count(*) from submissions)").await
    };
    until_equal("the rows that are left", "0", expire).await;
    // The accept of Ann's first hand-in outlives its submission, and is still replaced.
    assert_eq!(teacher.ann().await, (Value::Null, None));
}
