//! Webhooks. Requests go only to receivers that a test has started. Other addresses appear only where nothing can send.

mod addresses;
mod api;
mod certificates;
mod client;
pub mod receiver;
mod service;
mod steps;
mod tenants;
mod upgrade;

use tokio_postgres::Client;

use self::receiver::Receiver;
use crate::harness::database::rows;

/// Logs events with names such as `a1`: the letter is the aggregate, and the whole name is the type.
async fn log_events(database: &Client, tenant: &str, names: &str) {
    let sql = format!(
        "insert into event_log_queue (id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version, occurred_at)
         select gen_random_uuid(), '{tenant}', 'order', left(name, 1), name, '{{\"n\": 12345678901234567890.10, \"text\": \"张三\"}}', 1, 1, clock_timestamp()
         from unnest(string_to_array('{names}', ' ')) as name"
    );
    rows(database, &sql).await;
    rows(database, "select append_event_log(10000, true)").await;
}

#[actix::test]
async fn a_failed_event_is_sent_again_before_the_next() {
    let app = service::start().await;
    let receiver = Receiver::start().await;
    service::run(&app, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    log_events(&app.database.client, "default", "a1 a2").await;
    let failed = receiver.answer(500).await;
    let repeated = receiver.answer(200).await;
    let next = receiver.answer(200).await;
    assert_eq!(failed.event["type"], "a1");
    assert_eq!(repeated.event["id"], failed.event["id"]);
    assert_eq!(next.event["type"], "a2");
}

#[test]
fn a_judge_on_mariadb_applies_each_verdict_once_and_in_order_while_everything_is_killed() {
    let (_, faults) = crate::lab::drill::clean(&["webhooks", "--short", "--count", "60", "--duration", "3"]);
    assert_eq!(faults.len(), 3, "{faults:?}");
}
