//! Faults that other systems of this kind have suffered, tried here.
//! Not the boundaries' own tests, which lie beside each actor.

mod commits;
mod dispatch;
mod gauges;
mod lanes;
mod replicas;
mod texts;

use judge_relay_protocol::SubmissionId;
use uuid::Uuid;

use crate::harness::database::TestDatabase;
use crate::harness::engine::with_source;

/// Statements by which a judge's backend makes a submission in a transaction of its own, without the API and without a wake-up.
fn by_sql(id: SubmissionId, source: &str) -> String {
    let request = with_source(source).request.replace('\'', "''");
    let id = id.0;
    format!(
        "insert into submissions (id, tenant, idempotency_key, body_hash, user_id, problem_id, lane)
         values ('{id}', 'tenant', '{id}', sha256('{id}'), 'user', 'problem', 'default');
         insert into judge_requests (submission_id, generation, body) values ('{id}', 1, '{request}');
         insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause)
         values ('{event}', '{id}', 1, 1, 'judge:default', 'JudgeRequested', 'submit');",
        event = Uuid::now_v7()
    )
}

/// A submission that has no row yet.
fn new_id() -> SubmissionId {
    SubmissionId(Uuid::now_v7())
}

/// How many intents wait to be published.
async fn waiting(database: &TestDatabase) -> String {
    let sql = "select count(*) from outbox_events where published_at is null and destination <> 'events'";
    database.row(sql).await
}
