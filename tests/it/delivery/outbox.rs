//! Leases: who gets which row, in which order, until when, and what a late holder may still write.

use std::collections::HashSet;
use std::time::Duration;

use diesel_async::SimpleAsyncConnection;
use judge_relay_protocol::{Destination, Fence};
use judge_relay_store::db::sql::sql;
use judge_relay_store::delivery::outbox::{
    Leased, Published, Unpublished, claim_events, claim_lanes, mark_published, release, release_all,
};
use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::events::quarantine::{self, Repair};
use uuid::Uuid;

use crate::harness::database::{TestDatabase, pool};
use crate::harness::seed::{TENANT, new_submission};

const LEASE: Duration = Duration::from_secs(30);
const ONE: Uuid = Uuid::from_u128(1);
const OTHER: Uuid = Uuid::from_u128(2);

impl TestDatabase {
    async fn claim(&self, owner: Uuid, room: i32) -> Vec<Leased> {
        claim_lanes(&self.pool, owner, LEASE, &[(Destination::of_lane("default"), room)]).await.unwrap()
    }

    async fn claim_events(&self, limit: i32) -> Vec<Leased> {
        claim_events(&self.pool, ONE, LEASE, limit).await.unwrap()
    }

    /// An event of that aggregate, ready for consumers.
    async fn event(&self, aggregate: u128, sequence: i64) -> Uuid {
        let id = Uuid::now_v7();
        self.execute(&format!(
            "insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause)
             values ('{id}', '{}', {sequence}, 1, 'events', 'SubmissionJudged', 'verdict')",
            Uuid::from_u128(aggregate)
        ))
        .await;
        id
    }
}

fn published(row: &Leased) -> Published {
    Published { event_id: row.event_id, fence: row.fence, stream_id: "1-1".to_owned() }
}

fn unpublished(row: &Leased, is_poison: bool) -> Unpublished {
    Unpublished { event_id: row.event_id, fence: row.fence, error: "no".to_owned(), is_poison }
}

fn places(rows: &[Leased]) -> Vec<(u128, i64)> {
    rows.iter().map(|row| (row.aggregate_id.as_u128(), row.aggregate_sequence)).collect()
}

fn of_user(user: &str, key: usize) -> NewSubmission {
    NewSubmission { user_id: user.to_owned(), ..new_submission(&format!("{user} {key}")) }
}

#[tokio::test]
async fn one_users_jobs_leave_in_their_order_over_several_batches() {
    let database = TestDatabase::fresh().await;
    for batch in 0..3 {
        database.submit_all(&(0..3).map(|n| of_user("user", batch * 3 + n)).collect::<Vec<_>>()).await;
    }
    let order = database.rows("select aggregate_id from outbox_events order by event_id").await;
    let claimed: Vec<String> = database.claim(ONE, 9).await.iter().map(|row| row.aggregate_id.to_string()).collect();
    assert_eq!(claimed, order);
}

#[tokio::test]
async fn a_claim_takes_no_more_than_each_lanes_room() {
    let database = TestDatabase::fresh().await;
    database.submit(3).await;
    let contest = |n: usize| NewSubmission { lane: "contest".to_owned(), ..new_submission(&n.to_string()) };
    database.submit_all(&[contest(0), contest(1)]).await;
    let rooms = [
        (Destination::of_lane("default"), 2),
        (Destination::of_lane("contest"), 0),
        (Destination::of_lane("rejudge"), 5),
    ];
    let claimed = claim_lanes(&database.pool, ONE, LEASE, &rooms).await.unwrap();
    assert_eq!(claimed.iter().map(|row| row.destination.as_str()).collect::<Vec<_>>(), ["judge:default"; 2]);
}

#[tokio::test]
async fn a_late_holder_changes_nothing() {
    let database = TestDatabase::fresh().await;
    database.submit(1).await;
    let old = database.claim(ONE, 1).await;
    assert_eq!(database.claim(OTHER, 1).await, [], "leased");
    database.execute("update outbox_events set claim_until = clock_timestamp() - interval '1 second'").await;
    let new = database.claim(OTHER, 1).await;
    assert_eq!(new[0].event_id, old[0].event_id);
    assert_eq!(new[0].fence, Fence(old[0].fence.0 + 1));

    assert_eq!(mark_published(&database.pool, &[published(&old[0])]).await.unwrap(), 0);
    assert_eq!(release(&database.pool, &[unpublished(&old[0], true)], LEASE).await.unwrap(), 0);
    let row = "select claimed_by, published_at, quarantined_at, last_error, attempt_count from outbox_events";
    assert_eq!(database.row(row).await, format!("{OTHER} ∅ ∅ ∅ 2"));

    assert_eq!(mark_published(&database.pool, &[published(&new[0])]).await.unwrap(), 1);
    assert_eq!(mark_published(&database.pool, &[published(&new[0])]).await.unwrap(), 0, "once");
    assert_eq!(release(&database.pool, &[unpublished(&new[0], false)], LEASE).await.unwrap(), 0, "it is over");
    assert_eq!(database.row("select stream_id, claimed_by, claim_until from outbox_events").await, "1-1 ∅ ∅");
}

#[tokio::test]
async fn a_superseded_row_is_neither_claimed_nor_marked() {
    let database = TestDatabase::fresh().await;
    database.submit(2).await;
    let leased = database.claim(ONE, 1).await;
    database.execute("update outbox_events set superseded_at = now(), claimed_by = null, claim_until = null").await;
    assert_eq!(mark_published(&database.pool, &[published(&leased[0])]).await.unwrap(), 0);
    assert_eq!(database.claim(OTHER, 10).await, []);
}

#[tokio::test]
async fn leases_and_due_times_further_off_than_any_of_ours_count_as_due() {
    let database = TestDatabase::fresh().await;
    database.submit(4).await;
    database.claim(ONE, 4).await;
    let set = async |place: usize, change: &str| {
        database
            .execute(&format!(
                "update outbox_events set {change} where event_id =
                 (select event_id from outbox_events order by event_id offset {place} limit 1)"
            ))
            .await;
    };
    set(0, "claim_until = clock_timestamp() + interval '59 minutes'").await;
    set(1, "claim_until = clock_timestamp() + interval '2 hours'").await;
    set(2, "claim_until = null, claimed_by = null, available_at = clock_timestamp() + interval '23 hours'").await;
    set(3, "claim_until = null, claimed_by = null, available_at = clock_timestamp() + interval '2 days'").await;
    let due = database.rows("select event_id from outbox_events order by event_id").await;
    let claimed: Vec<String> = database.claim(OTHER, 9).await.iter().map(|row| row.event_id.to_string()).collect();
    assert_eq!(claimed, [due[1].clone(), due[3].clone()]);
}

#[tokio::test]
async fn rows_are_due_after_the_clock_is_set_back() {
    let database = TestDatabase::fresh().await;
    database.submit(3).await;
    database.claim(ONE, 1).await;
    let ahead = ["occurred_at", "available_at", "claimed_at", "claim_until"]
        .map(|column| format!("{column} = {column} + interval '30 minutes'"));
    database.execute(&format!("update outbox_events set {}", ahead.join(", "))).await;

    assert_eq!(database.claim(OTHER, 9).await.len(), 3);
    assert_eq!(database.claim(ONE, 9).await.len(), 0, "the new leases hold");
}

#[tokio::test]
async fn rows_from_quarantine_stay_due_after_the_clock_is_set_back() {
    let database = TestDatabase::fresh().await;
    let redriven = database.submit(2).await[0];
    let shift = async |by: &str| {
        let times = ["occurred_at", "available_at"].map(|column| format!("{column} = {column} + interval '{by}'"));
        database.execute(&format!("update outbox_events set {}", times.join(", "))).await;
    };
    shift("-2 hours").await;
    database.execute("update outbox_events set quarantined_at = clock_timestamp()").await;
    database.redrive(redriven).await;
    let other = database.row("select event_id from outbox_events where quarantined_at is not null").await;
    let repair = Repair { tenant: TENANT, by: "ann", event_id: other.parse().unwrap(), payload: "{}", reason: None };
    quarantine::repair(&database.pool, &repair).await.unwrap().unwrap();
    shift("30 minutes").await;

    assert_eq!(database.claim(ONE, 9).await.len(), 2);
}

#[tokio::test]
async fn two_claimers_never_get_the_same_row() {
    let database = TestDatabase::fresh().await;
    database.submit_all(&(0..200).map(|n| of_user(&format!("user {}", n % 7), n)).collect::<Vec<_>>()).await;
    let everything = async |owner| {
        let mut claimed = Vec::new();
        for _ in 0..20 {
            claimed.extend(database.claim(owner, 10).await);
        }
        claimed
    };
    let (one, other) = tokio::join!(everything(ONE), everything(OTHER));
    let mut all: Vec<Leased> = [one, other].concat();
    all.extend(database.claim(ONE, 200).await);
    let distinct: HashSet<Uuid> = all.iter().map(|row| row.event_id).collect();
    assert_eq!((all.len(), distinct.len()), (200, 200));
    assert!(all.iter().all(|row| row.fence == Fence(1)));
}

#[tokio::test]
async fn rows_that_another_claimer_has_locked_are_skipped_without_waiting() {
    let database = TestDatabase::fresh().await;
    database.submit(3).await;
    database.execute("begin; select 1 from outbox_events order by event_id limit 2 for update").await;
    let claimed = database.claim(ONE, 9).await;
    database.execute("rollback").await;
    assert_eq!(claimed.len(), 1);
    assert_eq!(database.claim(ONE, 9).await.len(), 2);
}

#[tokio::test]
async fn a_released_row_is_due_again_after_its_delay_and_a_process_that_leaves_gives_all_up() {
    let database = TestDatabase::fresh().await;
    database.submit(2).await;
    let leased = database.claim(ONE, 2).await;
    let delay = Duration::from_secs(600);
    assert_eq!(release(&database.pool, &[unpublished(&leased[0], false)], delay).await.unwrap(), 1);
    let row = "select last_error, claimed_by, available_at > clock_timestamp() + interval '9 minutes', quarantined_at
               from outbox_events where last_error is not null";
    assert_eq!(database.row(row).await, "no ∅ t ∅");
    assert_eq!(database.claim(OTHER, 9).await, []);

    assert_eq!(release_all(&database.pool, OTHER).await.unwrap(), 0, "another's");
    assert_eq!(release_all(&database.pool, ONE).await.unwrap(), 1);
    assert_eq!(database.claim(OTHER, 9).await[0].event_id, leased[1].event_id);
}

#[tokio::test]
async fn events_of_one_submission_keep_their_order_while_an_earlier_one_is_leased() {
    let database = TestDatabase::fresh().await;
    for (aggregate, sequence) in [(7, 2), (7, 3), (8, 2)] {
        database.event(aggregate, sequence).await;
    }
    let first = database.claim_events(10).await;
    assert_eq!(places(&first), [(7, 2), (8, 2)]);
    assert_eq!(database.claim_events(10).await, [], "leased counts as unpublished");
    mark_published(&database.pool, &[published(&first[0])]).await.unwrap();
    assert_eq!(places(&database.claim_events(10).await), [(7, 3)]);
}

#[tokio::test]
async fn an_intent_that_waits_does_not_hold_up_events() {
    let database = TestDatabase::fresh().await;
    let attempt = database.judged(new_submission("1"), "Accepted").await;
    database.rejudge(attempt.submission).await;
    let claimed = database.claim_events(10).await;
    assert_eq!(claimed[0].event_type, "SubmissionJudged");
    assert_eq!(claimed[0].payload["sequence"], claimed[0].aggregate_sequence);
    assert_eq!(claimed[0].payload["verdict"], "accepted");
}

#[tokio::test]
async fn a_quarantined_event_holds_up_later_ones_of_its_submission_only() {
    let database = TestDatabase::fresh().await;
    for (aggregate, sequence) in [(7, 2), (7, 3), (8, 2), (8, 3)] {
        database.event(aggregate, sequence).await;
    }
    let first = database.claim_events(10).await;
    assert_eq!(places(&first), [(7, 2), (8, 2)]);
    release(&database.pool, &[unpublished(&first[0], true)], Duration::ZERO).await.unwrap();
    mark_published(&database.pool, &[published(&first[1])]).await.unwrap();
    assert_eq!(places(&database.claim_events(10).await), [(8, 3)]);

    database
        .execute("update outbox_events set quarantined_at = null, superseded_at = now() where last_error = 'no'")
        .await;
    assert_eq!(places(&database.claim_events(10).await), [(7, 3)], "given up by hand");
}

#[tokio::test]
async fn a_mark_does_not_wait_for_the_disk_and_what_follows_on_its_connection_does() {
    use diesel_async::RunQueryDsl;
    let database = TestDatabase::fresh().await;
    database.submit(1).await;
    let leased = database.claim(ONE, 1).await.remove(0);
    let pool = pool(&database.stores.database_url, 1);
    pool.get().await.unwrap().batch_execute("set synchronous_commit = on").await.unwrap();
    let published = Published { event_id: leased.event_id, fence: leased.fence, stream_id: "1-1".to_owned() };
    assert_eq!(mark_published(&pool, &[published]).await.unwrap(), 1);
    let setting = sql!("select current_setting('synchronous_commit')");
    let after: String = setting.get_result(&mut pool.get().await.unwrap()).await.unwrap();
    assert_eq!(after, "on", "a verdict might be next");
}
