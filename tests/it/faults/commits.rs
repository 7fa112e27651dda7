//! When rows become visible: late, in another order than that of their numbers, thousands at once, or never.

use std::time::Duration;

use judge_relay::actors::PublishBatch;
use judge_relay::actors::delivery::stream_publisher::publish;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::delivery::outbox;
use serde_json::json;
use tokio::time::Instant;
use uuid::Uuid;

use super::{by_sql, new_id, waiting};
use crate::delivery::journey::request;
use crate::harness::app::{ServeProcess, TestApp};
use crate::harness::database::{connect, rows, until};
use crate::harness::process::reborn;
use crate::harness::wait::Wait;

#[actix::test]
async fn a_row_that_commits_late_is_published_although_later_ones_left_before_it() {
    let relay = &TestApp::builder().by_hand().await;
    let early = connect(&relay.database.stores.database_url).await;
    let late = new_id();
    // It begins first, works for longer than any look-back would reach, and commits last.
    early.batch_execute(&format!("begin; {}", by_sql(late, "// verdict: wa"))).await.unwrap();
    let back = "update outbox_events set occurred_at = occurred_at - interval '6 hours',
                       available_at = available_at - interval '6 hours'";
    early.batch_execute(back).await.unwrap();
    for _ in 0..3 {
        relay.send("// verdict: ac").await;
    }
    relay.until("select count(*) from submissions where state = 'judged'", "3").await;
    relay.publish().await;
    relay.reconcile().await;
    assert_eq!(relay.jobs(), 3, "what is not committed does not leave");
    early.batch_execute("commit").await.unwrap();
    relay.run_until_settled().await;
    assert_eq!(relay.standing(late).await, "judged 1 wrong_answer");
    assert_eq!(relay.jobs(), 4);
}

#[actix::test]
async fn what_was_rolled_back_leaves_a_gap_that_nobody_waits_for() {
    let relay = &TestApp::builder().by_hand().await;
    for number in 0..30 {
        let end = if number % 3 == 0 { "rollback" } else { "commit" };
        relay.database.execute(&format!("begin; {} {end};", by_sql(new_id(), "// verdict: ac"))).await;
    }
    relay.publish().await;
    assert_eq!(waiting(&relay.database).await, "0");
    relay.run_until_settled().await;
    assert_eq!(relay.jobs(), 20);
}

/// A deferred trigger runs when all rows are written, as the first step of the commit. This one waits for the test.
const HOLD_COMMITS: &str = "
    select pg_advisory_lock(1);
    create function hold() returns trigger language plpgsql
    set lock_timeout = 0 set client_connection_check_interval = 0
    as 'begin perform pg_advisory_xact_lock_shared(1); return null; end';
    create constraint trigger hold after insert on outbox_events initially deferred
    for each row execute function hold()";
const HELD: &str = "pg_stat_activity where datname = current_database() and wait_event = 'advisory'";
const SUBMITTED: &str = "
    select (select count(*) from submissions), (select count(*) from judge_requests),
           (select count(*) from outbox_events where destination <> 'events')";

#[actix::test]
async fn a_kill_before_the_commit_leaves_all_or_nothing() {
    // PostgreSQL rolls back if it notices the death in time. Otherwise it commits for a client that is gone.
    let notice_death = format!("select pg_terminate_backend(pid, 60000) from {HELD}");
    for (ending, expected) in [(&*notice_death, "0 0 0"), ("", "1 1 1")] {
        let app = TestApp::builder().serve().await;
        let database = &app.database;
        database.execute(HOLD_COMMITS).await;
        let body = json!({"problem_id": "p", "user_id": "u", "request": request("// verdict: ac")});
        let key = [("Idempotency-Key", "key")];
        let kill = async {
            until(&database.client, &format!("select count(*) from {HELD}"), "1").await;
            assert_eq!(database.row(SUBMITTED).await, "0 0 0");
            app.kill();
        };
        let (answer, ()) =
            tokio::join!(app.try_send("POST", "/v1/submissions", ADMIN_TOKEN, &key, body.to_string()), kill);
        assert!(answer.is_err(), "it was answered before its commit: {answer:?}");
        database.execute(ending).await;
        // The second lock waits for the end of the held transaction.
        database.execute("select pg_advisory_unlock(1); select pg_advisory_xact_lock(1)").await;
        assert_eq!(database.row(SUBMITTED).await, expected);

        let successor = ServeProcess::spawn(app.variables_with(&[]));
        successor.until_ready().await;
        app.post("/v1/submissions", ADMIN_TOKEN, "key", &body).await.json_with(202);
        until(&database.client, "select submits, accepts from user_stats_now", "1 1").await;
        assert_eq!(database.row(SUBMITTED).await, "1 1 1");
    }
}

#[actix::test]
async fn thousands_of_rows_of_one_transaction_are_published_once_by_three_processes_at_once() {
    const COUNT: usize = 3_000;
    /// Nobody's lease ends while the others work.
    const LEASE: Duration = Duration::from_secs(1_800);
    let relay = &TestApp::builder().by_hand().await;
    relay
        .database
        .execute(&format!(
            "insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type,
                                        cause, payload)
             select gen_random_uuid(), gen_random_uuid(), 1, 1, 'events', 'SubmissionJudged', 'verdict', '{{}}'
             from generate_series(1, {COUNT})"
        ))
        .await;
    let work = async |engine| {
        let engine: std::sync::Arc<judge_relay::actors::Engine> = engine;
        let mut published = 0;
        loop {
            let rows = outbox::claim_events(&engine.pool, engine.instance, LEASE, 200).await.unwrap();
            if rows.is_empty() {
                return published;
            }
            assert!(rows.len() <= 200, "a batch is bounded, so that it ends inside its lease");
            // Redis may be busy with others for longer than anybody waits: the batch is published again under the same lease.
            let wait = Wait::new();
            loop {
                let batch = PublishBatch { rows: rows.clone(), claimed_at: Instant::now(), lease: LEASE };
                let report = publish(&engine, batch).await;
                published += report.published;
                if report.outage.is_none() {
                    break;
                }
                wait.pause(format!("{report:?}")).await;
            }
        }
    };
    let process = || reborn(relay.engine(), Uuid::new_v4());
    let (one, two, three) = tokio::join!(work(process()), work(process()), work(process()));
    assert_eq!(one + two + three, COUNT);
    let events = super::entries(relay, "events").await;
    let ids: std::collections::HashSet<_> = events.iter().map(|fields| &fields[1]).collect();
    assert_eq!((events.len(), ids.len()), (COUNT, COUNT));
    assert_eq!(relay.database.row("select max(attempt_count) from outbox_events").await, "1");
}

#[actix::test]
async fn transaction_numbers_from_another_server_hide_no_row() {
    let relay = &TestApp::builder().by_hand().await;
    for (judged, number) in [("1", 3_i64), ("2", 1 << 40)] {
        relay.send("// verdict: ac").await;
        relay.until("select count(verdict) from submissions", judged).await;
        let restored = format!(
            "update outbox_events set written_by = {number}; update event_log_queue set transaction_id = {number}"
        );
        relay.database.execute(&restored).await;
        relay.run_until_settled().await;
        // A restored server has only new sessions.
        let session = crate::harness::database::pool(&relay.database.stores.database_url, 1);
        judge_relay_store::events::event_log::append(&session, 100, false).await.unwrap();
        assert_eq!(relay.database.row("select count(*) from event_log").await, judged);
    }
}

#[actix::test]
async fn no_order_rests_on_a_cached_sequence_or_a_notification() {
    let relay = &TestApp::builder().by_hand().await;
    // Numbers are drawn under an aggregate's lock. With a cache for each session, they would not rise in that order.
    assert_eq!(relay.database.row("select count(*) from pg_sequences where cache_size > 1").await, "0");
    let cursors = "select count(*) from information_schema.columns
                   where table_name in ('outbox_events', 'event_log') and (is_identity = 'YES' or column_default like 'nextval%')";
    assert_eq!(relay.database.row(cursors).await, "0");
    // Everything was submitted by SQL, nobody was told, and it is judged anyway.
    for _ in 0..3 {
        relay.database.execute(&by_sql(new_id(), "// verdict: ac")).await;
    }
    relay.run_until_settled().await;
    let calls = "select count(*) from pg_proc p join pg_namespace n on n.oid = p.pronamespace
                 where n.nspname = 'public' and p.prosrc ~* 'notify'";
    assert_eq!(relay.database.row(calls).await, "0");
    assert_eq!(relay.database.row("select count(*) from pg_listening_channels()").await, "0");
}

#[actix::test]
async fn somebody_elses_long_transaction_blocks_no_claim_and_no_verdict() {
    let relay = &TestApp::builder().by_hand().await;
    let reader = connect(&relay.database.stores.database_url).await;
    relay.submit("// verdict: ac").await;
    reader.batch_execute("begin isolation level repeatable read; select count(*) from outbox_events").await.unwrap();
    for _ in 0..5 {
        relay.submit("// verdict: wa").await;
    }
    relay.run_until_settled().await;
    // It sees what it saw first, and nobody waited for it.
    assert_eq!(rows(&reader, "select count(*) from submissions where state = 'pending'").await, ["1"]);
    reader.batch_execute("rollback").await.unwrap();
}
