//! All names of a language count alike, including those that an operator adds, and the site's time factor follows them.

use judge_relay_judging::languages::KnownLanguage;
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::reports::search::choices;
use serde_json::{Value, json};

use super::{command, start, submit, upload};
use crate::harness::command::{json_of, run_on};
use crate::harness::database::{TestDatabase, until};
use crate::harness::seed::{TENANT, new_submission};

const SNAKE: &str = r#"
[snake]
aliases = ["snk"]
time_factor = 2
source = "text"
run = ["cat", "{source}"]
test = "ok"
"#;

/// Stores what a judger with these languages would report.
async fn report(database: &TestDatabase, languages: Value) -> SiteLanguages {
    let site = SiteLanguages::of(&serde_json::from_value::<Vec<KnownLanguage>>(languages).unwrap());
    database.execute(&format!("update controller_reports set languages = '{}'", json!(site))).await;
    site
}

#[tokio::test]
async fn sql_and_rust_resolve_names_alike() {
    let database = TestDatabase::fresh().await;
    let languages = json!([
        {"name": "Snake", "aliases": ["SNK"]}, {"name": "python", "aliases": ["python3.11"]},
        {"name": "node", "aliases": ["JavaScript", "pypy3"]},
    ]);
    let site = report(&database, languages).await;
    for name in ["snake", "Snk", "PY3", "Python3.11", "node", "js", "pypy3", "pypy", "C++", "Cobol"] {
        assert_eq!(database.row(&format!("select language_of('{name}')")).await, site.language_of(name), "{name}");
    }
}

#[tokio::test]
async fn filters_find_stored_submissions_by_a_name_that_is_added_later() {
    let database = TestDatabase::fresh().await;
    let submission = |language: &str| {
        let mut item = new_submission(language);
        item.request = item.request.replace("cpp", language);
        item
    };
    database.submit_all(&["python", "py3", "Python", "snake", "SNK", "c"].map(submission)).await;
    // A count reads the requests until a list has updated the index.
    let count = |language| json_of(&database, &["submissions", "--json", "count", "--language", language]).0;
    let counts = || ["PY", "snk", "c", "cobol"].map(|language| count(language)["count"].as_i64().unwrap());
    let listed = |language| {
        let (rows, _) = json_of(&database, &["submissions", "--json", "list", "--language", language]);
        rows.as_array().unwrap().iter().map(|row| row["language"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(counts(), [3, 1, 1, 0]);
    assert_eq!(listed("PY"), ["python"; 3]);
    assert_eq!(listed("snk"), ["snk"]);

    report(&database, json!([{"name": "snake", "aliases": ["snk"]}])).await;
    assert_eq!(counts(), [3, 2, 1, 0]);
    assert_eq!(listed("snk"), ["snake"; 2]);
    assert_eq!(listed("cobol"), [""; 0]);
    assert_eq!(choices::languages(&database.pool, TENANT).await.unwrap(), ["c", "python", "snake"]);
}

#[actix::test]
async fn an_added_alias_gets_the_limit_of_its_language() {
    let site = start("snake,plaintext", SNAKE).await;
    until(&site.database.client, "select language_of('snk')", "snake").await;
    let judged = |language| {
        let result = submit(&site, "source", "é".as_bytes(), &["--language", language]);
        assert_eq!(result["verdict"], "accepted", "{result:#}");
        result["id"].as_str().unwrap().to_owned()
    };
    let shown = |id: &str| {
        let shown = command(&site, &["submissions", "show", id]);
        json!([shown["language"], shown["judgings"][0]["time_limit_ms"]])
    };
    let first = judged("SNK");
    assert_eq!(shown(&first), json!(["snake", 40_000]));
    assert_eq!(shown(&judged("plaintext")), json!(["plaintext", 20_000]));
    let problem: Value = serde_json::from_str(&site.get("/v1/problems/p", ADMIN_TOKEN).await.text).unwrap();
    assert_eq!(problem["languages"][1], json!({"name": "snake", "time_limit_ms": 40_000}));

    upload(&site, "é", &["--languages", "snake", "--time-factors", "snk=1"]);
    for language in ["Snake", "snk"] {
        assert_eq!(shown(&judged(language)), json!(["snake", 20_000]));
    }
    assert_eq!(shown(&first), json!(["snake", 40_000]));
    let request = json!({"language": "plaintext"});
    assert_eq!(site.database.row(&format!(r#"select refusing_languages('["snk"]', '{request}')"#)).await, "snk");

    let set = |factors| run_on(site.database_url(), &["problems", "set", "p", "--time-factors", factors]);
    let twice = set("snake=2,snk=3");
    assert!(String::from_utf8_lossy(&twice.stderr).contains("one language twice"), "{twice:?}");
    assert!(set("snake=2,snk=2").status.success());
    let warnings = command(&site, &["problems", "set", "p", "--time-factors", "snkae=2,snk=2"])["warnings"].to_string();
    assert!(warnings.contains("names snkae") && warnings.matches("time_factors").count() == 1, "{warnings}");
}
