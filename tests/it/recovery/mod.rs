//! Stores that lose data, refuse writes or are changed by hand: what is repaired, and what people are told.
//! Also the actors that recover lost work, each at its boundary.

mod copies;
mod data_loss;
mod diagnosis;
mod full_redis;
mod groups_behind;
mod interleaving;
mod manual_redis_changes;
mod metrics;
mod moves;
mod pel_reaper;
mod promotions;
pub mod reconciler;
mod redis_is_disposable;
mod split_redis;
mod stream_losses;

use std::sync::Arc;

use judge_relay::actors::delivery::stream_publisher;
use judge_relay::actors::{Engine, PublishBatch};
use judge_relay_lab::variables::variables_for;
use judge_relay_operations::reports::status::{Facts, Notice};
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::outbox;
use judge_relay_store::operator::dead_letters::TenantScope;
use redis::FromRedisValue;
use redis::streams::StreamRangeReply;

use crate::harness::database::{TestDatabase, rows, until};
use crate::harness::engine::PATIENCE;
use crate::harness::process::{config, engine};
use crate::harness::stores::connect_redis;
use crate::harness::wait::until_contains;

/// A replica without loops and without a controller.
fn replica(database_url: &str, redis_url: &str) -> Arc<Engine> {
    engine(&Arc::new(config(&variables_for(database_url, redis_url, "http://127.0.0.1:1", 1))))
}

/// Sends a command to the Redis of this replica, as an operator would.
async fn redis_command<T: FromRedisValue>(engine: &Engine, command: &str) -> T {
    let mut connection = connect_redis(engine.config.redis_url.expose()).await.unwrap();
    let words: Vec<&str> = command.split(' ').collect();
    redis::cmd(words[0]).arg(&words[1..]).query_async(&mut connection).await.unwrap()
}

/// The event ids in the stream, sorted, with repetitions.
async fn events_in_stream(engine: &Engine) -> Vec<String> {
    let all: StreamRangeReply =
        redis_command(engine, &format!("XRANGE {} - +", engine.streams.key(&Destination::EVENTS))).await;
    let mut ids: Vec<String> = all.ids.iter().map(|entry| entry.get("event_id").unwrap()).collect();
    ids.sort();
    ids
}

async fn events_in_table(database: &TestDatabase) -> Vec<String> {
    database.rows("select event_id from outbox_events where destination = 'events' order by 1").await
}

/// The status's notices about events that consumers haven't received.
pub async fn stored_notices(database: &TestDatabase) -> Vec<Notice> {
    let whose = TenantScope { tenant: "default", include_unowned: true };
    let mut notices = Facts::read(&database.pool, whose, Some(0.0)).await.unwrap().problems();
    notices.retain(|notice| ["resend_waiting", "events_missed", "own_events_expired"].contains(&notice.code.as_str()));
    notices
}

/// Has this replica publish all waiting events; returns how many it published.
async fn publish_events(database: &TestDatabase, engine: &Engine) -> usize {
    database.execute("update outbox_events set available_at = clock_timestamp() where published_at is null").await;
    let rows = outbox::claim_events(&engine.pool, engine.instance, PATIENCE, 500).await.unwrap();
    let batch = PublishBatch { rows, claimed_at: tokio::time::Instant::now(), lease: PATIENCE };
    stream_publisher::publish(&stream_publisher::Resources::of(engine), batch).await.published
}

/// Runs a command with these variables; returns its output and whether it succeeded.
fn command(variables: &[(&str, &str)], arguments: &str) -> (String, bool) {
    let mut program = std::process::Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    let output = program.args(arguments.split(' ')).env_clear().envs(variables.iter().copied()).output().unwrap();
    (String::from_utf8([output.stdout, output.stderr].concat()).unwrap(), output.status.success())
}

/// Replaces a database with a dump of another. `dump` is a shell command that gets the source as `$1`.
async fn restore_dump(dump: &str, from: &str, to: &TestDatabase) {
    to.execute("drop schema public cascade; create schema public").await;
    let script = format!(r#"set -o pipefail; {dump} | psql -Xq -v ON_ERROR_STOP=1 "$2""#);
    let output = std::process::Command::new("bash")
        .args(["-c", &script, "bash", from, &to.stores.database_url])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// Waits until the replicas on this database have written two more watermarks, which takes them through all their polls.
async fn two_watermarks(client: &tokio_postgres::Client) {
    let newest = rows(client, "select coalesce(max(number), 0) from watermarks").await.remove(0);
    until(client, &format!("select max(number) >= {newest} + 2 from watermarks"), "t").await;
}
