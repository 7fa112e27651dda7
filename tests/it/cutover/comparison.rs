//! Old verdicts from files, and the report.

use judge_relay_store::cutover::comparison::{ComparisonFilter, compare};
use judge_relay_store::delivery::submissions::NewSubmission;
use serde_json::json;

use super::{cutover, judged_shadow, numbered, submit, try_cutover};
use crate::harness::command::run;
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
    let expected = json!({"attached": 4, "live": 1, "without_verdict": 1, "unknown_lines": [8], "invalid_score_lines": [],
        "format": "cells separated by ';', UTF-8", "ignored_columns": [], "skipped": 0, "skipped_lines": []});
    assert_eq!(try_cutover(&database, &format!("attach {old}")), (expected, 1));
    assert_eq!(database.row(live).await, before);

    let report = cutover(&database, &format!("report --csv {csv}"));
    let agreement = json!({"same": 1, "different": 1, "parked": 1, "open": 1, "without_old_verdict": 1,
        "cancelled": 0, "rounded": 0, "without_old_score": 0});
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

#[tokio::test]
async fn old_verdicts_are_read_as_the_import_reads_the_same_file() {
    let (database, file) = (TestDatabase::fresh().await, tempfile::NamedTempFile::new().unwrap());
    cutover(&database, "shadow");
    for id in ["1", "2"] {
        judged_shadow(&database, &numbered(id), "Accepted").await;
    }
    let export = "solution_id,author,problem,contest,结果,created_at,judge_time,runtime_ms,memory_kb,rank\n\
                  1,user,problem,0,WA,1700000000,1700000009,\"1,004 ms\",1.5,7\n\
                  2,user,problem,0,AC,1700000000,0000-00-00 00:00:00,12.0,N/A,7\n";
    std::fs::write(&file, export).unwrap();
    let options = ["--column", "user_id=author", "--none", "contest_id=0"];
    let summary = cutover(&database, &format!("attach {} {}", file.path().display(), options.join(" ")));
    assert_eq!((&summary["attached"], &summary["ignored_columns"]), (&json!(2), &json!(["rank"])));
    crate::cutover::import::import_file(&database.stores.database_url, export, &options);
    let attached = "select old_verdict, old_time_ms, old_memory_bytes, old_judged_at from submission_keys order by 1";
    let imported = "select verdict, time_max_ms, memory_max_bytes, nullif(judged_at, created_at) from submissions where tenant = 'tenant' order by 1";
    let attached = database.rows(attached).await;
    assert!(attached[1].starts_with("wrong_answer 1004 1536 2023"), "{attached:?}");
    assert_eq!(attached, database.rows(imported).await);
}

#[tokio::test]
async fn scores_differ_unless_by_rounding() {
    // The old verdict and score; the result here, with its score and maximum; whether they differ.
    let cases = [
        ("WA;70", "WrongAnswer", "25, 100", true),
        ("WA;67", "WrongAnswer", "66.666667, 100", false),
        ("WA;66.00", "WrongAnswer", "66.666667, 100", false),
        ("WA;66,667", "WrongAnswer", "66.666667, 100", false),
        ("WA;66,5", "WrongAnswer", "66.666667, 100", true),
        ("WA;69", "WrongAnswer", "70, 100", true),
        ("WA;6", "WrongAnswer", "6.9, 10", false),
        ("WA;0", "WrongAnswer", "0.1, 1", true),
        ("AC;99.99", "Accepted", "100, 100", false),
        ("AC;99.98", "Accepted", "100, 100", true),
        ("AC;100", "Accepted", "null, null", false),
        ("WA;0", "WrongAnswer", "null, null", false),
        ("WA;30", "WrongAnswer", "null, null", true),
        ("Partially Accepted;30", "RuntimeError", "30, 100", false),
        ("Partially Accepted;30", "Accepted", "30, 30", true),
        ("Partially Accepted;", "WrongAnswer", "null, null", true),
        ("WA;", "WrongAnswer", "30, 100", false),
        ("WA;most", "WrongAnswer", "30, 100", false),
    ];
    let database = TestDatabase::fresh().await;
    cutover(&database, "shadow");
    let mut export = "id;verdict;score\n".to_owned();
    for (id, (old, kind, points, _)) in cases.iter().enumerate() {
        judged_shadow(&database, &numbered(&id.to_string()), kind).await;
        let scoring = format!("update submissions set (score, max_score) = ({points}) where external_id = '{id}'");
        database.execute(&scoring).await;
        export += &format!("{id};{old}\n");
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, export).unwrap();
    let summary = cutover(&database, &format!("attach {}", file.path().display()));
    assert_eq!(summary["invalid_score_lines"], json!([cases.len() + 1]));

    let found = compare(&database.pool, TENANT, &ComparisonFilter::default(), 99).await.unwrap();
    for (id, (old, _, points, differs)) in cases.into_iter().enumerate() {
        let is_listed = found.differences.iter().any(|one| one.external_id == Some(id.to_string()));
        assert_eq!(is_listed, differs, "{old} against {points}");
    }
    let text = String::from_utf8(run(&database, &["cutover", "report"]).stdout).unwrap();
    for part in
        ["wrong_answer (70)", "wrong_answer (25)", "after rounding for 5 of", "scores were not compared for 2 of"]
    {
        assert!(text.contains(part), "{part}: {text}");
    }
}
