//! `POST` and `DELETE /v1/admin/tokens`: made once, shown once, gone when deleted.

use diesel_async::RunQueryDsl;
use judge_relay_store::db::sql::sql;
use serde_json::{Value, json};

use super::{ADMIN, CLIENT, OLD_ADMIN, api, submission};
use crate::harness::app::{Answer, ApiOnly, TestApp};
use crate::harness::database::{connect, until};

async fn make(scene: &TestApp<ApiOnly>, by: &str, body: &Value) -> Answer {
    scene.send("POST", "/v1/admin/tokens", by, &[], body.to_string()).await
}

async fn delete(scene: &TestApp<ApiOnly>, by: &str, name: &str) -> Answer {
    scene.send("DELETE", &format!("/v1/admin/tokens/{name}"), by, &[], "").await
}

#[actix::test]
async fn a_made_token_works_until_it_is_deleted() {
    let scene = api().await;
    let made = make(&scene, ADMIN, &json!({"name": "ci", "tenant": "judge", "role": "client"})).await;
    assert_eq!(made.status, 201, "{made:?}");
    assert_eq!(made.header("cache-control"), Some("no-store"));
    let token = made.json()["token"].as_str().expect("a token").to_owned();
    assert!(token.starts_with("jr_") && token.len() == 46, "{token}");
    assert_eq!(scene.post("/v1/submissions", &token, "k1", &submission()).await.status, 202);
    assert_eq!(delete(&scene, ADMIN, "ci").await.status, 204);
    scene.get("/v1/submissions", &token).await.problem(401);
    delete(&scene, ADMIN, "ci").await.problem(404);
    let again = make(&scene, ADMIN, &json!({"name": "ci", "tenant": "judge", "role": "client"})).await;
    assert_eq!(again.status, 201, "the name is free again");
}

async fn rotate(scene: &TestApp<ApiOnly>, by: &str, name: &str) -> Answer {
    scene.send("POST", &format!("/v1/admin/tokens/{name}:rotate"), by, &[], "").await
}

fn secret(created: &Answer) -> String {
    created.json_with(201)["token"].as_str().expect("a token").to_owned()
}

#[actix::test]
async fn a_lost_replacement_can_be_revoked() {
    let scene = api().await;
    let older = secret(&make(&scene, ADMIN, &json!({"name": "ci", "tenant": "judge", "role": "client"})).await);
    let newer = secret(&rotate(&scene, ADMIN, "ci").await);
    let page = scene.visit("/dashboard/tokens?tenant=judge", ADMIN).await.text;
    assert!(page.contains("tokens/ci?which=older") && page.contains("tokens/ci?which=newer"), "{page}");

    delete(&scene, ADMIN, "ci").await.problem(409);
    delete(&scene, ADMIN, "ci?which=both").await.problem(422);
    assert_eq!(scene.get("/v1/submissions", &newer).await.status, 200);
    assert_eq!(delete(&scene, ADMIN, "ci?which=newer").await.status, 204);
    delete(&scene, ADMIN, "ci?which=newer").await.problem(409);
    scene.get("/v1/submissions", &newer).await.problem(401);
    assert_eq!(scene.get("/v1/submissions", &older).await.status, 200);
    assert_eq!(rotate(&scene, ADMIN, "ci").await.status, 201);
}

#[actix::test]
async fn a_revocation_that_waits_for_a_rotation_sees_both_tokens() {
    let scene = api().await;
    make(&scene, ADMIN, &json!({"name": "ci", "tenant": "judge", "role": "client"})).await;
    let colleague = connect(scene.database_url()).await;
    let rotation = "begin;
        select from api_tokens where name = 'ci' for update;
        insert into api_tokens (token_hash, name, tenant, role, place) values (sha256('new'), 'ci', 'judge', 'client', 2)";
    colleague.batch_execute(rotation).await.expect("a successor");
    let commit = async {
        let waiting =
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
        until(&scene.database.client, waiting, "1").await;
        colleague.batch_execute("commit").await.expect("a commit");
    };
    let (answer, ()) = tokio::join!(delete(&scene, ADMIN, "ci"), commit);
    answer.problem(409);
}

#[actix::test]
async fn an_expiring_admin_grants_nothing_that_outlives_it() {
    const EARLIER: Option<&str> = Some("2098-12-31T23:59:59Z");
    const OWN: Option<&str> = Some("2099-01-01T00:00:00Z");
    const LATER: Option<&str> = Some("2099-01-01T00:00:01Z");
    let scene = api().await;
    let body = |name: &str, expires_at: Option<&str>| json!({"name": name, "tenant": "judge", "role": "admin", "shared_controls": false, "expires_at": expires_at});
    let guest = secret(&make(&scene, ADMIN, &body("guest", OWN)).await);
    make(&scene, ADMIN, &body("lasting", None)).await.json_with(201);

    for expires_at in [None, LATER] {
        let refusal = make(&scene, &guest, &body("helper", expires_at)).await.problem(403);
        assert!(refusal["detail"].as_str().expect("a text").contains("2099-01-01T00:00:00Z"), "{refusal}");
    }
    make(&scene, &guest, &body("helper", OWN)).await.json_with(201);

    rotate(&scene, &guest, "lasting").await.problem(403);
    let page = scene.visit("/dashboard/tokens", &guest).await.text;
    assert!(page.contains("helper:rotate") && !page.contains("lasting:rotate"), "{page}");
    let successor = secret(&rotate(&scene, &guest, "guest").await);

    for (name, expires_at, status) in [
        ("guest", None, 403),
        ("guest", LATER, 403),
        ("helper", EARLIER, 200),
        ("helper", LATER, 403),
        ("helper", OWN, 200),
        // Shortening a token grants nothing.
        ("lasting", LATER, 200),
        ("lasting", None, 403),
    ] {
        let change = json!({"expires_at": expires_at}).to_string();
        let answer = scene.send("PATCH", &format!("/v1/admin/tokens/{name}"), &successor, &[], change).await;
        assert_eq!(answer.status, status, "{name} until {expires_at:?}: {answer:?}");
    }
}

#[actix::test]
async fn the_environments_old_token_is_good_while_the_new_one_spreads() {
    let scene = api().await;
    for (token, name) in [(ADMIN, "new"), (OLD_ADMIN, "old")] {
        let made = make(&scene, token, &json!({"name": name, "tenant": "judge", "role": "client"})).await;
        assert_eq!(made.status, 201, "{made:?}");
    }
}

#[actix::test]
async fn only_the_hash_of_a_token_is_stored_and_every_action_is_on_record() {
    let scene = api().await;
    let made = make(&scene, ADMIN, &json!({"name": "ci", "tenant": "judge", "role": "viewer"})).await;
    let token = made.json()["token"].as_str().expect("a token").to_owned();
    delete(&scene, ADMIN, "ci").await;
    let mut connection = scene.pool.get().await.expect("a connection");
    let statement = sql!(
        "select (select string_agg(t::text, ' ') from api_tokens t) || (select string_agg(a::text, ' ' order by at) from operator_actions a)"
    );
    let stored: String = statement.get_result(&mut connection).await.expect("text");
    assert!(!stored.contains(&token[3..]), "{stored}");
    for action in ["environment-admin,token.create,ci,done", "environment-admin,token.revoke,ci,done"] {
        assert!(stored.contains(action), "{stored}");
    }
}

#[actix::test]
async fn a_name_is_taken_only_while_its_token_lives() {
    let scene = api().await;
    let body = json!({"name": "ci", "tenant": "judge", "role": "client"});
    assert_eq!(make(&scene, ADMIN, &body).await.status, 201);
    make(&scene, ADMIN, &body).await.problem(409);
}

#[actix::test]
async fn administrators_manage_their_own_tenant_and_nobody_else_manages_any() {
    let scene = api().await;
    super::token_row(&scene.pool, "t-admin", "other", "admin").await.expect("a token");
    super::token_row(&scene.pool, "t-operator", "other", "operator").await.expect("a token");
    let body = |tenant: &str| json!({"name": format!("new {tenant}"), "tenant": tenant, "role": "client"});
    assert_eq!(make(&scene, "t-admin", &body("other")).await.status, 201);
    make(&scene, "t-admin", &body("judge")).await.problem(403);
    for token in ["t-operator", CLIENT] {
        make(&scene, token, &body("other")).await.problem(403);
        delete(&scene, token, "new%20other").await.problem(403);
    }
    delete(&scene, "t-admin", "client%20of%20judge").await.problem(404);
    assert_eq!(scene.get("/v1/submissions", CLIENT).await.status, 200, "it still lives");
    assert_eq!(delete(&scene, "t-admin", "new%20other").await.status, 204);
}

#[actix::test]
async fn a_new_token_belongs_to_the_callers_tenant_by_default() {
    let scene = api().await;
    super::token_row(&scene.pool, "t-admin", "other", "admin").await.expect("a token");
    let body = |name: &str| json!({"name": name, "role": "client"});
    assert_eq!(make(&scene, "t-admin", &body("ci")).await.json()["tenant"], "other");
    let chosen = scene.send("POST", "/v1/admin/tokens?tenant=other", ADMIN, &[], body("site").to_string()).await;
    assert_eq!(chosen.json()["tenant"], "other");
}

#[actix::test]
async fn every_problem_of_a_new_token_is_listed() {
    let scene = api().await;
    let answer = make(&scene, ADMIN, &json!({"name": "environment-admin", "role": "root", "secret": 1})).await;
    assert_eq!(answer.paths(), ["$.secret", "$.name", "$.role"]);
    delete(&scene, ADMIN, "%00").await.problem(404);
}

#[actix::test]
async fn a_token_is_only_taken_as_one_bearer_header() {
    let scene = api().await;
    for header in [CLIENT.to_owned(), format!("Basic {CLIENT}"), "Bearer".to_owned(), "Bearer ".to_owned()] {
        scene.send("GET", "/v1/submissions", "", &[("Authorization", &header)], "").await.problem(401);
    }
    let lower = format!("bearer {CLIENT}");
    assert_eq!(scene.send("GET", "/v1/submissions", "", &[("Authorization", &lower)], "").await.status, 200);
}

#[actix::test]
async fn a_name_must_fit_in_a_path() {
    let scene = api().await;
    let body = |name: &str| json!({"name": name, "tenant": "judge", "role": "client"});
    for name in [".", "..", "x:rotate"] {
        assert_eq!(make(&scene, ADMIN, &body(name)).await.paths(), ["$.name"], "{name}");
    }
    for name in ["...", "x:rotated"] {
        assert_eq!(make(&scene, ADMIN, &body(name)).await.status, 201, "{name}");
        assert_eq!(delete(&scene, ADMIN, name).await.status, 204, "{name}");
    }
}
