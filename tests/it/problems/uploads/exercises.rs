//! Problems with included files or a choice of languages, in the service.

use judge_relay_judging::problem::Convention;
use judge_relay_operations::Outcome;
use judge_relay_operations::operator::rejudge_items::begin_next;
use judge_relay_operations::problems::upload::UploadedProblem;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::rejudge_batches::work;
use serde_json::{Value, json};

use super::{command, submit};
use crate::harness::database::TestDatabase;
use crate::harness::problems::{upload_zip, zip_of};
use crate::harness::seed::{TENANT, finish};

const DRIVER: (&str, &str) = ("include/python/main.py", "import solution");

async fn upload(database: &TestDatabase, more: &[(&str, &str)], options: Value) -> Outcome<UploadedProblem> {
    let zip = zip_of(&[&[("1.in", ""), ("1.out", "")], more].concat());
    upload_zip(&database.pool, TENANT, "p", &zip, serde_json::from_value(options).unwrap()).await
}

#[tokio::test]
async fn a_dropped_language_keeps_its_verdicts() {
    let database = TestDatabase::fresh().await;
    upload(&database, &[("2.in", ""), ("2.out", "")], json!({})).await.unwrap();
    let id = SubmissionId(database.row(&submit("k")).await.parse().unwrap());
    database.park(id).await;
    upload(&database, &[DRIVER], json!({})).await.unwrap();
    database.redrive(id).await;
    database.apply(&[finish(&database.accepted(id).await, "Accepted")]).await;

    let reason =
        "the submission keeps its verdict, because its language must be one that the problem takes: pypy, python";
    assert_eq!(command(&database, &format!("rejudge submission {id}"))["refused"], reason);
    let batch = command(&database, "rejudge batch --problem p")["id"].as_str().unwrap().parse().unwrap();
    work::select(&database.pool, batch, 10).await.unwrap();
    begin_next(&database.pool, batch, None).await.unwrap();
    assert!(database.row("select message from rejudge_items").await.starts_with(reason));
    assert_eq!(database.row("select state, verdict, generation from submissions").await, "judged accepted 1");
}

#[tokio::test]
async fn a_changed_driver_is_a_change() {
    let database = TestDatabase::fresh().await;
    upload(&database, &[DRIVER], json!({})).await.unwrap();
    let changes = upload(&database, &[(DRIVER.0, "from solution import f")], json!({})).await.unwrap().changes;
    assert_eq!(Vec::from_iter(changes.iter().map(ToString::to_string)), ["changed included_file python/main.py"]);
}

#[tokio::test]
async fn refused_checker_points_name_the_judge() {
    let database = TestDatabase::fresh().await;
    database.execute("update controller_state set is_judger = false").await;
    let checker = [("check.cpp", "#include \"testlib.h\"\nquitp(1);")];
    let options = json!({"checker": "check.cpp", "points": "10", "checker_points": "percent"});
    let refusal = format!("{:?}", upload(&database, &checker, options).await.unwrap_err());
    assert!(refusal.contains("needs points from a checker, which heng-controller"), "{refusal}");
}

#[tokio::test]
async fn an_unknown_judge_changes_no_rule() {
    let database = TestDatabase::fresh().await;
    let interactor = [("talk.cpp", "#include \"testlib.h\"")];
    let version = upload(&database, &interactor, json!({"interactor": "talk.cpp"})).await.unwrap().current;
    assert_eq!(version.convention, Convention::Testlib);
    assert_eq!(version.after_interactor.as_deref(), Some("comparison"));
}
