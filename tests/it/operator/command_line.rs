//! What operators look at from a shell: submissions, the outbox, streams, processes, the record, and tokens.

use judge_relay_protocol::token::hash_of;
use judge_relay_store::operator::tokens::find;
use serde_json::{Value, json};

use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::http::{submission, with};

fn text(database: &TestDatabase, arguments: &[&str]) -> String {
    let output = run(database, arguments);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn a_submission_is_listed_and_shown_with_where_it_is_and_what_it_sends() {
    let database = TestDatabase::fresh().await;
    let id = database.submit(2).await[1].to_string();
    let (list, code) = json_of(&database, &["submissions", "--json", "list", "--state", "pending", "--limit", "1"]);
    assert_eq!((list[0]["id"].as_str(), list.as_array().unwrap().len(), code), (Some(&*id), 1, 0), "{list}");
    let (shown, _) = json_of(&database, &["submissions", "--json", "show", &id, "--request"]);
    assert_eq!(
        (&shown["where"]["stage"], &shown["timeline"][0]["event"]),
        (&json!("waiting_in_outbox"), &json!("submitted"))
    );
    assert!(shown["request"]["judge"].is_object(), "{shown}");
    let reported = text(&database, &["submissions", "show", &id]);
    assert!(
        reported.contains("the outbox in PostgreSQL since") && reported.contains("generation 1, lane default"),
        "{reported}"
    );
    assert!(!reported.contains("int main"), "the program is shown only when it is asked for");
    let (unknown, code) =
        json_of(&database, &["submissions", "--json", "show", "01890000-0000-7000-8000-000000000000"]);
    assert!(code == 1 && unknown["refused"].is_string(), "{unknown}");
}

#[tokio::test]
async fn the_outbox_is_counted_listed_and_shown_row_by_row() {
    let database = TestDatabase::fresh().await;
    let id = database.submit(2).await[0].to_string();
    let summary = text(&database, &["outbox", "summary"]);
    assert!(summary.lines().any(|line| line.starts_with("judge:default  2 ")), "{summary}");
    let (page, _) = json_of(&database, &["outbox", "--json", "list", "judge:default", "--limit", "1"]);
    assert_eq!((&page["items"][0]["submission_id"], &page["items"][0]["state"]), (&json!(id), &json!("due")), "{page}");
    let next = page["next"].as_str().unwrap();
    let (rest, _) = json_of(&database, &["outbox", "--json", "list", "judge:default", "--after", next]);
    assert_eq!((rest["items"].as_array().unwrap().len(), &rest["next"]), (1, &Value::Null), "{rest}");
    let (of_one, _) = json_of(&database, &["outbox", "--json", "list", "--submission", &id]);
    assert_eq!(of_one["items"], page["items"]);
    let row = text(&database, &["outbox", "show", next]);
    assert!(row.contains("claim_fence") && row.contains("payload"), "{row}");
    assert_eq!(run(&database, &["outbox", "list"]).status.code(), Some(2));
}

#[tokio::test]
async fn a_token_is_made_replaced_and_revoked_and_the_record_says_who_did() {
    let database = TestDatabase::fresh().await;
    let (made, _) = json_of(&database, &["tokens", "--json", "make", "backend", "--role", "client"]);
    let older = hash_of(made["token"].as_str().unwrap());
    assert!(run(&database, &["tokens", "rotate", "backend"]).status.success());
    assert_eq!(run(&database, &["tokens", "revoke", "backend"]).status.code(), Some(1));
    assert!(run(&database, &["tokens", "revoke", "backend", "--newer"]).status.success());
    assert_eq!(find(&database.pool, &[older]).await.unwrap().len(), 1);
    let (successor, _) = json_of(&database, &["tokens", "--json", "rotate", "backend"]);
    let newer = hash_of(successor["token"].as_str().unwrap());
    assert!(text(&database, &["tokens", "list"]).contains("has a successor"));
    assert_eq!(run(&database, &["tokens", "revoke", "backend", "--older"]).status.code(), Some(0));
    let mut valid = find(&database.pool, &[older, newer]).await.unwrap();
    let (gone, alive) = (valid.remove(&older[..]), valid.remove(&newer[..]));
    assert_eq!((gone, alive.map(|row| row.role.to_string())), (None, Some("client".to_owned())));
    assert_eq!(run(&database, &["tokens", "rotate", "nobody"]).status.code(), Some(1));
    assert_eq!(run(&database, &["tokens", "make", "environment-admin", "--role", "admin"]).status.code(), Some(2));
    let (record, _) = json_of(&database, &["audit", "--json", "--actor", "command line of ann", "--action", "token"]);
    let actions: Vec<&Value> = record.as_array().unwrap().iter().map(|action| &action["action"]).collect();
    let all = ["token.revoke", "token.rotate", "token.revoke", "token.revoke", "token.rotate", "token.create"];
    assert_eq!(actions, all);
    assert!(record[3]["outcome"].as_str().unwrap().starts_with("two live tokens have this name"), "{record}");
}

#[tokio::test]
async fn streams_and_processes_are_listed() {
    let database = TestDatabase::fresh().await;
    let (url, prefix) = (&*database.stores.redis_url, &*database.stores.redis_prefix);
    let streams = text(&database, &["streams", "--redis-url", url, "--redis-prefix", prefix]);
    assert!(streams.lines().any(|line| line.starts_with("events") && line.ends_with("missing")), "{streams}");
    let (none, code) = json_of(&database, &["streams", "--json", "--redis-url", "redis://127.0.0.1:1"]);
    assert!(code == 1 && none["refused"].as_str().unwrap().starts_with("Redis is unavailable"), "{none}");
    database
        .execute("insert into instances (instance_id, hostname, version) values (gen_random_uuid(), 'pod-7', '0')")
        .await;
    let replicas = text(&database, &["instances"]);
    assert!(replicas.contains("last heartbeat") && replicas.contains("pod-7"), "{replicas}");
}

#[tokio::test]
async fn a_submission_is_made_from_a_file_by_the_rules_of_the_api() {
    let database = TestDatabase::fresh().await;
    let directory = tempfile::tempdir().unwrap();
    let file = |name: &str, body: &Value| {
        let path = directory.path().join(name);
        std::fs::write(&path, body.to_string()).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let good = file("good.json", &submission());
    let submit = |file: &str, key: &str| json_of(&database, &["submissions", "--json", "submit", file, "--key", key]);
    let (made, code) = submit(&good, "4711");
    assert_eq!((&made["replayed"], code), (&json!(false), 0), "{made}");
    let (again, code) = submit(&good, "4711");
    assert_eq!((&again["id"], &again["replayed"], code), (&made["id"], &json!(true), 0));
    let (other, code) = submit(&file("other.json", &with("/user_id", json!("v"))), "4711");
    assert!(code == 1 && other["refused"].as_str().unwrap().contains("belongs to submission"), "{other}");
    let (bad, code) = submit(&file("bad.json", &with("/request/judge", json!(1))), "bad key");
    assert!(code == 1 && bad["refused"].as_array().unwrap().len() >= 2, "{bad}");
    let (missing, code) = submit("nowhere.json", "4712");
    assert!(code == 1 && missing["refused"].as_str().unwrap().contains("nowhere.json"), "{missing}");
    assert_eq!(database.row("select count(*) from submissions join outbox_events on aggregate_id = id").await, "1");
}
