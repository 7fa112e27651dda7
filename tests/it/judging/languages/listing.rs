//! The list of languages, and what a client learns of an unknown one.

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use super::{command, start, submit, upload};

#[actix::test]
async fn only_working_languages_are_listed() {
    let site = start("python,c", "[c]\ncompile = ['false', '{program}']").await;
    let answer = site.get("/v1/languages", ADMIN_TOKEN).await;
    let items = serde_json::from_str::<Value>(&answer.text).unwrap()["items"].take();
    let version = items[0]["versions"][0].as_str().unwrap();
    assert!(version.starts_with("Python 3."), "{items}");
    let aliases = ["py", "py3", "python3"];
    assert_eq!(items, json!([{"name": "python", "aliases": aliases, "time_factor": 1.0, "versions": [version]}]));
    assert_eq!(command(&site, &["languages"])["items"], items);
}

#[actix::test]
async fn an_unknown_language_gets_a_warning() {
    let site = start("python", "").await;
    let warnings = async |language: &str| {
        let body = json!({"problem_id": "p", "user_id": "u", "language": language, "source": "1"}).to_string();
        let headers = [("Idempotency-Key", language), ("Content-Type", "application/json")];
        let answer = site.send("POST", "/v1/submissions", ADMIN_TOKEN, &headers, &body).await;
        assert_eq!(answer.status, 202);
        serde_json::from_str::<Value>(&answer.text).unwrap()["warnings"].take()
    };
    let message = "is not a language that the judger offers; use one of python";
    let expected = json!([{"path": "$.language", "message": message}]);
    assert_eq!(warnings("pyhton").await, expected);
    assert_eq!(warnings("PY3").await, Value::Null);

    let result = submit(&site, "a.py", b"1", &["--language", "pyhton"]);
    assert_eq!(result["warnings"], expected);
    assert_eq!(result["state"], "parked");
    let status = command(&site, &["status"]);
    let notice = |code: &str| status["problems"].as_array().unwrap().iter().find(|notice| notice["code"] == code);
    assert_eq!(notice("language_unknown").unwrap()["urgent"], false);
    assert_eq!(notice("dead_letters"), None);

    let warnings = upload(&site, "1", &["--time-factors", "pyhton=2,py=2"])["warnings"].to_string();
    assert!(warnings.contains("pyhton") && warnings.matches("time_factors").count() == 1, "{warnings}");
}
