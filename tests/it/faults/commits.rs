//! When rows become visible: late, in another order than that of their numbers, thousands at once, or never.

use std::time::Duration;

use judge_relay::actors::PublishBatch;
use judge_relay::actors::delivery::stream_publisher::publish;
use judge_relay_store::delivery::outbox;
use tokio::time::Instant;
use uuid::Uuid;

use super::{by_sql, new_id, waiting};
use crate::harness::app::TestApp;
use crate::harness::database::connect;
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
    let events = relay.entries("events").await;
    let ids: std::collections::HashSet<_> = events.iter().map(|fields| &fields[1]).collect();
    assert_eq!((events.len(), ids.len()), (COUNT, COUNT));
    assert_eq!(relay.database.row("select max(attempt_count) from outbox_events").await, "1");
}
