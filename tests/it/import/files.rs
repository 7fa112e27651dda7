//! Refused rows and their file.

use std::fs;

use serde_json::{Value, json};

use super::{assert_refused, import_file, outcome};
use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;

#[tokio::test]
async fn refused_rows_are_corrected_in_their_file_and_imported_with_the_same_options() {
    let (database, directory) = (TestDatabase::fresh().await, tempfile::tempdir().unwrap());
    let path = |name: &str| directory.path().join(name).display().to_string();
    let options = ["--header", "id,user,problem,status,submitted_at", "--encoding", "gbk", "--separator", "tab"];
    let import = |name| json_of(&database, &[&["submissions", "import", "--json", &path(name)], &options[..]].concat());
    let file =
        b"1\tann\tp\tAC\t1700000000\n2\t=\xc0\xee\\\\n\tp\tXX\t1700000000\n1.2E+15\t\\N\tp\tpending\t9999999999\n";
    fs::write(path("old.tsv"), file).unwrap();
    let (report, code) = import("old.tsv");
    assert_eq!((&*outcome(&report), code), ("1 imported, 2 refused", 1));
    let refused = fs::read_to_string(path("old.refused.csv")).unwrap();
    for part in
        ["\n2,\"verdict", ",'=李", "user_id must have a value", "spreadsheet", "in the future", "no verdict yet"]
    {
        assert!(refused.contains(part), "{part}: {refused}");
    }
    fs::write(path("old.refused.csv"), refused.replace(",XX,", ",WA,")).unwrap();
    assert_eq!(import("old.tsv").0["refused_file"], path("old.refused-2.csv"));
    assert_eq!(outcome(&import("old.refused.csv").0), "1 imported, 1 refused");
    assert_eq!(database.row("select user_id from submissions where external_id = '2'").await, "=李\\n");

    let input = path("old.refused-2.csv");
    assert!(!run(&database, &["submissions", "import", &input, "--refused", &input]).status.success());
    assert_eq!(fs::read_to_string(input).unwrap(), refused);
    fs::write(path("empty.csv"), "").unwrap();
    assert_eq!(import("empty.csv").1, 1);
}

#[tokio::test]
async fn a_bad_request_refuses_its_row_unless_it_may_be_dropped() {
    let database = TestDatabase::fresh().await;
    let import = |source: &str, options: &[&str]| {
        let mut request: Value = crate::http::request();
        request["judge"]["user"]["source"]["content"] = source.into();
        let row =
            json!({"id": 1, "user": 1, "problem": 1, "verdict": "AC", "created_at": 1_700_000_000, "request": request});
        import_file(&database.stores.database_url, &row.to_string(), options)
    };
    assert_refused(&import("a = 1\\nprint(a)", &[]), "doubled backslashes");
    assert_eq!(outcome(&import("print('a\\n')", &["--dry-run"])), "1 imported");
    let large = "x".repeat(110_000);
    assert_refused(&import(&large, &[]), "must have at most");
    assert_eq!(import(&large, &["--drop-invalid-requests"])["without_request"], 1);
}
