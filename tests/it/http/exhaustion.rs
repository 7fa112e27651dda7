//! Exhausted resources: callers are asked at once to retry, and nothing hangs.

use std::time::Duration;

use actix_web::test::{TestRequest, call_service, init_service};
use actix_web::{App, web};
use futures_util::future::{join_all, try_join};
use judge_relay_api::{Api, configure};
use judge_relay_store::Pool;
use judge_relay_store::db::pool::PoolOptions;

use super::{ADMIN, submission};
use crate::harness::database::TestDatabase;
use crate::harness::wait::until_ok;

/// Status and Retry-After of an answer.
async fn call(api: &web::Data<Api>, method: &str, path: &str, key: &str) -> (u16, Option<String>) {
    let app = init_service(App::new().configure(|config| configure(config, api.clone()))).await;
    let method = method.parse().unwrap();
    let request =
        TestRequest::with_uri(path).method(method).insert_header(("Authorization", format!("Bearer {ADMIN}")));
    let request = request.insert_header(("Idempotency-Key", key)).set_json(submission());
    let response = call_service(&app, request.to_request()).await;
    let wait = response.headers().get("retry-after").map(|value| value.to_str().unwrap().to_owned());
    (response.status().as_u16(), wait)
}

fn edge_pool(database: &TestDatabase, size: u32, statement_limit: Duration) -> Pool {
    let connect_limit = Duration::from_millis(if size == 1 { 10_000 } else { 1_000 });
    let options = PoolOptions { application_name: "judge-relay edge", size, connect_limit, statement_limit };
    Pool::new(&database.stores.database_url, &options).unwrap()
}

#[actix::test]
async fn without_a_free_connection_callers_are_asked_to_retry_and_health_is_answered() {
    let database = TestDatabase::fresh().await;
    let pool = edge_pool(&database, 2, Duration::from_secs(30));
    let api = super::disconnects::api(&pool, Duration::from_secs(60));
    // Both connections are opened first, which may take longer than this pool waits.
    until_ok(async || try_join(pool.get(), pool.get()).await.map(drop)).await;
    assert_eq!(call(&api, "POST", "/v1/submissions", "first").await.0, 202);
    let held = (pool.get().await.unwrap(), pool.get().await.unwrap());
    let keys: Vec<String> = (0..40).map(|number| format!("k{number}")).collect();
    let answers = join_all(keys.iter().map(|key| call(&api, "POST", "/v1/submissions", key))).await;
    assert!(answers.iter().all(|answer| *answer == (503, Some("2".to_owned()))), "{answers:?}");
    assert_eq!(call(&api, "GET", "/v1/submissions", "").await.0, 503);
    assert_eq!(call(&api, "GET", "/healthz", "").await.0, 200);
    assert_eq!(call(&api, "GET", "/metrics", "").await.0, 200);
    drop(held);
    // What was refused was not made behind the caller's back, and can be made now.
    assert_eq!(database.row("select count(*) from submissions").await, "1");
    let answers = join_all(keys.iter().take(2).map(|key| call(&api, "POST", "/v1/submissions", key))).await;
    assert_eq!(answers, [(202, None), (202, None)]);
}

#[actix::test]
async fn a_locked_row_costs_its_caller_a_503_and_nobody_else_anything() {
    let database = TestDatabase::fresh().await;
    // The server ends what waits too long, as it does for the edge's connections: each comes back in a state to be used.
    let pool = edge_pool(&database, 1, Duration::from_secs(3));
    let api = super::disconnects::api(&pool, Duration::from_secs(60));
    let other = crate::harness::database::connect(&database.stores.database_url).await;
    let item = crate::harness::seed::new_submission("locked");
    // Somebody else is about to commit the same key of the same tenant.
    let insert = format!(
        "begin; insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
         values ('{}', 'judge', 'locked', 'u', 'p', 'default')",
        item.id.0
    );
    other.batch_execute(&insert).await.unwrap();
    assert_eq!(call(&api, "POST", "/v1/submissions", "locked").await, (503, Some("2".to_owned())));
    assert_eq!(call(&api, "POST", "/v1/submissions", "free").await.0, 202);
    other.batch_execute("rollback").await.unwrap();
    assert_eq!(call(&api, "POST", "/v1/submissions", "locked").await.0, 202);
}
