//! A grading verifies the problem's solutions. The real judger gives the verdicts.

use std::time::Duration;

use judge_relay_grading_operations::{Limits, Progress, Warning};
use serde_json::{Value, json};

use super::class::{Class, MODEL, RIGHT_CASE, TWICE, WRONG_CASE, column, doubted_cases, download};
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::course_site;
use crate::harness::problems::{upload_zip, zip_of};

#[actix::test]
async fn a_grading_verifies_the_problem() {
    let site = course_site("python").await;
    run_cases(
        &site,
        &[
            &each_version_is_verified_once,
            &wrong_solutions_play_no_part,
            &slow_solutions_and_missing_languages_are_skipped,
            &a_model_must_keep_the_students_time_limit,
            &a_held_up_verification_is_named_and_reused,
        ],
    )
    .await;
}

/// The ids of the problem's verifications.
async fn verifications(site: &TestApp<Processes>, problem: &str) -> Vec<String> {
    let query = format!(
        "select coalesce(string_agg(v.id::text, ' ' order by v.id), '')
         from verifications v join problem_versions p on p.id = v.version_id where p.problem_id = '{problem}'"
    );
    site.database.row(&query).await.split_whitespace().map(str::to_owned).collect()
}

/// Replaces the problem with a legacy ICPC package, which doesn't state a time limit.
async fn upload_icpc(site: &TestApp<Processes>, class: &Class<'_>, solutions: &[(&str, &str)]) {
    let files = [("problem.yaml", "name: Twice"), ("data/secret/1.in", "2\n"), ("data/secret/1.ans", "4\n")];
    let zip = zip_of(&[&files, solutions].concat());
    upload_zip(&site.database.pool, "default", &class.id, &zip, Default::default()).await.unwrap();
}

async fn each_version_is_verified_once(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&WRONG_CASE[..], &MODEL].concat()).await;
    let download = download("a.py", &[TWICE]);
    let assert_case_is_doubted = |answer: &str, report: Value| {
        assert_eq!(doubted_cases(&report), json!([["3", answer, "accepted/model.py", "6", 1, 1]]));
        assert!(report["warnings"][0].to_string().contains("model.py fails: 2 (hidden)"), "{report}");
        assert_eq!(json!([column(&report, "grade"), column(&report, "needs_teacher")]), json!([[null], [true]]));
    };
    assert_case_is_doubted("7", class.grade(&download, "").await);
    assert_case_is_doubted("7", class.grade(&download, "").await);
    assert_eq!(verifications(site, &class.id).await.len(), 1);

    class.upload(&[WRONG_CASE[0], ("hidden.out", "8"), MODEL[0]]).await;
    assert_case_is_doubted("8", class.grade(&download, "rejudge=true").await);

    class.upload(&[&RIGHT_CASE[..], &MODEL].concat()).await;
    site.print(&["problems", "verify", &class.id]);
    let report = class.grade(&download, "rejudge=true").await;
    assert_eq!(json!([report["warnings"], report["unchecked"]["expected_outputs"]]), json!([[], false]));
    assert_eq!(verifications(site, &class.id).await.len(), 3);
}

async fn wrong_solutions_play_no_part(site: &TestApp<Processes>) {
    let crash = ("submissions/wrong_answer/crash.py", "print(1 // 0)");
    let class = Class::new(site, &[MODEL[0], crash, ("submissions/wrong_answer/four.py", "print(4)")]).await;
    assert_eq!(class.grade(&download("a.py", &[TWICE]), "").await["warnings"], json!([]));
    let address = format!("/v1/admin/verifications/{}", verifications(site, &class.id).await[0]);
    assert_eq!(site.read(&address, "operator").await["skipped"].as_array().unwrap().len(), 2);

    let verified = site.command(&["problems", "verify", &class.id]).output().unwrap();
    assert_eq!(verified.status.code(), Some(1), "{verified:?}");
    let report = class.grade(&download("a.py", &[TWICE]), "").await;
    assert_eq!(json!([report["warnings"], report["complete"]]), json!([[], true]));
}

async fn slow_solutions_and_missing_languages_are_skipped(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    let endless = ("submissions/time_limit_exceeded/endless.py", "while True: pass");
    upload_icpc(site, &class, &[MODEL[0], ("submissions/accepted/model.rs", "fn main() {}"), endless]).await;
    assert_eq!(class.grade(&download("a.py", &[TWICE]), "").await["warnings"], json!([]));
    let address = format!("/v1/admin/verifications/{}", verifications(site, &class.id).await[0]);
    let verification = site.read(&address, "operator").await;
    assert_eq!(json!([verification["passed"], verification["skipped"].as_array().unwrap().len()]), json!([true, 2]));
}

/// The verification lifts a guessed limit, in order to derive a better one.
async fn a_model_must_keep_the_students_time_limit(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    upload_icpc(site, &class, &MODEL).await;
    let shown = site.read(&format!("/v1/admin/problems/{}", class.id), "operator").await;
    let limit_ms = shown["time_limit_ms"].as_u64().unwrap_or_else(|| panic!("{shown}"));
    let slow = format!("import time\nwhile time.process_time() < {limit_ms} / 900: pass\n{TWICE}");
    upload_icpc(site, &class, &[(MODEL[0].0, &slow)]).await;
    let report = class.grade(&download("a.py", &[TWICE]), "").await;
    assert!(report["warnings"][0].to_string().contains("gets time limit exceeded"), "{report}");
}

async fn a_held_up_verification_is_named_and_reused(site: &TestApp<Processes>) {
    let class = Class::new(site, &MODEL).await;
    let download = download("a.py", &[TWICE]);
    site.print(&["lanes", "pause", "rejudge"]);
    let impatient = Limits { verification_wait: Duration::from_millis(200), ..Limits::COMMAND };
    let report = class.grade_within(&download, impatient, &|_| ()).await;
    assert!(!report.is_complete() && !report.unchecked.expected_outputs);
    let [warning @ Warning::Unverified { .. }, Warning::GradesWithheld(1)] = &report.warnings[..] else {
        panic!("{:?}", report.warnings)
    };
    assert!(warning.details().unwrap().contains("the lane rejudge"), "{warning:?}");

    let resume = |progress: Progress<'_>| {
        if matches!(progress, Progress::Verifying) {
            site.print(&["lanes", "resume", "rejudge"]);
        }
    };
    assert_eq!(class.grade_within(&download, Limits::COMMAND, &resume).await.warnings, []);
    assert_eq!(verifications(site, &class.id).await.len(), 1);
}
