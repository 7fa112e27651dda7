//! Imported scores: how they are read, updated and undone.

use serde_json::{Value, json};

use super::{assert_consistent, import_file, outcome, warnings};
use crate::harness::command::run;
use crate::harness::database::TestDatabase;
use crate::harness::problems::upload_by_command;

const COUNTED: &str = "select score, max_score from counted_scores order by submission_id";

/// Each row has problem, verdict, score and max_score.
fn import(database: &TestDatabase, rows: &[&str], options: &[&str]) -> Value {
    let rows: String = rows.iter().enumerate().map(|(id, row)| format!("{id};ann;1700000000;{row}\n")).collect();
    let file = format!("id;user;create_time;problem;result;score;max_score\n{rows}");
    import_file(&database.stores.database_url, &file, options)
}

#[tokio::test]
async fn unusable_scores_are_left_out_with_a_warning() {
    let database = TestDatabase::fresh().await;
    upload_by_command(&database, "forty", &[("1", "1")], &["--points", "40"]);
    upload_by_command(&database, "plain", &[("1", "1")], &[]);
    let cases = [
        ("forty;AC;40;", "40 40"),
        ("forty;Partially Accepted;13,333;", "13.333 40"),
        ("forty;WA;3.125;40,0", "3.125 40"),
        ("forty;WA;70;100", "70 100"),
        ("forty;AC;1;", "1 40"),
        ("absent;WA;0;10", "0 10"),
        ("absent;WA;1.500;2000", "∅ ∅"),
        ("forty;WA;-1;", "∅ ∅"),
        ("forty;WA;B+;", "∅ ∅"),
        ("forty;WA;1;1000000001", "∅ ∅"),
        ("forty;WA;40,000001;", "∅ ∅"),
        ("forty;AC;;", "∅ ∅"),
        ("forty;CE;;", "∅ ∅"),
        ("forty;SE;5;", "∅ ∅"),
        ("absent;WA;5;", "∅ ∅"),
        ("plain;WA;5;", "∅ ∅"),
        ("plain;AC;0;", "∅ ∅"),
    ];
    let report = import(&database, &cases.map(|(row, _)| row), &[]);
    let stored = database.rows("select score, max_score from submissions order by id").await;
    assert_eq!(stored, cases.map(|(_, stored)| stored));
    assert_eq!(database.rows(COUNTED).await, stored[..6]);
    assert_eq!(
        warnings(&report),
        json!({"other_max_score": 2, "invalid_score": 4, "score_above_maximum": 1, "no_score": 1, "no_max_score": 2})
    );
    assert_eq!(report["incomplete"], 7);

    assert!(
        run(&database, &["submissions", "undo-import", "--confirm", report["run"].as_str().unwrap()]).status.success()
    );
    assert_eq!(database.rows(COUNTED).await, [""; 0]);
}

#[tokio::test]
async fn only_an_update_changes_a_score() {
    let database = TestDatabase::fresh().await;
    let first = import(&database, &["p;WA;;"], &[]);
    let repeated = import(&database, &["p;WA;7;10"], &[]);
    assert_eq!((&*outcome(&repeated), warnings(&repeated)), ("1 unchanged", json!({"needs_update": 1})));
    assert_eq!(json!([first["incomplete"], repeated["incomplete"]]), json!([0, 1]));
    let steps = [
        ("p;WA;7;10", "1 updated", "7 10"),
        ("p;WA;7,0;10", "1 unchanged", "7 10"),
        ("p;WA;;", "1 unchanged", "7 10"),
        ("p;WA;3;10", "1 updated", "3 10"),
        ("p;AC;;", "1 updated", ""),
        ("p;AC;3;10", "1 updated", "3 10"),
        ("p;SE;3;10", "1 updated", ""),
        ("p;WA;3;10", "1 updated", "3 10"),
    ];
    for (row, expected, counted) in steps {
        assert_eq!(outcome(&import(&database, &[row], &["--update"])), expected, "{row}");
        assert_eq!(database.rows(COUNTED).await.concat(), counted, "{row}");
    }
    assert!(
        !run(&database, &["submissions", "undo-import", "--confirm", first["run"].as_str().unwrap()]).status.success()
    );
    assert_consistent(&database).await;

    assert!(run(&database, &["exclude", "0"]).status.success());
    let excluded = import(&database, &["p;WA;7;10"], &["--update"]);
    assert_eq!((&*outcome(&excluded), warnings(&excluded)), ("1 unchanged", json!({"cannot_be_updated": 1})));
    assert_eq!(excluded["incomplete"], 0);
}

#[tokio::test]
async fn columns_with_another_meaning_refuse_nothing() {
    let database = TestDatabase::fresh().await;
    let header = "id,user,problem,verdict,submitted_at";
    let nested = json!({"id": 3, "user": 1, "source": {"task": "p"}, "verdict": "WA", "created_at": 1_700_000_000});
    let files: [(String, &[&str]); 4] = [
        (format!("{header},score,score,max_score,source,source\n1,ann,p,WA,1700000000,1,2,9,web,app"), &[]),
        (format!("{header},score,max_score\n2,ann,p,WA,1700000000,1,9"), &["--column", "time_ms=score"]),
        (nested.to_string(), &["--column", "problem_id=source.task"]),
        // The euro sign of UTF-8 is invalid in GBK.
        (format!("{header},score,language,source\n4,ann,p,WA,1700000000,€,€,€\n"), &["--encoding", "gbk"]),
    ];
    for (file, options) in files {
        assert_eq!(outcome(&import_file(&database.stores.database_url, &file, options)), "1 imported", "{file}");
    }
    assert_eq!(database.rows(COUNTED).await, [""; 0]);
}

#[tokio::test]
async fn new_points_of_a_problem_change_no_imported_maximum() {
    let database = TestDatabase::fresh().await;
    upload_by_command(&database, "p", &[("1", "1")], &["--points", "40"]);
    import(&database, &["p;WA;35;"], &[]);
    upload_by_command(&database, "p", &[("1", "1")], &["--points", "80"]);
    assert_eq!(outcome(&import(&database, &["p;WA;35;"], &["--update"])), "1 unchanged");
    let steps = [("p;RE;35;", "35 40"), ("p;RE;41;", "41 80"), ("p;RE;50;100", "50 100"), ("p;RE;40;", "40 80")];
    for (row, counted) in steps {
        import(&database, &[row], &["--update"]);
        assert_eq!(database.row(COUNTED).await, counted);
    }
}

#[tokio::test]
async fn a_duplicate_with_a_different_score_is_reported() {
    let database = TestDatabase::fresh().await;
    let rows = [1, 1, 3].map(|score| format!("1,ann,p,WA,1700000000,{score},9\n")).concat();
    let file = format!("id,user,problem,verdict,submitted_at,score,max_score\n{rows}");
    let report = import_file(&database.stores.database_url, &file, &[]);
    assert_eq!(outcome(&report), "1 imported, 2 unchanged");
    assert_eq!(warnings(&report), json!({"conflicting_duplicate": 1}));
    assert_eq!(report["incomplete"], 0, "importing the duplicate with --update would replace the first row");
    assert_eq!(database.row(COUNTED).await, "1 9");
}
