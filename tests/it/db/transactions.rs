//! Transactions whose caller is dropped: they leave nothing open, and nothing half done.

use judge_relay_protocol::SubmissionId;
use judge_relay_store::delivery::attempts::{self, JudgingRequest};
use judge_relay_store::delivery::submissions::{self, Submitted};
use uuid::Uuid;

use crate::harness::database::{TestDatabase, connect, pool, rows, until};
use crate::harness::seed::{TENANT, attempt_rules, new_submission};
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::until_equal;

#[tokio::test]
async fn what_is_written_after_a_dropped_transaction_is_there_for_everybody() {
    let database = TestDatabase::fresh().await;
    let other = connect(&database.stores.database_url).await;
    // One connection, so that the next who asks gets the one that was left.
    let single = pool(&database.stores.database_url, 1);
    for polls in cut_points() {
        let submission = database.submit(1).await[0];
        let entry = database.entry(submission).await;
        // It is looked at closely for the sake of its companion, in a transaction of several statements.
        let unknown = JudgingRequest { submission: SubmissionId(Uuid::nil()), ..entry.clone() };
        let done = polled(attempts::begin(&single, &[entry, unknown], &attempt_rules()), polls).await;
        let item = new_submission(&format!("after {polls}"));
        let stored = submissions::submit(&single, TENANT, &[item]).await.unwrap();
        assert_eq!(stored, [Submitted::New]);
        let seen = format!("select count(*) from submissions where idempotency_key = 'after {polls}'");
        assert_eq!(rows(&other, &seen).await, ["1"], "after {polls} polls");
        if done.is_some() {
            assert!(polls > 3, "the sweep cut nothing");
            break;
        }
    }
    let open = "select count(*) from pg_stat_activity
                where datname = current_database() and pid <> pg_backend_pid() and xact_start is not null";
    until_equal(open, ["0"], async || rows(&other, open).await).await;
    let half = "select count(*) from submissions s
                where (state = 'judging') <> exists (select 1 from judge_attempts a where a.submission_id = s.id)";
    assert_eq!(rows(&other, half).await, ["0"], "state and attempt go together");
}

#[tokio::test]
async fn a_caller_that_is_dropped_while_it_waits_for_a_lock_begins_nothing() {
    let database = TestDatabase::fresh().await;
    let mut entries = Vec::new();
    for submission in database.submit(2).await {
        entries.push(database.entry(submission).await);
    }
    let other = connect(&database.stores.database_url).await;
    let locked = format!("begin; select 1 from submissions where id = '{}' for update", entries[0].submission);
    other.batch_execute(&locked).await.unwrap();
    let rules = attempt_rules();
    let mut begins = Box::pin(attempts::begin(&database.pool, &entries, &rules));
    let waits = "select count(*) from pg_stat_activity where wait_event_type = 'Lock' and datname = current_database()";
    tokio::select! {
        begun = &mut begins => panic!("a row is locked: {begun:?}"),
        () = until(&other, waits, "1") => {}
    }
    drop(begins);
    other.batch_execute("commit").await.unwrap();
    let open = "select count(*) from pg_stat_activity
                where datname = current_database() and pid <> pg_backend_pid() and xact_start is not null";
    until(&other, open, "0").await;
    assert_eq!(rows(&other, "select count(*) from judge_attempts").await, ["0"]);
    assert_eq!(database.begin(&entries).await.len(), 2);
}
