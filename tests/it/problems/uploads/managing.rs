//! Differences, kept options, dry runs, new limits, restored versions, cases, downloads and the search.

use judge_relay_judging::problem::UploadOptions;
use judge_relay_judging::problem::difference::Change;
use judge_relay_store::problems::files::{self, CHUNK_BYTES};
use serde_json::{Value, json};

use super::{MIB, STORED, command, large_zip};
use crate::harness::database::TestDatabase;
use crate::harness::problems::{upload_pairs, upload_zip, zip_of};
use crate::harness::seed::TENANT;

const ONE: &[(&str, &str)] = &[("b.in", "1"), ("b.out", "1")];
const TWO: &[(&str, &str)] = &[("a.in", "2"), ("a.out", "2"), ("b.in", "1"), ("b.out", "1")];
const OPTIONS: &str = "--time-limit-ms 900 --comparison icpc --arguments case_sensitive --time-factors py=3";

fn upload(database: &TestDatabase, files: &[(&str, impl AsRef<[u8]>)], options: &str) -> Value {
    let zip = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&zip, zip_of(files)).unwrap();
    command(database, &format!("problems upload p {} {options}", zip.path().display()))
}

fn changes(answer: &Value) -> Vec<String> {
    let changes: Vec<Change> = serde_json::from_value(answer["changes"].clone()).unwrap_or_else(|_| panic!("{answer}"));
    changes.iter().map(Change::to_string).collect()
}

#[tokio::test]
async fn a_dry_run_shows_every_change() {
    let database = TestDatabase::fresh().await;
    upload(&database, ONE, OPTIONS);
    let stored = database.row(STORED).await;
    let files = [&TWO[..3], &[("b.out", "7")]].concat();
    let preview = upload(&database, &files, "--time-limit-ms 800 --keep-options=false --dry-run");
    let expected = [
        "changed time_limit_ms: 900 → 800",
        "removed time_factor python: 3",
        "changed comparison: icpc case_sensitive → heng",
        "added case a",
        "changed answer b: 1 B → 1 B",
    ];
    assert_eq!(changes(&preview), expected);
    let lines = json!([{"added": false, "number": 1, "text": "1"}, {"added": true, "number": 1, "text": "7"}]);
    assert_eq!(preview["changed_files"], json!([{"change": 4, "lines": lines}]));
    let large = upload(&database, &[ONE[0], ("b.out", &"1\n".repeat(2049))], "--dry-run");
    assert_eq!((changes(&large).len(), &large["changed_files"]), (1, &Value::Null));
    assert_eq!(database.row(STORED).await, stored);

    let done = upload(&database, &files, "--time-limit-ms 800 --keep-options=false");
    for field in ["version", "changes", "warnings"] {
        assert_eq!(done[field], preview[field]);
    }
    assert_eq!(changes(&command(&database, "problems show p")), expected);

    upload(&database, &[("b.in", b"1"), ("b.out", b"\xfe")], "--keep-bytes");
    let not_text = upload(&database, &[("b.in", b"1"), ("b.out", b"\xff")], "--keep-bytes --dry-run");
    assert_eq!((changes(&not_text).len(), &not_text["changed_files"]), (1, &Value::Null));
}

#[tokio::test]
async fn changed_points_are_listed() {
    let database = TestDatabase::fresh().await;
    upload(&database, TWO, "--points a=40,b=60");
    assert_eq!(changes(&upload(&database, TWO, "--points a=70,b=60")), ["changed group_points a: 40 → 70"]);
}

#[tokio::test]
async fn options_are_kept() {
    let database = TestDatabase::fresh().await;
    upload(&database, ONE, OPTIONS);
    command(&database, "problems set p --memory-limit-mib 99");
    let again = upload(&database, TWO, "--time-limit-ms 900");
    assert_eq!(changes(&again), ["added case a"]);
    let kept = ["arguments=case_sensitive", "comparison=icpc", "memory_limit_mib=99", "time_factors=py=3"];
    assert_eq!(again["kept_options"], json!(kept));

    let with_checker = [ONE, &[("check.py", "print('ok')")]].concat();
    assert_eq!(upload(&database, &with_checker, "--keep-options --checker check.py")["judging"], "checker");
    assert_eq!(upload(&database, &with_checker, "--keep-options")["changed"], false);
}

#[tokio::test]
async fn options_are_recorded_without_a_new_version() {
    let database = TestDatabase::fresh().await;
    let upload =
        |settings, options| upload(&database, &[("1.in", ""), ("1.out", ""), ("config.yaml", settings)], options);
    upload("time: 1s", "--time-limit-ms 900 --open");
    assert!(upload("time: 3s", "")["refused"].to_string().contains("time_limit_ms=3000"));
    assert_eq!(upload("time: 3s", "--time-limit-ms 900")["changed"], false);
    assert_eq!(changes(&upload("time: 3s", "--open=false")), ["changed open: true → false"]);

    assert_eq!(upload("time: 3s", "--keep-options=false --time-limit-ms 3000")["changed"], true);
    let folder = tempfile::tempdir().unwrap();
    let download = folder.path().join("p.zip").display().to_string();
    command(&database, &format!("problems download p {download}"));
    assert_eq!(command(&database, &format!("problems upload p {download}"))["changed"], false);
    assert_eq!(upload("time: 3s", "")["kept_options"], json!(["time_limit_ms=3000"]));
    assert_eq!(upload("time: 3s", "--keep-options=false")["changed"], false);
    assert_eq!(upload("time: 3s", "")["kept_options"], json!([]));
}

#[tokio::test]
async fn limits_are_set_and_restored() {
    let database = TestDatabase::fresh().await;
    upload(&database, ONE, "--time-factors java=2");
    for wrong in ["", "--time-limit-ms 199", "--time-limit-ms 40000", "--time-factors java", "--memory-limit-mib=-8"] {
        assert!(command(&database, &format!("problems set p {wrong}"))["refused"].is_string(), "{wrong}");
    }
    let set = command(&database, "problems set p --time-limit-ms 700 --time-factors=");
    let expected = [
        "changed time_limit_ms: 2000 → 700",
        "changed time_limit_guessed: true → false",
        "removed time_factor java: 2",
    ];
    assert_eq!(changes(&set), expected);
    assert_eq!(command(&database, "problems restore p 1")["version"], 3);
    assert_eq!(command(&database, "problems restore p 1")["changed"], false);
    assert_eq!(database.row("select count(distinct (definition, details)) from problem_versions").await, "2");
}

#[tokio::test]
async fn a_download_uploads_unchanged() {
    let database = TestDatabase::fresh().await;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("p.zip");
    let files = [TWO, &[("check.py", "print('ok')"), ("submissions/accepted/a.py", "print(input())")]].concat();
    upload(&database, &files, "--checker check.py --points a=40,b=60 --samples a --time-factors py=3 --name Echo");
    let download = format!("problems download p {}", path.display());
    assert_eq!(command(&database, &download)["version"], 1);
    assert!(command(&database, &download)["refused"].to_string().contains("exists"));
    let again = command(&database, &format!("problems upload p {}", path.display()));
    assert_eq!(again["changed"], false, "{again}");
    assert_eq!(again["kept_options"], json!([]));
    assert_eq!(upload(&database, &files, "")["changed"], false, "the options outlive the download");
}

#[tokio::test]
async fn a_case_is_read_in_part() {
    let database = TestDatabase::fresh().await;
    let pool = &database.pool;
    let uploaded = upload_zip(pool, TENANT, "p", &large_zip(2 * MIB), UploadOptions::default()).await.unwrap();
    let case = command(&database, "problems case p 1");
    assert_eq!(json!([case["input"]["bytes"], case["input"]["truncated"]]), json!([2 * MIB, true]));
    assert_eq!(case["answer"], json!({"text": "1\n", "bytes": 2, "truncated": false}));
    for missing in ["0", "2", "x"] {
        assert_eq!(command(&database, &format!("problems case p {missing}"))["refused"], "there is no such case");
    }

    let hash = &uploaded.current.data_sha256;
    let file = files::find(pool, TENANT, hash).await.unwrap().unwrap();
    let whole = files::read(pool, TENANT, hash).await.unwrap().unwrap();
    let across = files::read_range(pool, &file, CHUNK_BYTES as u64 - 3..CHUNK_BYTES as u64 + 5).await.unwrap();
    assert_eq!(across, whole[CHUNK_BYTES - 3..CHUNK_BYTES + 5]);
}

#[tokio::test]
async fn ids_and_names_are_searched() {
    let database = TestDatabase::fresh().await;
    upload(&database, ONE, "--name Café");
    upload_pairs(&database.pool, TENANT, "q7", &[("1", "1")]).await;
    let named = format!("select enqueue_source('q7', 'u', 'c', '', 'k', '{TENANT}', problem_name => 'Tea')");
    database.rows(&named).await;
    for (word, expected) in
        [("CAFE", json!(["Café"])), ("7", json!(["Tea"])), ("e", json!(["Café", "Tea"])), ("%", json!([]))]
    {
        let found = command(&database, &format!("problems list --search {word}"));
        let names: Value = found.as_array().unwrap().iter().map(|problem| problem["name"].clone()).collect();
        assert_eq!(names, expected);
    }
}
