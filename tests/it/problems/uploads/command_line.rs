//! `judge-relay problems upload`, `list` and `show`.

use serde_json::json;

use super::submit;
use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::harness::problems::zip_of_pairs;

/// What the command prints on both streams, and its exit code.
fn printed(database: &TestDatabase, arguments: &[&str]) -> (String, i32) {
    let output = run(database, arguments);
    (String::from_utf8([output.stdout, output.stderr].concat()).unwrap(), output.status.code().unwrap())
}

#[tokio::test]
async fn an_operator_uploads_a_folder_mends_it_and_is_offered_the_comparison() {
    let database = TestDatabase::fresh().await;
    let (folder, elsewhere) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let upload = |path: &std::path::Path, options: &[&str]| {
        printed(&database, &[&["problems", "upload", "p", path.to_str().unwrap()], options].concat())
    };
    std::fs::write(folder.path().join("1.in"), "1 2\n").unwrap();
    let (text, code) = upload(folder.path(), &[]);
    assert!(code == 1 && text.contains("1.in"), "{text}");

    std::fs::write(folder.path().join("1.out"), "3\n").unwrap();
    let (text, code) = upload(folder.path(), &[]);
    assert!(code == 0 && text.contains("Problem p now has version 1.") && !text.contains("rejudge"), "{text}");
    let zip = elsewhere.path().join("p.zip");
    std::fs::write(&zip, zip_of_pairs(&[("1 2\n", "3\n")])).unwrap();
    let (text, code) = upload(&zip, &[]);
    assert!(code == 0 && text.contains("Nothing changed"), "{text}");

    database.rows(&submit("k")).await;
    let (text, _) = upload(&zip, &["--time-limit-ms", "1500", "--time-factors", "java=2.5", "--policy", "fuse"]);
    assert!(text.contains("Verdicts from older versions: 1."), "{text}");
    let offered: Vec<&str> = text.lines().last().unwrap().split_whitespace().skip(1).collect();
    let (text, code) = printed(&database, &[&offered[..], &["--dry-run"]].concat());
    assert_eq!(code, 0, "{offered:?}: {text}");

    let (shown, _) = json_of(&database, &["problems", "show", "p", "--json"]);
    let facts = ["version", "time_limit_ms", "time_factors", "policy", "cases"].map(|name| &shown[name]);
    assert_eq!(json!(facts), json!([2, 1500, {"java": 2.5}, "fuse", ["1"]]));
    assert_eq!(json_of(&database, &["problems", "show", "p", "--number", "1", "--json"]).0["time_limit_ms"], 2000);
    assert_eq!(json_of(&database, &["problems", "list", "--json"]).0, json!([shown["versions"][0]]));
    assert_eq!(printed(&database, &["problems", "show", "q"]).1, 1);
}

#[tokio::test]
async fn advice_names_the_problem_and_tenant() {
    let database = TestDatabase::fresh().await;
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(folder.path().join("submissions/accepted")).unwrap();
    for (name, content) in [("1.in", "5\n"), ("1.out", "5\n"), ("submissions/accepted/a.py", "print(5)")] {
        std::fs::write(folder.path().join(name), content).unwrap();
    }
    let output = run(&database, &["problems", "upload", "week 1", folder.path().to_str().unwrap()]);
    let text = String::from_utf8_lossy(&output.stdout);
    for words in ["verify", "verify --store-time-limit"] {
        assert!(text.contains(&format!("`judge-relay problems {words} 'week 1' --tenant tenant`")), "{output:?}");
    }
}
