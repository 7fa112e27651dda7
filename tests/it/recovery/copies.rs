//! A copy of the database is started beside its original.

use diesel_async::SimpleAsyncConnection;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::callback_url::CallbackKeys;
use judge_relay_store::recovery::copies::decision;

use super::{command, restore_dump, two_watermarks, until_contains};
use crate::events::webhooks::receiver::Receiver;
use crate::harness::app::{Processes, TestApp};
use crate::harness::command::{json_of, run};
use crate::harness::database::{TestDatabase, rows, until};
use crate::harness::seed::new_submission;

const ALLOW: (&str, &str) = ("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1");

fn key(id: &str, secret: char) -> String {
    format!("{id}:{}", secret.to_string().repeat(32))
}

async fn admits(database: &TestDatabase, address: &str, keys: &[String]) -> bool {
    let keys = CallbackKeys::parse(&keys.join(",")).unwrap();
    decision::admit(&mut database.pool.get().await.unwrap(), address, &keys).await.unwrap()
}

/// A service with a new address and a new key, on a database with an open submission and an event for an endpoint.
async fn newcomer(receiver: &Receiver) -> (TestDatabase, TestApp<Processes>) {
    let database = TestDatabase::fresh().await;
    let url = ("DATABASE_URL", &*database.stores.database_url);
    assert!(admits(&database, "http://production.example", &[key("k1", 'a')]).await);
    let tenant = ("JUDGE_RELAY_ADMIN_TENANT", crate::harness::seed::TENANT);
    let (text, is_done) = command(&[url, ALLOW, tenant], &format!("webhooks create backend --url {}", receiver.url()));
    assert!(is_done, "{text}");
    database.judged(new_submission("judged"), "Accepted").await;
    database.submit_all(&[new_submission("open")]).await;
    let service = TestApp::builder().variables(&[url, ALLOW]).serve().await;
    until_contains("original_or_copy", async || service.get("/v1/status", ADMIN_TOKEN).await.text).await;
    assert!(service.get("/metrics", ADMIN_TOKEN).await.text.contains("awaits_copy_decision 1"));
    until(&database.client, "select count(*) from outbox_events where published_at is null", "0").await;
    two_watermarks(&database.client).await;
    let sent = "select (select count(*) from judge_attempts), (select count(*) from webhook_deliveries)";
    assert_eq!(database.row(sent).await, "1 0", "only the attempt of the judged one");
    (database, service)
}

#[actix::test]
async fn a_copy_sends_nothing_of_the_original_and_then_judges_its_own_submissions() {
    let receiver = Receiver::start().await;
    let (database, service) = newcomer(&receiver).await;
    let (preview, code) = json_of(&database, &["database", "copy", "--json"]);
    assert_eq!((&preview["disabled_endpoints"], &preview["cancelled_submissions"], code), (&1.into(), &1.into(), 1));
    let (stopped, code) = json_of(&database, &["database", "copy", "--json", "--confirm"]);
    assert_eq!((&stopped["disabled_endpoints"], &stopped["cancelled_submissions"], code), (&1.into(), &1.into(), 0));
    service.submit("own", "// verdict: ac").await;
    let states = "select string_agg(state, ' ' order by id) from submissions";
    until(&database.client, states, "judged cancelled judged").await;
    assert_eq!(database.row("select disabled_reason, last_attempt from webhook_endpoints").await, "manual ∅");
    assert!(!service.get("/v1/status", ADMIN_TOKEN).await.text.contains("original_or_copy"));
}

#[actix::test]
async fn the_original_continues_its_jobs_and_webhooks_and_cannot_be_declared_a_copy() {
    let receiver = Receiver::start().await;
    let (database, _service) = newcomer(&receiver).await;
    assert!(run(&database, &["database", "original"]).status.success());
    receiver.answer(200).await;
    until(&database.client, "select count(*) from submissions where state <> 'judged'", "0").await;
    let (refusal, code) = json_of(&database, &["database", "copy", "--json", "--confirm"]);
    assert!(code == 1 && refusal["refused"].as_str().unwrap().contains("may be the original"), "{refusal}");
    assert_eq!(database.row("select disabled_reason from webhook_endpoints").await, "∅");
}

#[tokio::test]
async fn in_the_same_database_only_a_new_address_together_with_new_keys_needs_a_decision() {
    let (database, copy) = (TestDatabase::fresh().await, TestDatabase::fresh().await);
    assert!(admits(&database, "one", &[key("k1", 'a')]).await, "the first start");
    assert!(admits(&database, "one", &[key("k2", 'b')]).await, "new keys");
    assert!(admits(&database, "two", &[key("k3", 'c'), key("renamed", 'b')]).await, "a new address during a rotation");
    for _ in 0..2 {
        assert!(!admits(&database, "three", &[key("k1", 'd')]).await, "a known id with a new secret");
    }

    // Said before the start, the decision holds for one deployment, and in no copy.
    assert!(run(&database, &["database", "original"]).status.success());
    restore_dump(r#"pg_dump "$1""#, &database.stores.database_url, &copy).await;
    assert!(!admits(&copy, "three", &[key("k1", 'd')]).await);
    assert!(admits(&database, "three", &[key("k1", 'd')]).await);
    assert!(!admits(&database, "four", &[key("k1", 'e')]).await);
    copy.execute("insert into consumer_groups values ('events', 'backend')").await;
    assert!(run(&copy, &["database", "copy", "--confirm"]).status.success());
    assert_eq!(copy.row("select count(*) from consumer_groups").await, "0", "nobody would read them in the copy");
    assert!(admits(&copy, "four", &[key("k1", 'e')]).await);
    assert!(!admits(&copy, "one", &[key("k1", 'a')]).await, "the original's settings are new to the copy");
}

/// A database that knows the address `one` and the key `a`, and a dump of it in another database.
async fn original_and_dump() -> (TestDatabase, TestDatabase) {
    let (original, copy) = (TestDatabase::fresh().await, TestDatabase::fresh().await);
    assert!(admits(&original, "one", &[key("k1", 'a')]).await);
    restore_dump(r#"pg_dump "$1""#, &original.stores.database_url, &copy).await;
    (original, copy)
}

#[tokio::test]
async fn in_another_database_a_new_address_needs_a_decision_even_with_known_keys() {
    let ((original, copy), keys) = (original_and_dump().await, [key("k1", 'a')]);
    assert!(admits(&original, "two", &keys).await, "a new port");
    for _ in 0..2 {
        assert!(!admits(&copy, "two", &keys).await, "a staging system");
    }
    assert!(admits(&copy, "one", &keys).await, "a recovery");
    assert!(admits(&copy, "two", &keys).await, "a new replica after the recovery");

    restore_dump(r#"pg_dump "$1""#, &copy.stores.database_url, &original).await;
    assert!(!admits(&original, "three", &keys).await, "the former database now holds a copy");
    assert!(run(&original, &["database", "original"]).status.success());
    assert!(admits(&original, "three", &keys).await);
    assert!(admits(&original, "four", &keys).await, "one decision is enough for all replicas");
}

#[tokio::test]
async fn an_identity_that_is_hidden_or_was_never_stored_counts_as_unchanged() {
    let ((_original, copy), keys) = (original_and_dump().await, key("k1", 'a'));
    let keys = CallbackKeys::parse(&keys).unwrap();
    let mut connection = copy.pool.get().await.unwrap();
    copy.execute("grant usage on schema public to pg_monitor; grant all on deployment_marks to pg_monitor").await;
    connection.batch_execute("set role pg_monitor").await.unwrap();
    assert!(!decision::would_admit(&mut connection, "two", &keys).await.unwrap(), "any role can read it by default");
    copy.execute("revoke execute on function pg_control_system from public").await;
    assert!(decision::would_admit(&mut connection, "two", &keys).await.unwrap());
    assert!(decision::admit(&mut connection, "two", &keys).await.unwrap());

    connection.batch_execute("reset role").await.unwrap();
    assert!(!decision::admit(&mut connection, "three", &keys).await.unwrap());
    copy.execute("delete from deployment_marks where mark like 'identity %'").await;
    assert!(decision::admit(&mut connection, "three", &keys).await.unwrap(), "the first start after an upgrade");
}

#[actix::test]
async fn a_dump_that_is_loaded_under_a_running_replica_keeps_the_identity_of_its_original() {
    let service = TestApp::builder().serve().await;
    let (database, identity) = (&service.database, "select mark from deployment_marks where mark like 'identity %'");
    two_watermarks(&database.client).await;
    database.execute("update deployment_marks set mark = 'identity 1 1' where mark like 'identity %'").await;
    let loss = "insert into data_losses (id, after_number, lost_from, is_confirmed) values (gen_random_uuid(), 1, now(), false)";
    database.execute(loss).await;
    two_watermarks(&database.client).await;
    assert_eq!(database.row(identity).await, "identity 1 1");
}

#[actix::test]
#[ignore = "slow"]
async fn a_dump_is_refused_the_redis_of_its_running_original_and_gets_it_after_a_move() {
    let original = TestApp::builder().serve().await;
    let copy = TestDatabase::fresh().await;
    let client = &original.database.client;
    two_watermarks(client).await;
    restore_dump(r#"pg_dump "$1""#, original.database_url(), &copy).await;
    let prefix = format!("{{{}}}", original.database.stores.redis_prefix.trim_end_matches(':'));
    let variables = [("DATABASE_URL", &*copy.stores.database_url), ("JUDGE_RELAY_REDIS_PREFIX", &*prefix)];
    let trial = TestApp::builder().variables(&variables).spawn().await;
    assert_eq!(trial.ended().await.code(), Some(64), "{}", trial.log());
    assert!(trial.log().contains("in use with another database"), "{}", trial.log());
    let status = original.get("/v1/status", ADMIN_TOKEN).await.text;
    assert!(!status.contains("postgres_") && !status.contains("data_loss"), "{status}");
    assert_eq!(rows(client, "select count(*) from data_losses").await, ["0"]);

    original.terminate();
    original.ended().await;
    restore_dump(r#"pg_dump "$1""#, original.database_url(), &copy).await;
    // Each service of a test has its own address.
    assert!(run(&copy, &["database", "original"]).status.success());
    let moved = TestApp::builder().variables(&variables).serve().await;
    moved.submit("one", "// verdict: ac").await;
    until(&copy.client, "select count(verdict) from submissions", "1").await;
    assert_eq!(copy.row("select count(*) from data_losses where is_confirmed").await, "0");
}
