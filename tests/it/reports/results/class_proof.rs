//! Confirmations of an unproven problem, and how they reach stored gradings and results. The real judger gives the
//! verdicts.

use serde_json::{Value, json};

use super::class::{Class, MODEL, RIGHT_CASE, TWICE, WRONG_CASE, column, download};
use super::grading_route::last_event;
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::course_site;
use crate::harness::database::until;
use crate::harness::problems::{upload_zip, zip_of};
use crate::harness::wait::until_equal;

const ZERO: &str = "print(0)";

#[actix::test]
async fn grades_wait_for_a_proof_or_a_confirmation() {
    let site = course_site("python").await;
    run_cases(
        &site,
        &[
            &a_confirmation_lasts_for_its_version_and_course,
            &a_download_without_points_is_confirmed_only_once,
            &a_stored_grading_follows_a_rejudge,
            &only_a_failing_model_solution_withdraws_the_proof,
            &verifying_again_keeps_the_proof,
            &an_outdated_grading_shows_what_it_gave,
            &a_grading_without_a_course_keeps_the_points_that_it_gave,
            &the_whole_course_proves_the_problem,
            &only_a_verdict_of_the_correction_ends_the_mark,
            &deleting_the_problem_releases_no_grade,
            &a_kept_verdict_gets_the_points_of_its_course,
            &a_rejudge_may_make_another_try_the_best,
        ],
    )
    .await;
}

fn address(class: &Class<'_>, end: &str) -> String {
    format!("/v1/admin/problems/{0}/gradings/{end}?course_id={0}", class.id)
}

async fn stored_grades(site: &TestApp<Processes>, class: &Class<'_>) -> Value {
    column(&site.read(&address(class, "report"), "operator").await, "grade")
}

/// For each student, whether the results mark the grade as withheld.
async fn marks(site: &TestApp<Processes>, class: &Class<'_>) -> Value {
    let results = site.read(&format!("/v1/results?course_id={}", class.id), "operator").await;
    results["items"].as_array().unwrap().iter().map(|row| row["cells"][&class.id]["withheld"].clone()).collect()
}

async fn a_confirmation_lasts_for_its_version_and_course(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&WRONG_CASE[..], &MODEL].concat()).await;
    let download = download("a.py", &[TWICE; 2]);
    let report = class.grade(&download, "").await;
    let stored = site.read(&address(&class, "report"), "operator").await;
    for field in ["complete", "unproven", "problem_warnings", "doubted_cases", "hand_ins"] {
        assert_eq!(stored[field], report[field], "{field}");
    }
    assert_eq!(json!([stored["unproven"], stored["feedback"]]), json!([true, {}]));
    assert_eq!(marks(site, &class).await, json!([true, true]));
    let show = ["gradings", "show", &class.id, "--course", &class.id];
    assert_eq!(site.command(&show).output().unwrap().status.code(), Some(1));

    site.print(&[&show[..], &["--write-zeros"]].concat());
    assert_eq!(marks(site, &class).await, json!([false, false]));
    assert_eq!(column(&class.grade(&download, "").await, "grade"), json!([5.0, 5.0]));
    let other_course = format!("{}/gradings?course_id=other", class.id);
    assert_eq!(last_event(site, &other_course, &[("hand_ins", &download)]).await["report"]["unproven"], true);

    site.print(&["gradings", "delete", &class.id, "--course", &class.id, "--confirm"]);
    assert_eq!(class.grade(&download, "").await["unproven"], true);
    class.grade(&download, "write_zeros=true").await;
    class.upload(&[WRONG_CASE[0], ("hidden.out", "8"), MODEL[0]]).await;
    assert_eq!(class.grade(&download, "rejudge=true").await["unproven"], true);
}

async fn a_download_without_points_is_confirmed_only_once(site: &TestApp<Processes>) {
    let class = Class::new(site, &MODEL).await;
    let zeros = download("a.py", &[ZERO; 3]);
    class.grade(&zeros, "write_zeros=true").await;
    assert_eq!(stored_grades(site, &class).await, json!([0.0, 0.0, 0.0]));
    assert_eq!(column(&class.grade(&zeros, "").await, "grade"), json!([null, null, null]));

    // Another download says nothing about this one.
    class.grade(&download("a.py", &[TWICE]), "write_zeros=true").await;
    assert_eq!(stored_grades(site, &class).await, json!([10.0, null, null]));
    let confirmed = site.send("POST", &address(&class, "confirmation"), "operator", &[], "").await.json();
    assert_eq!(column(&confirmed, "grade"), json!([10.0, 0.0, 0.0]));
    assert_eq!(stored_grades(site, &class).await, json!([10.0, 0.0, 0.0]));

    // The zeros stand even after the only hand-in with points has been replaced.
    class.grade(&download("a.py", &[TWICE, ZERO, ZERO]), "").await;
    class.grade(&download("a.py", &[ZERO]), "replace_hand_ins=true").await;
    assert_eq!(stored_grades(site, &class).await, json!([0.0, 0.0, 0.0]));
}

async fn a_stored_grading_follows_a_rejudge(site: &TestApp<Processes>) {
    let class = Class::new(site, &MODEL).await;
    class.grade(&download("a.py", &[TWICE]), "").await;
    for (case, grade) in [(WRONG_CASE, Value::Null), (RIGHT_CASE, json!(10.0))] {
        class.upload(&[&case[..], &MODEL].concat()).await;
        site.print(&["rejudge", "batch", "--problem", &class.id, "--outdated", "--wait"]);
        until_equal("the marks", json!([grade.is_null()]), async || marks(site, &class).await).await;
        assert_eq!(stored_grades(site, &class).await, json!([grade]));
    }
}

async fn only_a_failing_model_solution_withdraws_the_proof(site: &TestApp<Processes>) {
    let class = Class::new(site, &MODEL).await;
    class.grade(&download("a.py", &[TWICE]), "").await;
    class.upload(&[(MODEL[0].0, &format!("# Reviewed.\n{TWICE}"))]).await;
    let stored = site.read(&address(&class, "report"), "operator").await;
    assert_eq!(json!([column(&stored, "grade"), stored["outdated"]]), json!([[10.0], false]));
    class.upload(&[MODEL[0], ("submissions/accepted/other.py", ZERO)]).await;
    until_equal("the marks", json!([true]), async || marks(site, &class).await).await;
    let view = format!("select count(*) from best_scores_now where problem_id = '{}'", class.id);
    assert_eq!(site.database.row(&view).await, "0");
}

async fn verifying_again_keeps_the_proof(site: &TestApp<Processes>) {
    let class = Class::new(site, &MODEL).await;
    class.grade(&download("a.py", &[TWICE]), "").await;
    let of_problem = format!("version_id in (select id from problem_versions where problem_id = '{}')", class.id);
    let finished = format!("select bool_and(finished_at is not null) from verifications where {of_problem}");
    until(&site.database.client, &finished, "t").await;
    site.database.execute(&format!("update verifications set finished_at = '2020-01-01' where {of_problem}")).await;

    let address = format!("/v1/admin/problems/{}/verifications", class.id);
    let started = site
        .send("POST", &address, "operator", &[("Content-Type", "application/json")], r#"{"timeout_seconds": 0}"#)
        .await;
    assert!(started.status < 300, "{}", started.json());
    until(&site.database.client, &finished, "t").await;
    let reviews = format!("select count(*) from grading_changes where problem_id = '{}'", class.id);
    until(&site.database.client, &reviews, "0").await;
    let verifications =
        format!("select count(*), min(finished_at) < '2021-01-01' from verifications where {of_problem}");
    assert_eq!(site.database.row(&verifications).await, "2 t");
    assert_eq!(marks(site, &class).await, json!([false]));
}

async fn an_outdated_grading_shows_what_it_gave(site: &TestApp<Processes>) {
    for (first_case, grade) in [(&[][..], json!(10.0)), (&WRONG_CASE, Value::Null)] {
        let class = Class::new(site, &[first_case, &MODEL].concat()).await;
        class.grade(&download("a.py", &[TWICE]), "").await;
        class.upload(&[&RIGHT_CASE[..], &MODEL].concat()).await;
        let stored = site.read(&address(&class, "report"), "operator").await;
        assert_eq!(json!([column(&stored, "grade"), stored["outdated"]]), json!([[grade], true]));
    }
}

async fn a_grading_without_a_course_keeps_the_points_that_it_gave(site: &TestApp<Processes>) {
    let class = Class::new(site, &MODEL).await;
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("ann.py"), TWICE).unwrap();
    site.print(&["submissions", "submit", folder.path().to_str().unwrap(), "--problem", &class.id]);
    let options = serde_json::from_value(json!({"points": "100"})).unwrap();
    upload_zip(&site.database.pool, "default", &class.id, &zip_of(&RIGHT_CASE), options).await.unwrap();
    let stored = site.print(&["gradings", "--json", "show", &class.id]).parse().unwrap();
    assert_eq!(column(&stored, "grade"), json!([10.0]));
}

async fn the_whole_course_proves_the_problem(site: &TestApp<Processes>) {
    let class = Class::new(site, &[]).await;
    assert_eq!(class.grade(&download("a.py", &[ZERO; 2]), "").await["unproven"], true);
    class.grade(&download("a.py", &[TWICE]), "").await;
    assert_eq!(marks(site, &class).await, json!([false, false]));
    assert_eq!(column(&class.grade(&download("a.py", &[ZERO]), "replace_hand_ins=true").await, "grade"), json!([0.0]));
}

async fn only_a_verdict_of_the_correction_ends_the_mark(site: &TestApp<Processes>) {
    let download = download("a.py", &[TWICE]);
    for (first_case, is_withheld) in [(&WRONG_CASE[..], true), (&[], false)] {
        let class = Class::new(site, &[first_case, &MODEL].concat()).await;
        class.grade(&download, "").await;
        class.upload(&[&RIGHT_CASE[..], &MODEL].concat()).await;
        assert_eq!(class.grade(&download, "").await["outdated"], true);
        assert_eq!(marks(site, &class).await, json!([is_withheld]));
        class.grade(&download, "rejudge=true").await;
        assert_eq!(marks(site, &class).await, json!([false]));
    }
}

async fn deleting_the_problem_releases_no_grade(site: &TestApp<Processes>) {
    for (query, grade) in [("", Value::Null), ("write_zeros=true", json!(5.0))] {
        let class = Class::new(site, &[&WRONG_CASE[..], &MODEL].concat()).await;
        class.grade(&download("a.py", &[TWICE]), query).await;
        site.print(&["problems", "delete", &class.id, "--confirm"]);
        assert_eq!(stored_grades(site, &class).await, json!([grade]));
        assert_eq!(marks(site, &class).await, json!([grade.is_null()]));
    }
}

async fn a_kept_verdict_gets_the_points_of_its_course(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&WRONG_CASE[..], &MODEL].concat()).await;
    let download = download("a.py", &[TWICE; 2]);
    let kept = column(&class.grade(&download, "").await, "submission_id")[0].as_str().unwrap().to_owned();
    let options = serde_json::from_value(json!({"points": "100"})).unwrap();
    let corrected = zip_of(&[&RIGHT_CASE[..], &MODEL].concat());
    upload_zip(&site.database.pool, "default", &class.id, &corrected, options).await.unwrap();
    site.print(&["rejudge", "apply", &class.compare(&["--wait"]), "--except", &kept, "--wait"]);

    assert_eq!(stored_grades(site, &class).await, json!([5.0, 10.0]), "the comparison hasn't named the course");
    let results = site.read(&format!("/v1/results?course_id={}", class.id), "operator").await;
    assert_eq!(json!([results["items"][0]["score"], results["items"][1]["score"]]), json!([5.0, 10.0]));
    assert_eq!(column(&class.grade(&download, "").await, "grade"), json!([50.0, 100.0]));
}

/// Under the wrong case, Ann's two main files both earn 5. Afterward, the one that wasn't chosen earns 10.
async fn a_rejudge_may_make_another_try_the_best(site: &TestApp<Processes>) {
    let class = Class::new(site, &[&WRONG_CASE[..], &MODEL].concat()).await;
    let half = "print(2 + int(input()))";
    let files = [("Ann_1", "a", half), ("Ann_1", "b", TWICE), ("Bob_2", "a", half), ("Bob_2", "b", ZERO)];
    let download = zip_of(&files.map(|(who, name, text)| (format!("{who}_assignsubmission_file/{name}.py"), text)));
    class.grade(&download, "").await;
    class.upload(&[&RIGHT_CASE[..], &MODEL].concat()).await;
    site.print(&["rejudge", "batch", "--problem", &class.id, "--outdated", "--wait"]);
    assert_eq!(stored_grades(site, &class).await, json!([null, 5.0]));
    assert_eq!(marks(site, &class).await, json!([true, false]));
    assert_eq!(column(&class.grade(&download, "").await, "grade"), json!([10.0, 5.0]));
}
