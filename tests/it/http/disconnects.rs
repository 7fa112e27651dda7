//! Callers that hang up: a request's future is dropped wherever it waits, and nothing stays open behind it.

use std::time::Duration;

use actix_web::test::{TestRequest, call_service, init_service};
use actix_web::{App, web};
use judge_relay_api::{Api, configure};
use judge_relay_store::Pool;
use serde_json::{Value, json};

use super::{request, submission, token_row};
use crate::harness::app::api_options;
use crate::harness::database::{TestDatabase, pool};
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::until_equal;

/// The API over a pool, as each process has it. It knows no token and no lane yet, so that each sweep asks for them, too.
pub(super) fn api(pool: &Pool, store_limit: Duration) -> web::Data<Api> {
    web::Data::new(Api::new(api_options(pool, store_limit), &actix::Arbiter::current()).expect("an API"))
}

/// Who calls: a token that has to be looked up.
const CALLER: &str = "somebody-with-a-token";

/// A request that was dropped after this many polls, or its status.
async fn cut(pool: &Pool, request: TestRequest, polls: usize) -> Option<u16> {
    let api = api(pool, Duration::from_secs(60));
    let app = init_service(App::new().configure(|config| configure(config, api))).await;
    let request = request.insert_header(("Authorization", format!("Bearer {CALLER}"))).to_request();
    polled(call_service(&app, request), polls).await.map(|response| response.status().as_u16())
}

async fn whole(pool: &Pool, request: TestRequest) -> u16 {
    cut(pool, request, usize::MAX).await.expect("an answer")
}

/// A database that knows the caller in this role.
async fn database_with(role: &str) -> TestDatabase {
    let mut database = TestDatabase::fresh().await;
    // Two connections: one that was left behind in a bad way is soon met again.
    database.pool = pool(&database.stores.database_url, 2);
    token_row(&database.pool, CALLER, "judge", role).await.expect("a token");
    database
}

/// What was left behind ends by itself, and soon: nothing is open and nothing is locked.
async fn is_left_clean(database: &TestDatabase) {
    let open = "select count(*) from pg_stat_activity
                where datname = current_database() and pid <> pg_backend_pid() and xact_start is not null";
    until_equal(open, "0", async || database.row(open).await).await;
    database.execute("begin; lock submissions, outbox_events, api_tokens in exclusive mode nowait; rollback").await;
    assert!(database.pool.usage().0 <= 2);
}

fn submit(key: &str) -> TestRequest {
    TestRequest::post().uri("/v1/submissions").insert_header(("Idempotency-Key", key)).set_json(submission())
}

fn submit_batch(keys: &[String]) -> TestRequest {
    let item = |key: &String| json!({"idempotency_key": key, "problem_id": "p", "user_id": "u", "request": request()});
    let items: Vec<Value> = keys.iter().map(item).collect();
    TestRequest::post().uri("/v1/submissions:batch").set_json(json!({ "items": items }))
}

#[actix::test]
async fn a_submission_whose_caller_hung_up_at_any_await_is_made_whole_or_not_at_all_and_once_when_sent_again() {
    let database = database_with("client").await;
    let (mut cuts, mut made_unheard) = (0, 0);
    for polls in cut_points() {
        let key = format!("k{polls}");
        let answered = cut(&database.pool, submit(&key), polls).await;
        let made = format!("select count(*) from submissions where idempotency_key = '{key}'");
        made_unheard += usize::from(database.row(&made).await == "1" && answered.is_none());
        assert_eq!(whole(&database.pool, submit(&key)).await, 202);
        assert_eq!(database.row(&made).await, "1");
        if let Some(status) = answered {
            assert_eq!(status, 202);
            break;
        }
        cuts += 1;
    }
    // At least at the look for the token, at the look for the lanes, and at the commit.
    assert!(cuts >= 3, "the sweep cut {cuts} times, {made_unheard} of them after the commit");
    is_left_clean(&database).await;
    let parts = "select count(*) = count(r.submission_id) and count(*) = count(o.aggregate_id) from submissions s
                 left join judge_requests r on r.submission_id = s.id left join outbox_events o on o.aggregate_id = s.id";
    assert_eq!(database.row(parts).await, "t");
}

#[actix::test]
async fn a_batch_whose_caller_hung_up_at_any_await_is_made_as_a_whole_and_once_when_sent_again() {
    let database = database_with("client").await;
    for polls in cut_points() {
        let keys: Vec<String> = (0..20).map(|number| format!("k{polls}-{number}")).collect();
        let answered = cut(&database.pool, submit_batch(&keys), polls).await;
        let made = format!("select count(*) from submissions where idempotency_key like 'k{polls}-%'");
        let count = database.row(&made).await;
        assert!(["0", "20"].contains(&&*count), "{count} of 20 after {polls} polls");
        assert_eq!(whole(&database.pool, submit_batch(&keys)).await, 200);
        assert_eq!(database.row(&made).await, "20");
        if answered.is_some() {
            assert!(polls > 3, "the sweep cut nothing");
            break;
        }
    }
    is_left_clean(&database).await;
}

#[actix::test]
#[ignore = "slow"]
async fn readers_that_hang_up_leave_nothing_open() {
    let database = database_with("viewer").await;
    let id = database.submit(3).await[0].0;
    for path in ["/v1/submissions?limit=2".to_owned(), format!("/v1/submissions/{id}"), "/v1/status".to_owned()] {
        for polls in cut_points() {
            if cut(&database.pool, TestRequest::get().uri(&path), polls).await.is_some() {
                assert!(polls > 2, "the sweep of {path} cut nothing");
                break;
            }
        }
        is_left_clean(&database).await;
    }
}

#[actix::test]
async fn an_administrator_who_hangs_up_leaves_no_action_without_its_record() {
    let database = database_with("admin").await;
    for polls in cut_points() {
        let token = json!({"name": format!("t{polls}"), "tenant": "judge", "role": "client"});
        let make = TestRequest::post().uri("/v1/admin/tokens").set_json(&token);
        let made = cut(&database.pool, make, polls).await;
        let delete = TestRequest::delete().uri(&format!("/v1/admin/tokens/t{polls}"));
        let deleted = cut(&database.pool, delete, polls).await;
        if made.is_some() && deleted.is_some() {
            assert!(polls > 5, "the sweep cut nothing");
            break;
        }
    }
    is_left_clean(&database).await;
    let kept =
        "select (select count(*) from api_tokens) + (select count(*) from api_tokens where revoked_at is not null)
                     - (select count(*) from operator_actions)";
    assert_eq!(database.row(kept).await, "0");
}
