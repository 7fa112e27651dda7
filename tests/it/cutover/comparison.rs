//! Old verdicts from files, and the report.

use judge_relay_store::cutover::comparison::{ComparisonFilter, compare};
use judge_relay_store::submissions::NewSubmission;
use serde_json::json;

use super::{cutover, judged_shadow, numbered, submit, try_cutover};
use crate::harness::database::TestDatabase;
use crate::harness::seed::TENANT;

#[tokio::test]
async fn the_report_has_every_difference_and_a_late_old_verdict_changes_nothing_live() {
    let (database, directory) = (TestDatabase::fresh().await, tempfile::tempdir().unwrap());
    let [old, csv] = ["old.csv", "report.csv"].map(|name| directory.path().join(name).display().to_string());
    database.judged(numbered("1"), "Accepted").await;
    let live = "select s::text from submissions s where external_id = '1'";
    let before = database.row(live).await;
    cutover(&database, "shadow");
    for id in ["2", "3", "4"] {
        judged_shadow(&database, &NewSubmission { user_id: "=1+1".to_owned(), ..numbered(id) }, "Accepted").await;
    }
    let parked = numbered("5");
    submit(&database, &parked).await;
    database.park(parked.id).await;
    submit(&database, &numbered("6")).await;

    std::fs::write(&old, "id,verdict\n2,AC\n3,perhaps\n").unwrap();
    let (refusal, code) = try_cutover(&database, &format!("attach {old}"));
    assert!(code == 1 && refusal["refused"].as_str().unwrap().contains("line 3: verdict"), "{refusal}");
    assert_eq!(database.row("select count(old_verdict) from submission_keys").await, "0");

    let export = "\u{feff}ID;Status;Time ms\r\n1;WA;1\r\n2;WA;2\r\n2;Accepted;2\r\n3;TLE;1001\r\n4;pending;\r\n6;AC;\r\n7;AC;\r\n";
    std::fs::write(&old, export).unwrap();
    let expected = json!({"attached": 4, "live": 1, "without_verdict": 1, "unknown_lines": [8]});
    assert_eq!(try_cutover(&database, &format!("attach {old}")), (expected, 1));
    assert_eq!(database.row(live).await, before);

    let report = cutover(&database, &format!("report --csv {csv}"));
    let agreement =
        json!({"same": 1, "different": 1, "parked": 1, "open": 1, "without_old_verdict": 1, "cancelled": 0});
    assert_eq!(report["agreement"], agreement);
    let written = std::fs::read_to_string(&csv).unwrap();
    assert!(written.contains("'=1+1") && written.contains("time_limit_exceeded,accepted,1001,15,30"), "{written}");
    assert_eq!(try_cutover(&database, &format!("report --csv {old}")).1, 1);
    assert_eq!(std::fs::read_to_string(&old).unwrap(), export);
    for filter in ["--from 2999-01-01T00:00:00Z", "--to 2020-01-01T00:00:00Z", "--problem other"] {
        assert_eq!(cutover(&database, &format!("report {filter}"))["differences"], json!([]));
    }

    let first = compare(&database.pool, TENANT, &ComparisonFilter::default(), 1).await.unwrap();
    let second =
        compare(&database.pool, TENANT, &ComparisonFilter { after: first.next, ..ComparisonFilter::default() }, 1)
            .await
            .unwrap();
    assert_eq!(json!([first.differences, second.differences].concat()), report["differences"]);
    assert_eq!(second.next, None);
    for other in ["tenan", "tenant2"] {
        assert_eq!(compare(&database.pool, other, &ComparisonFilter::default(), 9).await.unwrap().differences, []);
    }
}
