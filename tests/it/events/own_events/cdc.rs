//! The manual's set-up, read with PostgreSQL's `pgoutput` as a connector does. Debezium itself is not run.

use std::collections::HashSet;
use std::process::Command;

use judge_relay_store::db::migrations;
use serde_json::Value;
use tokio_postgres::Client;

use super::{events, logical_server};
use crate::harness::database::{connect, rows};

const CREATE_SLOT: &str = "select pg_create_logical_replication_slot('connector', 'pgoutput')";

/// Runs the manual's script, and returns the connector's configuration.
fn set_up(service_url: &str, admin_url: &str) -> Value {
    let script =
        include_str!("../../../../docs/guides/cdc.md").split("```").nth(1).unwrap().strip_prefix("sh").unwrap();
    let directory = tempfile::tempdir().unwrap();
    let urls = [("DATABASE_URL", service_url), ("ADMIN_URL", admin_url)];
    let output = Command::new("bash").args(["-ec", script]).envs(urls).current_dir(&directory).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&std::fs::read(directory.path().join("connector.json")).unwrap()).unwrap()
}

/// Commits `sql`, and does the work of EventLogWriter.
async fn logged(client: &Client, sql: &str) {
    for sql in [sql, "select forward_own_events(100)", "select append_event_log(100, true)"] {
        rows(client, sql).await;
    }
}

/// The values of an Insert message. After the header, each is `t`, a length and the text.
fn values(message: &[u8]) -> Vec<&str> {
    let (mut rest, mut values) = (&message[8..], Vec::new());
    while let [b't', a, b, c, d, tail @ ..] = rest {
        let (value, after) = tail.split_at(u32::from_be_bytes([*a, *b, *c, *d]) as usize);
        values.push(str::from_utf8(value).unwrap());
        rest = after;
    }
    values
}

#[derive(Default)]
struct Consumer {
    inbox: HashSet<String>,
    applied: Vec<String>,
    duplicates: usize,
}

impl Consumer {
    fn receive(&mut self, id: &str, name: String) {
        if self.inbox.insert(id.to_owned()) { self.applied.push(name) } else { self.duplicates += 1 }
    }

    /// Reads everything after the confirmed position, and returns the position of the last commit.
    async fn read(&mut self, client: &Client) -> String {
        let sql = "select lsn::text, data from pg_logical_slot_peek_binary_changes(
                       'connector', null, null, 'proto_version', '1', 'publication_names', 'judge_relay_events')";
        let messages = client.query(sql, &[]).await.unwrap();
        for message in messages.iter().map(|row| row.get::<_, &[u8]>(1)) {
            match message[0] {
                b'I' => {
                    let values = values(message);
                    assert_eq!([values[3], values[5], values[6]], ["order", "Changed", "{}"]);
                    self.receive(values[1], [values[4], values[7]].concat());
                }
                b'R' => {
                    for column in ["id", "aggregatetype", "aggregateid", "type", "payload"] {
                        assert!(String::from_utf8_lossy(message).contains(&format!("\0{column}\0")), "{column}");
                    }
                }
                kind => assert!(b"BC".contains(&kind), "not an insert: {}", kind as char),
            }
        }
        messages.last().unwrap().get(0)
    }
}

#[tokio::test]
async fn a_connector_gets_every_event_in_order_across_late_commits_restarts_and_a_dropped_slot() {
    let mut server = logical_server().await;
    let (client, late) = (connect(&server.url()).await, connect(&server.url()).await);
    set_up(&server.url(), &server.url());
    rows(&client, CREATE_SLOT).await;
    let mut consumer = Consumer::default();

    rows(&late, &format!("begin; {}", events("late", 2))).await;
    logged(&client, &format!("begin; {} rollback", events("never", 1))).await;
    logged(&client, &events("a", 2)).await;
    let position = consumer.read(&client).await;
    rows(&client, &format!("select pg_replication_slot_advance('connector', '{position}')")).await;
    logged(&late, "commit").await;
    consumer.read(&client).await;
    assert_eq!((&*consumer.applied.join(" "), consumer.duplicates), ("a1 a2 late1 late2", 0));

    // The last two events were not confirmed.
    rows(&client, "checkpoint").await;
    server.kill().unwrap();
    server.start_again().unwrap();
    let client = connect(&server.url()).await;
    logged(&client, &(events("a", 1) + "delete from event_log where position = 1")).await;
    consumer.read(&client).await;
    assert_eq!((&*consumer.applied.join(" "), consumer.duplicates), ("a1 a2 late1 late2 a3", 2));

    rows(&client, "select pg_drop_replication_slot('connector')").await;
    logged(&client, &events("a", 1)).await;
    rows(&client, CREATE_SLOT).await;
    logged(&client, &events("a", 1)).await;
    for row in
        client.query("select id::text, aggregateid || sequence from event_log order by position", &[]).await.unwrap()
    {
        consumer.receive(row.get(0), row.get(1));
    }
    logged(&client, &events("a", 1)).await;
    consumer.read(&client).await;
    assert_eq!((&*consumer.applied.join(" "), consumer.duplicates), ("a1 a2 late1 late2 a3 a4 a5 a6", 7));
}

#[tokio::test]
async fn in_a_shared_database_the_connector_may_read_our_table_and_no_name_becomes_a_topic() {
    // Its `public.event_log` stands for a table of the back end.
    let server = logical_server().await;
    let url = |role: &str| server.url().replacen("//postgres", &format!("//{role}"), 1);
    let shared = "create role judge_relay login; create schema judge_relay authorization judge_relay";
    rows(&connect(&server.url()).await, shared).await;
    migrations::run(&url("judge_relay")).await.unwrap();
    let config = set_up(&url("judge_relay"), &server.url());
    let (service, connector) = (connect(&url("judge_relay")).await, connect(&url("debezium")).await);
    rows(&connector, CREATE_SLOT).await;
    logged(&service, &events("a", 1)).await;

    assert_eq!(config["table.include.list"], "judge_relay.event_log");
    let snapshot = config["snapshot.select.statement.overrides.judge_relay.event_log"].as_str().unwrap();
    assert_eq!(rows(&connector, snapshot).await.len(), 1);
    let mut consumer = Consumer::default();
    consumer.read(&connector).await;
    assert_eq!(consumer.applied, ["a1"]);
    assert_eq!(config["transforms.outbox.route.topic.replacement"], "judge-relay.events");
}
