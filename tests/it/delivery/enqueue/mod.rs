//! `enqueue()`: a submission from inside the judge's own transaction, in any language that speaks SQL.

mod parity;
mod rights;
mod types;

use judge_relay_protocol::SubmissionId;
use tokio_postgres::error::SqlState;
use uuid::Uuid;

use crate::harness::app::TestApp;
use crate::harness::database::{TestDatabase, connect, rows};
use crate::harness::seed::{TENANT, request_text};

const SIGNATURE: &str = "enqueue(text, text, text, text, text, text, text, text, text)";

/// A call with a request as a JSON library may write it: with spaces and escapes of its own.
fn call(key: &str, source: &str, more: &str) -> String {
    let request = request_text(2).replace(':', ": ").replace("int main(){}", source).replace("cpp", "\\u0063pp");
    format!("select enqueue($${request}$$, 'user', 'problem', '{key}', tenant => '{TENANT}'{more})")
}

async fn enqueued(client: &tokio_postgres::Client, call: &str) -> SubmissionId {
    SubmissionId(rows(client, call).await[0].parse::<Uuid>().unwrap())
}

#[actix::test]
async fn it_is_judged_if_the_judge_s_transaction_commits_and_was_never_there_if_not() {
    let relay = &TestApp::builder().by_hand().await;
    let judge = connect(&relay.database.stores.database_url).await;
    judge.batch_execute("create table own (id uuid)").await.unwrap();
    judge.batch_execute("begin").await.unwrap();
    enqueued(&judge, &call("1", "// verdict: ac", "")).await;
    judge.batch_execute("rollback").await.unwrap();
    let all = "select (select count(*) from submissions), (select count(*) from judge_requests), (select count(*) from outbox_events)";
    assert_eq!(relay.database.row(all).await, "0 0 0");

    judge.batch_execute("begin").await.unwrap();
    let id = enqueued(&judge, &call("1", "// verdict: wa", "")).await;
    judge.batch_execute(&format!("insert into own values ('{}')", id.0)).await.unwrap();
    assert_eq!(relay.database.row(all).await, "0 0 0", "nobody sees it yet");
    judge.batch_execute("commit").await.unwrap();
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 wrong_answer");
    assert_eq!(relay.database.row("select count(*) from own").await, "1");
}

#[actix::test]
async fn an_invalid_request_that_an_earlier_version_took_is_parked_with_the_path_of_the_field() {
    let relay = &TestApp::builder().by_hand().await;
    let id = enqueued(&relay.database.client, &call("1", "x", "")).await;
    relay.database.execute(r#"update judge_requests set body = replace(body, '134217728', '"much"')"#).await;
    relay.publish().await;
    relay.dispatch().await;
    assert_eq!(relay.standing(id).await, "parked 0 ∅");
    let message = relay.database.row("select message from dead_letters").await;
    assert!(message.starts_with("$.judge.user.limit.runtime.memory: "), "{message}");
}

#[tokio::test]
async fn the_same_key_is_the_same_submission_and_another_content_is_refused() {
    let database = TestDatabase::fresh().await;
    let first = enqueued(&database.client, &call("1", "x", "")).await;
    assert_eq!(enqueued(&database.client, &call("1", "x", "")).await, first);
    for other in [call("1", "y", ""), call("1", "x", ", external_id => '4711'")] {
        let error = database.client.simple_query(&other).await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::UNIQUE_VIOLATION));
        assert!(error.as_db_error().unwrap().message().contains(&first.to_string()), "{error:?}");
    }
    assert_eq!(database.row("select count(*) from submissions").await, "1");
    // Others' submissions have keys of their own.
    let other = call("1", "x", "").replace(&format!("'{TENANT}'"), "'other'");
    assert_ne!(enqueued(&database.client, &other).await, first);
}

#[tokio::test]
async fn a_mistake_is_refused_at_once_with_every_problem() {
    let database = TestDatabase::fresh().await;
    let nonsense = "select enqueue('[]', '', null, 'a key', contest_id => repeat('x', 129), lane => 'fast')";
    let error = database.client.simple_query(nonsense).await.unwrap_err();
    assert_eq!(error.code(), Some(&SqlState::INVALID_PARAMETER_VALUE));
    assert_eq!(
        error.as_db_error().unwrap().message().split("; ").collect::<Vec<_>>(),
        [
            "request must be an object",
            "user_id must not be empty",
            "problem_id must be given",
            "contest_id must have at most 128 characters",
            "idempotency_key must be 1 to 255 visible ASCII characters",
            "lane must be one of the lanes: contest, default, rejudge, run",
        ]
    );
    let large = call("1", &"x".repeat(101_376), "");
    let error = database.client.simple_query(&large).await.unwrap_err();
    assert!(error.as_db_error().unwrap().message().contains("at most 101376 bytes"), "{error:?}");
}

#[tokio::test]
async fn users_take_turns_and_contests_have_their_lane_as_by_http() {
    let database = TestDatabase::fresh().await;
    database.submit(2).await;
    enqueued(&database.client, &call("sql", "x", "")).await;
    enqueued(&database.client, &call("contest", "x", ", contest_id => 'spring'")).await;
    let queues = "select destination, count(*) from outbox_events group by destination, fair_tag order by 1";
    assert_eq!(database.rows(queues).await, ["judge:contest 1", "judge:default 3"]);
}

#[tokio::test]
async fn the_judge_s_role_needs_no_more_than_to_be_allowed_to_call_it() {
    let database = TestDatabase::fresh().await;
    let role = format!("judge_{}", Uuid::new_v4().simple());
    database.execute(&format!("create role {role}; set role {role}")).await;
    let refused = database.client.simple_query(&call("1", "x", "")).await.unwrap_err();
    assert_eq!(refused.code(), Some(&SqlState::INSUFFICIENT_PRIVILEGE));
    database.execute(&format!("reset role; grant execute on function {SIGNATURE} to {role}; set role {role}")).await;
    // Whatever the caller has in its way, the function finds its own tables.
    database.execute("create temporary table submissions (id uuid)").await;
    enqueued(&database.client, &call("1", "x", "")).await;
    database
        .execute(&format!("reset role; drop table pg_temp.submissions; drop owned by {role}; drop role {role}"))
        .await;
    assert_eq!(database.row("select count(*) from submissions").await, "1");
}
