//! Moving a tenant here from another pipeline, and back. The routes are tested in `http::cutover`.

mod checker_wrapper;
mod comparison;
pub mod import;
mod imports;
mod modes;
mod rollback;
mod scored_contest;
mod tabular;
mod verdict_order;

use judge_relay_store::delivery::submissions::{self, NewSubmission, Submitted};
use serde_json::Value;

use crate::harness::command::json_of;
use crate::harness::database::{TestDatabase, until};
use crate::harness::seed::{TENANT, finish, new_submission, request_text};

/// Runs `judge-relay cutover`, which must succeed.
fn cutover(database: &TestDatabase, arguments: &str) -> Value {
    let (output, code) = try_cutover(database, arguments);
    assert_eq!(code, 0, "{output}");
    output
}

fn try_cutover(database: &TestDatabase, arguments: &str) -> (Value, i32) {
    json_of(database, &["cutover", "--json"].into_iter().chain(arguments.split(' ')).collect::<Vec<_>>())
}

/// A submission with this external id.
fn numbered(id: &str) -> NewSubmission {
    NewSubmission { external_id: Some(id.to_owned()), ..new_submission(&format!("key-{id}")) }
}

async fn submit(database: &TestDatabase, item: &NewSubmission) -> Submitted {
    submissions::submit(&database.pool, TENANT, std::slice::from_ref(item)).await.unwrap().remove(0)
}

async fn judged_shadow(database: &TestDatabase, item: &NewSubmission, kind: &str) {
    assert_eq!(submit(database, item).await, Submitted::Shadow(item.id));
    database.apply(&[finish(&database.accepted(item.id).await, kind)]).await;
}

/// A call of `enqueue()` that returns the mode.
fn enqueue(key: &str, more: &str) -> String {
    format!(
        "select submission_mode(enqueue($${}$$, 'user', 'problem', '{key}', tenant => '{TENANT}'{more}))",
        request_text(2)
    )
}

async fn until_one_waits_for_a_lock(database: &TestDatabase) {
    let sql = "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
    until(&database.client, sql, "1").await;
}

#[test]
fn each_submission_is_judged_live_once_while_a_judge_moves_here_and_back() {
    let (_, faults) = crate::lab::drill::clean(&["cutover", "--short", "--count", "140", "--duration", "3"]);
    assert_eq!(faults.len(), 5, "{faults:?}");
}
