//! The event log's writer, cursors and retention, on PostgreSQL alone.

use judge_relay_protocol::cursor::Cursor;
use judge_relay_store::db::migrations;
use judge_relay_store::events::event_log::feed::{self, After, Expired, FeedPage};
use judge_relay_store::events::{event_log, quarantine};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use uuid::Uuid;

use crate::db::migrations::{apply, before};
use crate::harness::database::{TestDatabase, connect, pool};
use crate::harness::seed::{TENANT, finish, new_submission};

/// Writes an outbox event as any version does, without knowing of the log. [`logged`] shows it as `submission.sequence`.
pub fn event(tenant: &str, submission: u128, sequence: u32) -> String {
    format!(
        r#"insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload)
           values (gen_random_uuid(), '{}', {sequence}, 1, 'events', 'SubmissionParked', 'parked', '{{"tenant": "{tenant}"}}');"#,
        Uuid::from_u128(submission)
    )
}

async fn append_all(database: &TestDatabase) {
    while event_log::append(&database.pool, 3, true).await.unwrap() != Some(0) {}
}

async fn logged(database: &TestDatabase) -> Vec<String> {
    append_all(database).await;
    database.rows("select right(aggregateid, 1) || '.' || sequence from event_log order by position").await
}

async fn page(database: &TestDatabase, after: After) -> Result<FeedPage, Expired> {
    append_all(database).await;
    feed::page(&database.pool, TENANT, after, 100).await.unwrap()
}

fn sequences(page: &FeedPage) -> Vec<i64> {
    page.events.iter().map(|event| event.sequence).collect()
}

#[tokio::test]
async fn a_late_commit_is_logged_and_delays_nobody() {
    let mut database = TestDatabase::fresh().await;
    // One session, which remembers how far it has scanned.
    database.pool = pool(&database.stores.database_url, 1);
    let late = connect(&database.stores.database_url).await;
    late.batch_execute(&format!("begin; savepoint nested; {}", event(TENANT, 1, 2))).await.unwrap();
    database.execute(&format!("begin; {} rollback; {}", event(TENANT, 3, 2), event(TENANT, 2, 2))).await;
    assert_eq!(logged(&database).await, ["2.2"]);
    database.execute(&event(TENANT, 2, 3)).await;
    late.batch_execute(&format!("{} commit", event(TENANT, 2, 4))).await.unwrap();
    assert_eq!(logged(&database).await, ["2.2", "1.2", "2.3", "2.4"]);
}

#[tokio::test]
async fn one_writer_at_a_time_commits_durably_and_a_rollback_loses_nothing() {
    let database = TestDatabase::fresh().await;
    database.execute(&(2..=9).map(|sequence| event(TENANT, 1, sequence)).collect::<String>()).await;
    database.execute("set synchronous_commit = off; begin").await;
    assert_eq!(database.row("select append_event_log(100, false)").await, "8");
    assert_eq!(database.row("show synchronous_commit").await, "on");
    assert_eq!(event_log::append(&database.pool, 100, false).await.unwrap(), None);
    database.execute("rollback").await;
    for expected in ["3", "3", "2", "0"] {
        assert_eq!(database.row("select append_event_log(3, false)").await, expected);
    }
    assert_eq!(database.row("select count(*) from event_log where sequence = position + 1").await, "8");
}

#[tokio::test]
async fn an_open_transaction_does_not_make_the_writer_read_more() {
    let database = TestDatabase::fresh().await;
    let dump = connect(&database.stores.database_url).await;
    dump.batch_execute("begin isolation level repeatable read; select pg_current_xact_id() from lanes").await.unwrap();
    database.execute("set enable_seqscan = off; set jit = off; set plan_cache_mode = force_generic_plan").await;
    database.execute(&(0..500).map(|submission| event(TENANT, submission, 2)).collect::<String>()).await;
    assert_eq!(database.row("select append_event_log(1000, true)").await, "500");
    database.execute(&event(TENANT, 1, 3)).await;
    let sql =
        "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname ~ '^(event_log|outbox_events)'";
    database.execute("begin").await;
    let before: i64 = database.row(sql).await.parse().unwrap();
    assert_eq!(database.row("select append_event_log(1000, true)").await, "1");
    let read = database.row(sql).await.parse::<i64>().unwrap() - before;
    assert!((1..20).contains(&read), "{read} rows and index entries were read for one event");
}

#[tokio::test]
async fn an_invalid_event_holds_back_only_its_submission_until_it_is_repaired_or_skipped() {
    for (damage, is_repaired) in [
        ("payload = '[]'", true),
        ("payload = payload || jsonb_build_object('x', repeat('y', 70000))", false),
        ("quarantined_at = clock_timestamp()", true),
    ] {
        let database = TestDatabase::fresh().await;
        let id = database.judged(new_submission("a"), "Accepted").await.submission;
        let row = database.row("select event_id, payload from outbox_events where destination = 'events'").await;
        let (event_id, payload) =
            (row[..36].parse().unwrap(), serde_json::from_str::<serde_json::Value>(&row[37..]).unwrap());
        let update = |what| format!("update outbox_events set {what} where event_id = '{event_id}'");
        database.execute(&update(damage)).await;
        // One later event in the same batch, and one in another.
        for sequence in [3, 4] {
            database.execute(&(event(TENANT, id.0.as_u128(), sequence) + &event(TENANT, 1, sequence + 10))).await;
            append_all(&database).await;
        }
        let before = page(&database, After::Start).await.unwrap();
        assert_eq!(sequences(&before), [13, 14], "{damage}");

        database.execute(&update("quarantined_at = clock_timestamp()")).await;
        if is_repaired {
            let repair =
                quarantine::Repair { tenant: TENANT, event_id, payload: &payload.to_string(), by: "ann", reason: None };
            quarantine::repair(&database.pool, &repair).await.unwrap().unwrap();
        } else {
            let skip = quarantine::Skip { tenant: TENANT, by: "ann", reason: "too large", dry_run: false };
            quarantine::skip(&database.pool, &[event_id], &skip).await.unwrap();
        }
        database.execute(&event(TENANT, id.0.as_u128(), 5)).await;
        let after = page(&database, After::Cursor(before.next)).await.unwrap();
        assert_eq!(sequences(&after), [2, 3, 4, 5][usize::from(!is_repaired)..], "{damage}");
        assert_eq!(database.row("select count(*) from event_log_held").await, "0");
    }
}

#[tokio::test]
async fn shadows_and_replays_add_nothing_and_judging_events_need_a_subscription() {
    let database = TestDatabase::fresh().await;
    feed::subscribe_to_judging(&database.pool, "another").await.unwrap();
    let id = database.judged(new_submission("a"), "Accepted").await.submission;
    append_all(&database).await;
    database.publish_the_rest().await;
    let replay =
        "update outbox_events set published_at = null, stream_id = null, replay = 1 where destination = 'events'";
    database.execute(replay).await;

    feed::subscribe_to_judging(&database.pool, TENANT).await.unwrap();
    let shadow = database.submit(1).await[0];
    database.execute(&format!("update submissions set tenant = '~shadow:tenant' where id = '{shadow}'")).await;
    database.rejudge(id).await;
    for submission in [shadow, id] {
        database.apply(&[finish(&database.accepted(submission).await, "WrongAnswer")]).await;
    }
    append_all(&database).await;
    assert_eq!(
        database.rows("select type, sequence, payload ->> 'generation' from event_log order by position").await,
        ["SubmissionJudged 2 1", "SubmissionJudging 3 2", "SubmissionJudged 4 2"]
    );
    assert_eq!(database.row("select count(*) from outbox_events where event_type = 'SubmissionJudging'").await, "0");
}

#[tokio::test]
async fn the_upgrade_logs_recent_and_unpublished_events_in_order() {
    let database = TestDatabase::fresh().await;
    database.execute("drop schema public cascade; create schema public").await;
    apply(&database.stores.database_url, before("20261225110000")).await.unwrap();
    for (submission, sequence, state) in [
        (1, 2, "published_at = now() - interval '8 days', stream_id = '1-1'"),
        (1, 3, "published_at = now(), stream_id = '1-2'"),
        (1, 4, "occurred_at = now() - interval '1 hour'"),
        (2, 5, "superseded_at = now()"),
        (3, 6, "quarantined_at = now()"),
    ] {
        let update = format!("update outbox_events set {state} where aggregate_sequence = {sequence}");
        database.execute(&(event(TENANT, submission, sequence) + &update)).await;
    }
    migrations::run(&database.stores.database_url).await.unwrap();
    database.execute(&event(TENANT, 1, 7)).await;
    assert_eq!(logged(&database).await, ["1.3", "1.4", "1.7"]);
    assert_eq!(database.row("select sequence from event_log_held").await, "6");
}

#[tokio::test]
async fn a_cursor_of_a_lost_part_of_the_log_resumes_by_time() {
    let database = TestDatabase::fresh().await;
    database.execute(&(1..=4).map(|sequence| event(TENANT, 1, sequence)).collect::<String>()).await;
    let cursor = page(&database, After::Start).await.unwrap().next;
    let failover = "delete from event_log where position > 2;
                    update event_log set logged_at = logged_at - (8 - 2 * position) * interval '1 minute'";
    database.execute(failover).await;
    let resumed = async || sequences(&page(&database, After::Cursor(cursor)).await.unwrap());
    assert_eq!(resumed().await, [2], "the position does not exist");
    database.execute(&(5..=7).map(|sequence| event(TENANT, 1, sequence)).collect::<String>()).await;
    assert_eq!(resumed().await, [2, 5, 6, 7], "another event has the position");
    database.execute(&format!("update event_log set id = '{}' where position = 4", cursor.id)).await;
    assert_eq!(resumed().await, [2, 5, 6, 7], "the same event has the position, after other events");
}

#[tokio::test]
async fn retention_expires_only_cursors_that_have_not_passed_the_deleted_events() {
    let database = TestDatabase::fresh().await;
    database.execute(&(event(TENANT, 1, 2) + &event("busy", 2, 2) + &event("busy", 3, 2))).await;
    append_all(&database).await;
    assert_eq!(event_log::expired(&database.pool, 1, 10).await.unwrap(), None);
    database.execute("update event_log set logged_at = logged_at - interval '2 days'").await;
    let first = page(&database, After::Start).await.unwrap();
    assert_eq!((first.events.len(), first.next.position), (1, 3), "the cursor passes other tenants' events");
    assert_eq!(event_log::expired(&database.pool, 0, 10).await.unwrap(), None);
    assert_eq!(event_log::expired(&database.pool, 1, 2).await.unwrap(), Some(1..=2));
    assert_eq!(event_log::expire_through(&database.pool, 3).await.unwrap(), 3);
    assert_eq!(event_log::expire_through(&database.pool, 2).await.unwrap(), 0);

    database.execute(&event(TENANT, 1, 3)).await;
    assert_eq!(page(&database, After::Cursor(first.next)).await.unwrap().events[0].position, 4);
    for old in [Cursor::default(), first.events[0].cursor()] {
        assert_eq!(page(&database, After::Cursor(old)).await.unwrap_err(), Expired { oldest: first.next });
    }
}

#[test]
fn a_damaged_cursor_is_refused_or_is_another_cursor() {
    let mut random = StdRng::seed_from_u64(1);
    for _ in 0..20_000 {
        let logged_at = chrono::DateTime::from_timestamp_micros(random.random_range(0..1 << 56)).unwrap();
        let cursor =
            Cursor { position: random.random_range(0..=i64::MAX), id: Uuid::from_u128(random.random()), logged_at };
        let mut text = cursor.to_string();
        assert_eq!(Cursor::parse(&text), Some(cursor));
        let at = random.random_range(0..text.len());
        assert_eq!(Cursor::parse(&text[..at]), None);
        text.replace_range(at..=at, &char::from(random.random::<u8>()).to_string());
        if let Some(other) = Cursor::parse(&text) {
            assert_eq!(other.to_string(), text);
            other.resume(None, Cursor::default());
        }
    }
}

#[tokio::test]
async fn the_oracle_finds_what_is_wrong_with_the_log_or_the_feed() {
    use judge_relay_lab::drill::oracle::event_log::{RULES, feed_violations};
    let database = TestDatabase::fresh().await;
    database.execute(&(event("default", 1, 2) + &event("default", 1, 3))).await;
    let rules = RULES.join(";");
    assert_eq!(database.rows(&rules).await, [""; 0]);
    append_all(&database).await;
    assert_eq!(database.rows(&rules).await, [""; 0]);
    for (damage, expected) in [
        ("delete from event_log", "queued 0 times"),
        ("insert into event_log_queue (outbox_ids) select array_agg(id) from event_log", "queued 2 times"),
        ("update event_log set tenant = 'another'", "differs from its outbox row"),
        ("update event_log set position = 4 where position = 2", "follows a gap"),
        ("update event_log set position = 3 where position = 1", "was logged after event 3"),
    ] {
        let found = database.rows(&format!("begin; {damage}; {rules}; rollback")).await.concat();
        assert!(found.contains(expected), "{damage}: {found}");
    }
    let ids = database.rows("select id from event_log order by position").await;
    for (order, violations) in [([0, 1, 0], 0), ([0, 0, 0], 1), ([1, 0, 1], 1)] {
        let found = feed_violations(&database.stores.database_url, &order.map(|at| ids[at].clone())).await.unwrap();
        assert_eq!(found.len(), violations, "{order:?}: {found:?}");
    }
}
