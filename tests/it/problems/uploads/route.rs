//! The routes of problems. Tests of variables and of the judge use a real process.

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::token::hash_of;
use serde_json::{Value, json};

use super::{MIB, STORED, large_zip};
use crate::harness::app::{HasApi, Processes, TestApp};
use crate::harness::database::{connect, pool, rows};
use crate::harness::problems::{zip_of, zip_of_pairs};
use crate::harness::socket::{Socket, status_of};
use crate::harness::wait::Wait;

/// `target` is the problem's id with the query.
async fn put(service: &TestApp<impl HasApi>, target: &str, zip: Vec<u8>) -> (u16, Value) {
    let path = format!("/v1/admin/problems/{target}");
    let answer = service.send("PUT", &path, ADMIN_TOKEN, &[("Content-Type", "application/zip")], zip).await;
    (answer.status, answer.json())
}

async fn get(service: &TestApp<impl HasApi>, target: &str) -> (u16, Value) {
    let answer = service.get(&format!("/v1/admin/problems{target}"), ADMIN_TOKEN).await;
    (answer.status, serde_json::from_str(&answer.text).unwrap())
}

/// An upload whose body begins with `rest`, after the header that it ends.
async fn begin(service: &TestApp<Processes>, rest: &str) -> Socket {
    let head = format!("PUT /v1/admin/problems/p HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {ADMIN_TOKEN}\r\n");
    Socket::open(&service.base, &(head + rest)).await
}

fn pair() -> Vec<u8> {
    zip_of_pairs(&[("1 2", "3")])
}

async fn until(what: &str, is_reached: impl AsyncFn() -> bool) {
    let wait = Wait::new();
    while !is_reached().await {
        wait.pause(what).await;
    }
}

#[actix::test]
async fn problems_are_uploaded_listed_and_shown_whatever_their_id() {
    let service = TestApp::builder().api_only(|options| options.admin_token_hashes = vec![hash_of(ADMIN_TOKEN)]).await;
    let odd = "2030%2F%E9%A2%98%20%3Cb%3E";
    let (status, first) = put(&service, odd, pair()).await;
    assert_eq!((status, &first["problem_id"]), (201, &json!("2030/题 <b>")), "{first}");
    let (status, again) = put(&service, odd, pair()).await;
    assert_eq!((status, &again["changed"], &again["id"]), (200, &json!(false), &first["id"]));
    let options = "time_limit_ms=300&memory_limit_mib=64&output_limit_mib=4&policy=fuse&time_factors=py%3D3";
    let (_, second) = put(&service, &format!("{odd}?{options}"), pair()).await;
    let facts = ["version", "time_limit_ms", "memory_limit_mib", "output_limit_mib", "policy", "time_factors"];
    assert_eq!(json!(facts.map(|name| &second[name])), json!([2, 300, 64, 4, "fuse", {"python": 3.0}]));

    assert_eq!(get(&service, &format!("/{odd}")).await.1["id"], second["id"]);
    assert_eq!(get(&service, &format!("/{odd}?version=1")).await.1["id"], first["id"]);
    for missing in [&*format!("/{odd}?version=3"), "/nothing", "/%00"] {
        assert_eq!(get(&service, missing).await.0, 404, "{missing}");
    }
    put(&service, "a", pair()).await;
    let (_, page) = get(&service, "?limit=1").await;
    assert_eq!((&page["items"][0]["id"], &page["next"]), (&second["id"], &first["problem_id"]));
    let (_, page) = get(&service, &format!("?limit=1&after={odd}")).await;
    assert_eq!((&page["items"][0]["problem_id"], &page["next"]), (&json!("a"), &Value::Null));
}

#[actix::test]
async fn a_bad_upload_is_refused_with_its_cause_and_stores_nothing() {
    let service = TestApp::builder().variable("JUDGE_RELAY_UPLOAD_BYTES", "1048576").serve().await;
    for (target, zip, status, named) in [
        ("p", b"1 2".to_vec(), 422, "zip"),
        ("p", Vec::new(), 422, "zip"),
        ("p", zip_of(&[("7.in", "1")]), 422, "7.in"),
        ("p?time_limit=2", pair(), 422, "time_limit_ms"),
        ("p?time_limit_ms=fast", pair(), 422, "query time_limit_ms"),
        ("p?time_limit_ms=1", pair(), 422, "200"),
        ("p?tenant=misspelt", pair(), 422, "tenant"),
        ("a%09b", pair(), 422, "problem_id"),
        ("p", large_zip(2 * MIB), 413, "JUDGE_RELAY_UPLOAD_BYTES"),
    ] {
        let answer = put(&service, target, zip).await;
        assert!(answer.0 == status && answer.1.to_string().contains(named), "{target}: {answer:?}");
    }
    let chunked = format!("Transfer-Encoding: chunked\r\n\r\n100001\r\n{}\r\n0\r\n\r\n", "x".repeat(MIB + 1));
    assert_eq!(status_of(&begin(&service, &chunked).await.head().await), 413);
    assert_eq!(rows(&connect(service.database_url()).await, STORED).await, ["0 0 0"]);
}

#[actix::test]
async fn heng_controller_gets_a_package_only_with_its_own_comparison() {
    let service = TestApp::builder().serve().await;
    let pool = pool(service.database_url(), 1);
    let is_known = async || judge_relay_store::delivery::controller::judge(&pool).await.unwrap().is_some();
    until("the controller is not checked", is_known).await;
    let package = || zip_of(&[("problem.yaml", "name: Sum"), ("data/secret/1.in", "1 2"), ("data/secret/1.ans", "3")]);
    let (status, refusal) = put(&service, "p", package()).await;
    assert!(status == 422 && refusal.to_string().contains("comparison=heng"), "{refusal}");
    let (status, uploaded) = put(&service, "p?comparison=heng", package()).await;
    assert_eq!((status, &uploaded["convention"]), (201, &json!("heng")), "{uploaded}");
}

#[actix::test]
async fn stalled_uploads_take_slots_but_no_connection_and_leave_no_file() {
    let (folder, connections) = (tempfile::tempdir().unwrap(), judge_relay_config::CONNECTIONS_MIN.to_string());
    let variables = [
        ("TMPDIR", folder.path().to_str().unwrap()),
        ("JUDGE_RELAY_BODY_TIMEOUT_MS", "600000"),
        // One connection for all routes but submitting.
        ("JUDGE_RELAY_DATABASE_CONNECTIONS", connections.as_str()),
    ];
    let service = TestApp::builder().variables(&variables).serve().await;
    let mut stalled = Vec::new();
    for _ in 0..3 {
        stalled.push(begin(&service, "Content-Length: 1000\r\n\r\nPK").await);
    }
    let heads = stalled.iter_mut().map(|socket| Box::pin(socket.head()));
    let refused = futures_util::future::select_all(heads).await.0;
    assert!(status_of(&refused) == 503 && refused.contains("retry-after"), "{refused}");
    assert_eq!(get(&service, "").await.0, 200);
    assert_eq!(folder.path().read_dir().unwrap().count(), 0, "a killed process would leave this file");
    drop(stalled);
    until("the slots stay taken", async || put(&service, "p", pair()).await.0 == 201).await;
}

#[actix::test]
async fn a_pause_ends_an_upload() {
    let service = TestApp::builder().variable("JUDGE_RELAY_BODY_TIMEOUT_MS", "100").serve().await;
    assert_eq!(status_of(&begin(&service, "Content-Length: 1000\r\n\r\nPK").await.head().await), 408);
}

#[actix::test]
async fn without_a_temporary_folder_the_answer_names_the_variable() {
    let folder = tempfile::tempdir().unwrap();
    let service = TestApp::builder().variable("TMPDIR", folder.path().join("missing").to_str().unwrap()).serve().await;
    let (status, refusal) = put(&service, "p", pair()).await;
    assert!(status == 409 && refusal["detail"].as_str().unwrap().contains("TMPDIR"), "{refusal}");
}

#[actix::test]
#[ignore = "slow"]
async fn two_hundred_mebibytes_grow_the_replica_by_less_than_sixty_four() {
    let service = TestApp::builder().serve().await;
    let before = service.peak_memory_mib();
    let (status, uploaded) = put(&service, "p", large_zip(200 * MIB)).await;
    assert_eq!(status, 201, "{uploaded}");
    let grown = service.peak_memory_mib().saturating_sub(before);
    println!("the replica grew by {grown} MiB");
    assert!(grown < 64, "{grown} MiB");
    let stored = "select sum(octet_length(content)) >> 20 from problem_file_chunks";
    assert_eq!(rows(&service.database.client, stored).await, ["200"]);
}
