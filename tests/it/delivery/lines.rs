//! The lines of the outbox: they miss no row, and cost the same however many rows are published or wait.

use std::time::Duration;

use diesel_async::SimpleAsyncConnection;
use judge_relay::actors::recovery::reconciler::Reconciler;
use judge_relay_protocol::Destination;
use judge_relay_protocol::flow::Admission;
use judge_relay_store::Pool;
use judge_relay_store::db::sql::Sql;
use judge_relay_store::delivery::outbox::{Claim, Leased, Lines, REFRESH_ROWS};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use uuid::Uuid;

use crate::harness::app::TestApp;
use crate::harness::database::{TestDatabase, connect, pool, rows};
use crate::harness::seed::request_text;
use crate::harness::sweep::polled;

const LANE: &str = "judge:default";
const PUBLISH: &str =
    "update outbox_events set published_at = now(), stream_id = '1-1', claimed_by = null, claim_until = null";
/// Has the effect of a crash of PostgreSQL: the rows wait again, and no trigger reports the change.
const UNDO_MARKS: &str =
    "set session_replication_role = replica; update outbox_events set published_at = null, stream_id = null";

fn insert(destination: &str, count: u32, tag: &str) -> String {
    format!(
        "insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
         select gen_random_uuid(), gen_random_uuid(), 1, 1, '{destination}', 'x', 'submit', {tag} from generate_series(1, {count}) n;"
    )
}

async fn claim(pool: &Pool, lines: &mut Lines) -> Vec<Leased> {
    claim_up_to(pool, lines, 10).await
}

async fn claim_up_to(pool: &Pool, lines: &mut Lines, room: usize) -> Vec<Leased> {
    lines.refresh(pool).await.unwrap();
    let admissions = [Destination::named(LANE), Destination::EVENTS].map(|name| (name, Admission::of_any(room)));
    let mut claim = Claim::new(Uuid::nil(), Duration::from_secs(600));
    claim.take(pool, lines, &admissions).await.unwrap();
    claim.rows
}

/// A claim, and how many rows and index entries of the outbox it read, dead ones too. The pool must have one connection.
async fn counted_claim(pool: &Pool, lines: &mut Lines) -> (Vec<Leased>, i64) {
    use diesel_async::RunQueryDsl;
    let sql =
        "select sum(pg_stat_get_xact_tuples_returned(oid))::bigint from pg_class where relname like 'outbox_events%'";
    let read = async || Sql::fixed(sql).get_result::<i64>(&mut pool.get().await.unwrap()).await.unwrap();
    // Inside a transaction the counts are not flushed.
    pool.get().await.unwrap().batch_execute("begin").await.unwrap();
    let before = read().await;
    let counted = (claim(pool, lines).await, read().await - before);
    pool.get().await.unwrap().batch_execute("commit").await.unwrap();
    counted
}

#[tokio::test]
async fn cost_ignores_history_and_backlog() {
    let database = TestDatabase::fresh().await;
    let single = pool(&database.stores.database_url, 1);
    // The plans are made while the table is nearly empty.
    database.execute(&insert(LANE, 1, "0")).await;
    claim(&single, &mut Lines::default()).await;
    let both = insert(LANE, 10_000, "n") + &insert("events", 10_000, "n");
    database
        .execute(
            &both
                .replace("fair_tag)", "fair_tag, published_at, stream_id)")
                .replace(", n from", ", n, now(), '1-1' from"),
        )
        .await;
    database.execute(&both).await;
    database.execute(&insert(LANE, 10_000, "0")).await;
    let mut lines = Lines::scanned(&single).await.unwrap();
    for _ in 0..3 {
        let (claimed, read) = counted_claim(&single, &mut lines).await;
        assert_eq!(claimed.len(), 20);
        assert!(read < 250, "{read} were read");
        database.execute("analyze outbox_events").await;
    }
}

#[tokio::test]
async fn beside_an_open_snapshot_the_next_claim_finds_a_late_commit_without_reading_published_rows() {
    let database = TestDatabase::fresh().await;
    let (single, judge) = (pool(&database.stores.database_url, 1), connect(&database.stores.database_url).await);
    judge.batch_execute("begin isolation level repeatable read").await.unwrap();
    let late = rows(&judge, &format!("select enqueue($${}$$, 'user', 'problem', 'key')", request_text(1))).await;
    let mut lines = Lines::default();
    database.execute(&(insert(LANE, 10_000, "n + 5") + &insert("events", 10_000, "0"))).await;
    database.execute(PUBLISH).await;
    let dump = connect(&database.stores.database_url).await;
    dump.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    let (claimed, read) = counted_claim(&single, &mut lines).await;
    assert!(claimed.is_empty() && read >= 20_000, "a scan from the start reads them all, but read {read}");

    judge.batch_execute("commit").await.unwrap();
    let (claimed, read) = counted_claim(&single, &mut lines).await;
    assert_eq!(claimed.iter().map(|row| row.aggregate_id.to_string()).collect::<Vec<_>>(), late);
    assert!(read < 100, "{read} were read");

    database.execute("update outbox_events set claim_until = now() where claim_until is not null").await;
    database.execute("update outbox_events set published_at = null, stream_id = null where fair_tag = 77").await;
    let (claimed, read) = counted_claim(&single, &mut lines).await;
    assert_eq!(claimed.len(), 2, "the expired lease and the replay");
    assert!(read < 100, "{read} were read");
}

#[tokio::test]
async fn cost_stays_beside_a_dump() {
    let database = TestDatabase::fresh().await;
    let single = pool(&database.stores.database_url, 1);
    database.execute(&(insert(LANE, 11_000, "n % 4") + &insert("events", 11_000, "0"))).await;
    let delay_first_rows = "
        update outbox_events set available_at = now() + interval '1 hour'
        where event_id in (select min(event_id::text)::uuid from outbox_events group by destination, fair_tag)";
    database.execute(delay_first_rows).await;
    let dump = connect(&database.stores.database_url).await;
    dump.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    let mut lines = Lines::scanned(&single).await.unwrap();
    let publish = async |lines: &mut Lines, room: usize| {
        assert_eq!(claim_up_to(&single, lines, room).await.len(), 2 * room);
        database.execute(&format!("{PUBLISH} where claimed_by is not null")).await;
    };
    // A claim also reads what the previous one has written, so both that are counted follow one of the same size.
    publish(&mut lines, 10).await;
    let (_, at_first) = counted_claim(&single, &mut lines).await;
    for room in [1_000; 10].into_iter().chain([10]) {
        publish(&mut lines, room).await;
    }
    let (claimed, at_last) = counted_claim(&single, &mut lines).await;
    assert_eq!(claimed.len(), 20);
    assert!(at_last < 2 * at_first, "{at_first} were read at first, and {at_last} at last");
}

#[tokio::test]
async fn no_row_is_missed() {
    let database = TestDatabase::fresh().await;
    let slow = connect(&database.stores.database_url).await;
    slow.batch_execute("begin").await.unwrap();
    let mut random = StdRng::seed_from_u64(1);
    let mut lines = Lines::default();
    let due = "select count(*) from outbox_events
               where published_at is null and claim_until is null and available_at <= now()";
    for step in 0..200 {
        let count = random.random_range(1..130);
        let tag = random.random_range(0..20);
        let new_rows = insert(LANE, count, &format!("{tag} + n % 7"));
        let update =
            async |set: &str| database.execute(&format!("update outbox_events set {set} where fair_tag = {tag}")).await;
        match random.random_range(0..9) {
            0 => database.execute(&new_rows).await,
            1 => slow.batch_execute(&format!("savepoint s; {new_rows}")).await.unwrap(),
            2 => slow.batch_execute("commit; begin").await.unwrap(),
            3 => update("published_at = null, stream_id = null").await,
            4 => update(&format!("fair_tag = {}", count / 7)).await,
            5 => update("available_at = now() + interval '1 hour'").await,
            6 | 7 => update("available_at = now(), claimed_by = null, claim_until = null").await,
            _ => database.execute(&format!("{PUBLISH} where fair_tag <= {tag}")).await,
        }
        let room = random.random_range(1..50);
        let expected = database.row(due).await.parse::<usize>().unwrap().min(room);
        assert_eq!(claim_up_to(&database.pool, &mut lines, room).await.len(), expected, "step {step}");
    }
}

#[tokio::test]
async fn a_large_commit_hides_no_user() {
    let database = TestDatabase::fresh().await;
    let mut lines = Lines::scanned(&database.pool).await.unwrap();
    database.execute(&insert(LANE, 3 * REFRESH_ROWS as u32, "0")).await;
    let newcomer = database.submit(1).await[0];
    lines.refresh(&database.pool).await.unwrap();
    assert!(lines.is_scanning());
    assert_eq!(claim(&database.pool, &mut lines).await[1].aggregate_id, newcomer.0);
}

#[tokio::test]
async fn many_rows_that_are_not_due_hide_nothing_behind_them() {
    let database = TestDatabase::fresh().await;
    database.execute(&insert(LANE, 2_001, "n")).await;
    database.execute("update outbox_events set available_at = now() + interval '1 hour' where fair_tag <= 2000").await;
    assert_eq!(claim(&database.pool, &mut Lines::default()).await.len(), 1);
}

#[actix::test]
async fn a_cancelled_pass_begins_a_new_scan() {
    let relay = &TestApp::builder().by_hand().await;
    let published = "select count(published_at) from outbox_events";
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.publish().await;
    relay.database.execute(UNDO_MARKS).await;
    relay.publish().await;
    assert_eq!(relay.database.row(published).await, "0", "only a scan finds this row");

    assert!(polled(relay.process.poller_pass(), 1).await.is_none());
    relay.publish().await;
    assert_eq!(relay.database.row(published).await, "1");
}

#[actix::test]
async fn a_mark_that_a_crash_has_undone_is_found_by_the_reconcilers_scan() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.publish().await;
    relay.database.execute(UNDO_MARKS).await;
    // More rows than a page has come before it.
    relay.database.execute(&insert(LANE, relay.engine().config.pace.batch as u32 + 1, "0")).await;
    let delay = "update outbox_events set available_at = now() + interval '1 hour' where fair_tag = 0";
    relay.database.execute(delay).await;
    let mut reconciler = Reconciler::new(std::sync::Arc::clone(&relay.process.engine));
    for _ in 0..2 {
        reconciler.reconcile().await.unwrap();
    }
    relay.publish().await;
    assert_eq!(relay.database.row("select count(published_at) from outbox_events").await, "1");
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
        let session = pool(&relay.database.stores.database_url, 1);
        judge_relay_store::events::event_log::append(&session, 100, false).await.unwrap();
        assert_eq!(relay.database.row("select count(*) from event_log").await, judged);
    }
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

#[tokio::test]
async fn no_order_rests_on_a_cached_sequence_or_a_notification() {
    let database = TestDatabase::fresh().await;
    // Numbers are drawn under an aggregate's lock. With a cache for each session, they would not rise in that order.
    assert_eq!(database.row("select count(*) from pg_sequences where cache_size > 1").await, "0");
    let cursors = "select count(*) from information_schema.columns
                   where table_name in ('outbox_events', 'event_log')
                     and (is_identity = 'YES' or column_default like 'nextval%')";
    assert_eq!(database.row(cursors).await, "0");
    let calls = "select count(*) from pg_proc p join pg_namespace n on n.oid = p.pronamespace
                 where n.nspname = 'public' and p.prosrc ~* 'notify'";
    assert_eq!(database.row(calls).await, "0");
}
