//! The heads of the outbox: they equal a scan from the start, and cost the same however many rows are published or wait.

use std::time::Duration;

use diesel::sql_types::BigInt;
use diesel_async::SimpleAsyncConnection;
use judge_relay_protocol::Destination;
use judge_relay_store::Pool;
use judge_relay_store::outbox::{Heads, Leased};
use judge_relay_store::statement::statement;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use uuid::Uuid;

use crate::harness::database::{TestDatabase, connect, pool, rows};
use crate::harness::engine::{Options, on_relay};
use crate::harness::seed::request_text;

const LANE: &str = "judge:default";
const PUBLISH: &str =
    "update outbox_events set published_at = now(), stream_id = '1-1', claimed_by = null, claim_until = null";

fn insert(destination: &str, count: u32, tag: &str) -> String {
    format!(
        "insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
         select gen_random_uuid(), gen_random_uuid(), 1, 1, '{destination}', 'x', 'submit', {tag} from generate_series(1, {count}) n;"
    )
}

async fn claim(pool: &Pool, heads: &mut Heads) -> Vec<Leased> {
    heads.refresh(pool, 10).await.unwrap();
    heads
        .claim(
            pool,
            Uuid::nil(),
            Duration::from_secs(600),
            &[(&Destination::named(LANE), 10), (&Destination::EVENTS, 10)],
        )
        .await
        .unwrap()
}

/// A claim, and how many rows and index entries of the outbox it read, dead ones too. The pool must have one connection.
async fn counted_claim(pool: &Pool, heads: &mut Heads) -> (Vec<Leased>, i64) {
    use diesel_async::RunQueryDsl;
    let sql =
        "select sum(pg_stat_get_xact_tuples_returned(oid))::bigint from pg_class where relname like 'outbox_events%'";
    let read = async || statement::<BigInt>(sql).get_result::<i64>(&mut pool.get().await.unwrap()).await.unwrap();
    // Inside a transaction the counts are not flushed.
    pool.get().await.unwrap().batch_execute("begin").await.unwrap();
    let before = read().await;
    let counted = (claim(pool, heads).await, read().await - before);
    pool.get().await.unwrap().batch_execute("commit").await.unwrap();
    counted
}

#[tokio::test]
async fn a_claim_reads_only_its_heads_whatever_the_history_and_the_backlog_hold() {
    let database = TestDatabase::fresh().await;
    let single = pool(&database.stores.database_url, 1);
    // The plans are made while the table is nearly empty.
    database.execute(&insert(LANE, 1, "0")).await;
    claim(&single, &mut Heads::default()).await;
    let both = insert(LANE, 10_000, "n") + &insert("events", 10_000, "n");
    database
        .execute(
            &both
                .replace("fair_tag)", "fair_tag, published_at, stream_id)")
                .replace(", n from", ", n, now(), '1-1' from"),
        )
        .await;
    database.execute(&both).await;
    let mut heads = Heads::default();
    for _ in 0..3 {
        let (claimed, read) = counted_claim(&single, &mut heads).await;
        assert_eq!(claimed.len(), 20);
        assert!(read < 1_000, "{read} were read");
        database.execute("analyze outbox_events").await;
    }
}

#[tokio::test]
async fn beside_an_open_snapshot_the_next_claim_finds_a_late_commit_without_reading_published_rows() {
    let database = TestDatabase::fresh().await;
    let (single, judge) = (pool(&database.stores.database_url, 1), connect(&database.stores.database_url).await);
    judge.batch_execute("begin isolation level repeatable read").await.unwrap();
    let late = rows(&judge, &format!("select enqueue($${}$$, 'user', 'problem', 'key')", request_text(1))).await;
    let mut heads = Heads::default();
    database.execute(&(insert(LANE, 10_000, "n + 5") + &insert("events", 10_000, "0"))).await;
    database.execute(PUBLISH).await;
    let dump = connect(&database.stores.database_url).await;
    dump.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    let (claimed, read) = counted_claim(&single, &mut heads).await;
    assert!(claimed.is_empty() && read >= 20_000, "a scan from the start reads them all, but read {read}");

    judge.batch_execute("commit").await.unwrap();
    let (claimed, read) = counted_claim(&single, &mut heads).await;
    assert_eq!(claimed.iter().map(|row| row.aggregate_id.to_string()).collect::<Vec<_>>(), late);
    assert!(read < 100, "{read} were read");

    database.execute("update outbox_events set claim_until = now() where claim_until is not null").await;
    database.execute("update outbox_events set published_at = null, stream_id = null where fair_tag = 77").await;
    let (claimed, read) = counted_claim(&single, &mut heads).await;
    assert_eq!(claimed.len(), 2, "the expired lease and the replay");
    assert!(read < 100, "{read} were read");
}

#[tokio::test]
async fn a_head_is_what_a_scan_from_the_start_finds_whatever_was_written_in_between() {
    let database = TestDatabase::fresh().await;
    let slow = connect(&database.stores.database_url).await;
    slow.batch_execute("begin").await.unwrap();
    let (mut random, mut heads) = (StdRng::seed_from_u64(1), Heads::default());
    let scan = "select event_id from outbox_events where published_at is null order by fair_tag, event_id limit 100";
    for step in 0..150 {
        let (count, tag) = (random.random_range(1..130), random.random_range(0..60));
        let new_rows = insert(LANE, count, &format!("{tag} + n % 7"));
        let update =
            async |set: &str| database.execute(&format!("update outbox_events set {set} where fair_tag = {tag}")).await;
        match random.random_range(0..8) {
            0 => database.execute(&new_rows).await,
            1 => slow.batch_execute(&format!("savepoint s; {new_rows}")).await.unwrap(),
            2 => slow.batch_execute("commit; begin").await.unwrap(),
            3 => update("published_at = null, stream_id = null").await,
            4 => update(&format!("fair_tag = {}", count / 2)).await,
            _ => database.execute(&format!("{PUBLISH} where fair_tag <= {tag}")).await,
        }
        heads.refresh(&database.pool, 100).await.unwrap();
        let head = heads.lanes().find(|head| head.destination.as_str() == LANE).unwrap();
        assert_eq!(head.ids.iter().map(Uuid::to_string).collect::<Vec<_>>(), database.rows(scan).await, "step {step}");
    }
}

#[tokio::test]
async fn many_rows_that_are_not_due_hide_nothing_behind_them() {
    let database = TestDatabase::fresh().await;
    database.execute(&insert(LANE, 2_001, "n")).await;
    database.execute("update outbox_events set available_at = now() + interval '1 hour' where fair_tag <= 2000").await;
    let mut heads = Heads::default();
    for _ in 0..4 {
        assert!(claim(&database.pool, &mut heads).await.is_empty() && heads.may_hide_due_rows());
    }
    assert_eq!(claim(&database.pool, &mut heads).await.len(), 1);
    assert!(!heads.may_hide_due_rows());
}

#[test]
fn a_mark_that_a_crash_has_undone_is_found_by_the_reconcilers_scan() {
    on_relay(Options::default(), async |relay| {
        relay.submit("// verdict: ac").await;
        relay.publish().await;
        relay.publish().await;
        let undo =
            "set session_replication_role = replica; update outbox_events set published_at = null, stream_id = null";
        relay.database.execute(undo).await;
        relay.reconcile().await;
        relay.publish().await;
        assert_eq!(relay.database.row("select count(published_at) from outbox_events").await, "1");
    });
}
