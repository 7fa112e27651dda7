//! The actor Intake, on a real PostgreSQL. It runs on the test's thread, so it takes nothing from its queue
//! before the test waits.

use std::sync::Arc;
use std::time::Duration;

use actix::Arbiter;
use futures_util::future::{LocalBoxFuture, join_all};
use futures_util::{FutureExt, poll};
use judge_relay_api::Intake;
use judge_relay_store::db::pool::PoolOptions;
use judge_relay_store::delivery::submissions::{NewSubmission, Submitted};
use judge_relay_store::{Pool, StoreResult};
use judge_relay_supervision::Registry;

use super::PATIENCE;
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;
use crate::harness::wait::until_equal;

/// Inserts wait while the test holds the lock. A lock on the table would do, but a submission waits for that only briefly.
const CLOSE_GATE: &str = "
    create function gate() returns trigger language plpgsql set lock_timeout = 0
    as 'begin perform pg_advisory_xact_lock_shared(-1); return null; end';
    create trigger gate before insert on submissions execute function gate();
    select pg_advisory_lock(-1)";
const OPEN_GATE: &str = "select pg_advisory_unlock(-1)";
const KEYS: &str = "select string_agg(idempotency_key, ' ' order by idempotency_key) from submissions";

fn start(database: &TestDatabase, connections: u32, limit: Duration) -> Intake {
    // Nothing but the statement's own limit ends its wait for a key.
    let options =
        PoolOptions { application_name: "intake", size: connections, connect_limit: PATIENCE, statement_limit: limit };
    let pool = Pool::new(&database.stores.database_url, &options).expect("a pool");
    let mut actor = Intake::actor();
    let intake = Intake::new(pool, Arc::default(), limit, &mut actor);
    actor.start(&Arbiter::current(), &Registry::new(|_, _| {}), PATIENCE).expect("a sound policy");
    intake
}

type Call<'a> = LocalBoxFuture<'a, StoreResult<Submitted>>;

/// Queues a submission whose user has the name of its key.
async fn queue<'a>(intake: &'a Intake, tenant: &'a str, key: &str) -> Call<'a> {
    let item = Arc::new(NewSubmission { user_id: key.to_owned(), ..new_submission(key) });
    let mut call = async move { Ok(intake.submit(tenant, &[item]).await?.remove(0).submitted) }.boxed_local();
    assert!(poll!(&mut call).is_pending());
    call
}

async fn queue_all<'a>(intake: &'a Intake, keys: impl IntoIterator<Item = impl ToString>) -> Vec<Call<'a>> {
    let mut calls = Vec::new();
    for key in keys {
        calls.push(queue(intake, "judge", &key.to_string()).await);
    }
    calls
}

async fn are_new(calls: Vec<Call<'_>>) -> Vec<bool> {
    let outcomes = tokio::time::timeout(PATIENCE, join_all(calls)).await.expect("all are answered");
    outcomes.into_iter().map(|outcome| matches!(outcome, Ok(Submitted::New))).collect()
}

async fn until_at_gate(database: &TestDatabase) {
    let waiting =
        "select count(*) from pg_stat_activity where datname = current_database() and wait_event = 'advisory'";
    until_equal(waiting, "1", async || database.row(waiting).await).await;
}

#[actix::test]
async fn a_caller_that_leaves_cancels_no_statement() {
    let database = TestDatabase::fresh().await;
    database.execute(CLOSE_GATE).await;
    let intake = start(&database, 1, PATIENCE * 10);
    let mut begun = queue_all(&intake, ["begun-left", "begun-stays"]).await;
    until_at_gate(&database).await;
    let mut queued = queue_all(&intake, ["queued-left", "queued-stays"]).await;
    drop((begun.remove(0), queued.remove(0)));
    database.execute(OPEN_GATE).await;
    begun.append(&mut queued);
    assert_eq!(are_new(begun).await, [true, true]);
    assert_eq!(database.row(KEYS).await, "begun-left begun-stays queued-stays");
}

#[actix::test]
async fn another_tenant_overtakes_a_flood() {
    let database = TestDatabase::fresh().await;
    let intake = start(&database, 1, PATIENCE * 10);
    let mut calls = queue_all(&intake, 0..129).await;
    calls.push(queue(&intake, "other", "last").await);
    assert!(!are_new(calls).await.contains(&false));
    let statements = "select string_agg(rows || ' ' || tenants, ', ' order by rows desc)
                      from (select count(*) as rows, count(distinct tenant) as tenants
                            from submissions group by xmin::text) statement";
    assert_eq!(database.row(statements).await, "128 2, 2 1");
}

/// `enqueue()` has taken the keys in a transaction that the judge has not ended yet.
#[actix::test]
async fn a_held_key_does_not_hold_up_the_others() {
    let database = TestDatabase::fresh().await;
    database.execute("begin").await;
    for key in ["held", "held too"] {
        let row = "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
                   values (gen_random_uuid(), 'judge', '{}', 'u', 'p', 'default')";
        database.execute(&row.replace("{}", key)).await;
    }
    let intake = start(&database, 8, PATIENCE * 10);
    let calls = queue_all(&intake, ["held", "held too", "free", "held", "free too"]).await;
    assert_eq!(are_new(calls).await, [false, false, true, false, true]);
    database.execute("commit").await;
}

#[actix::test]
async fn new_statements_run_while_a_held_key_is_isolated() {
    let database = TestDatabase::fresh().await;
    let hold = "begin; insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
                values (gen_random_uuid(), 'judge', '0', 'u', 'p', 'default')";
    database.execute(hold).await;
    let intake = start(&database, 1, PATIENCE * 10);
    let mut calls = queue_all(&intake, 0..129).await;
    assert_eq!(are_new(calls.split_off(128)).await, [true]);
    assert!(poll!(&mut calls[0]).is_pending(), "the first statement's isolation needs seven more timeouts");
    assert_eq!(are_new(calls).await.iter().filter(|is_new| !**is_new).count(), 1);
    database.execute("commit").await;
}

#[actix::test]
async fn a_blocked_statement_does_not_hold_up_the_next() {
    let database = TestDatabase::fresh().await;
    let only_one = CLOSE_GATE
        .replace("return null", "return new")
        .replace("on submissions execute", "on submissions for each row when (new.user_id = 'blocked') execute");
    database.execute(&only_one).await;
    let intake = start(&database, 2, PATIENCE * 10);
    let blocked = queue_all(&intake, ["blocked"]).await;
    until_at_gate(&database).await;
    assert_eq!(are_new(queue_all(&intake, ["free"]).await).await, [true]);
    database.execute(OPEN_GATE).await;
    assert_eq!(are_new(blocked).await, [true]);
}

#[actix::test]
async fn a_refused_submission_fails_alone() {
    let database = TestDatabase::fresh().await;
    let refuse = "create function refuse() returns trigger language plpgsql as
                  $$ begin if new.user_id = 'refused' then raise 'not this one'; end if; return new; end $$;
                  create trigger refuse before insert on submissions for each row execute function refuse()";
    database.execute(refuse).await;
    let intake = start(&database, 2, PATIENCE * 10);
    let calls = queue_all(&intake, ["first", "second", "good", "refused", "better"]).await;
    assert_eq!(are_new(calls).await, [true, true, true, false, true]);
    assert_eq!(database.row(KEYS).await, "better first good second");
}
