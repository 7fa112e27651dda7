//! `publish()`: transactions, sequence numbers, rules and rights.

use futures_util::future::join_all;
use uuid::Uuid;

use super::events;
use crate::harness::database::{TestDatabase, connect, rows, until};

/// `ok`, or the SQLSTATE and the message.
async fn outcome(database: &TestDatabase, arguments: &str) -> String {
    let result = database.client.simple_query(&format!("select publish({arguments})")).await;
    let error = result.as_ref().err().map(|error| error.as_db_error().unwrap());
    error.map_or("ok".to_owned(), |error| format!("{} {}", error.code().code(), error.message()))
}

#[tokio::test]
async fn rollbacks_and_repeated_keys_leave_no_event_and_no_gap() {
    let database = TestDatabase::fresh().await;
    let publisher = async |_| {
        let client = connect(&database.stores.database_url).await;
        for key in 0..10 {
            rows(&client, &format!("begin; {} rollback", events("a", 2))).await;
            rows(&client, &events("a", 1)).await;
            rows(&client, &format!("select publish('order', 'a', 'Keyed', '{{}}', 'tenant', 1, '{key}')")).await;
        }
    };
    join_all((0..4).map(publisher)).await;
    assert_eq!(database.row("select count(*), max(sequence) from own_events").await, "50 50");
    for other in ["'order', 'a', 'Keyed', '{}', 'other', 1, '0'", "'user', 'a', 'T', '{}', 'tenant'"] {
        let id = database.row(&format!("select publish({other})")).await;
        assert_eq!(database.row(&format!("select sequence from own_events where event_id = '{id}'")).await, "1");
    }
    assert!(outcome(&database, "'order', 'a', 'Keyed', '{}', 'tenant', 2, '0'").await.starts_with("23505"));
}

#[tokio::test]
async fn the_first_event_of_an_aggregate_locks_it_until_the_transaction_ends() {
    let database = TestDatabase::fresh().await;
    let (first, second) = tokio::join!(connect(&database.stores.database_url), connect(&database.stores.database_url));
    for (order, expected) in [("commit", "2"), ("rollback", "1")] {
        let publish = events(order, 1);
        rows(&first, &format!("begin; {publish}")).await;
        let (id, _) = tokio::join!(rows(&second, &publish), async {
            let waiting =
                "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
            until(&database.client, waiting, "1").await;
            rows(&first, order).await
        });
        assert_eq!(
            database.row(&format!("select sequence from own_events where event_id = '{}'", id[0])).await,
            expected
        );
    }
}

#[tokio::test]
async fn ids_and_payloads_may_have_the_types_that_drivers_send() {
    let database = TestDatabase::fresh().await;
    let uuid = format!("'{}'::uuid", Uuid::max());
    for id in ["'007'", "'007'::text", "'007'::varchar", "7::smallint", "7", "7::bigint", "7::numeric", &uuid] {
        for cast in ["", "::text", "::varchar", "::json", "::jsonb"] {
            let arguments = format!("'order'::varchar, {id}, 'T', '{{\"a\":1}}'{cast}, schema_version => 2::smallint");
            assert_eq!(outcome(&database, &arguments).await, "ok", "{arguments}");
        }
    }
    let stored = "select left(aggregate_id, 9), max(sequence), payload, schema_version from own_events group by 1, 3, 4 order by 1";
    assert_eq!(
        database.rows(stored).await,
        [r#"007 15 {"a": 1} 2"#, r#"7 20 {"a": 1} 2"#, r#"ffffffff- 5 {"a": 1} 2"#]
    );
}

#[tokio::test]
async fn each_limit_is_exact_and_its_error_names_the_argument() {
    let database = TestDatabase::fresh().await;
    let nested = |levels| format!("'o', 1, 'T', repeat('{{\"a\":', {levels}) || '1' || repeat('}}', {levels})");
    for (arguments, expected) in [
        ("'o', 1, 'T', jsonb_build_object('a', repeat('x', 65527))", "ok"),
        (
            "'o', 1, 'T', jsonb_build_object('a', repeat('é', 32764))",
            "22023 payload must have at most 65536 bytes (it has 65537)",
        ),
        (&nested(32), "ok"),
        (&nested(33), "22023 payload must be nested"),
        (&nested(100_000), "22023 payload must be JSON"),
        ("'o', 1, 'T', '{'", "22023 payload must be JSON"),
        (r#"'o', 1, 'T', '{"a": "\u0000"}'"#, "22023 payload must be JSON"),
        (r#"'o', 1, 'T', '{"a": [1e309]}'"#, "22023 payload must have no number"),
        ("'o', 1, 'T', '[]'", "22023 payload must be a JSON object"),
        ("'o', 1, 'T', null", "22023 payload must be given"),
        ("'o', repeat('é', 128), 'T', '{}'", "ok"),
        ("'o', repeat('é', 129), 'T', '{}'", "22023 aggregate_id must have at most 128"),
        (
            "'submission', null, 'T', '{}'",
            "22023 aggregate_id must not be empty; aggregate_type must not be submission",
        ),
        (r"'o', 1, E'a\n', '{}'", "22023 event_type must not hold control"),
        ("'o', 1, 'T', '{}', '~shadow:a'", "22023 tenant"),
        ("'o', 1, 'T', '{}', null", "22023 tenant"),
        ("'o', 1, 'T', '{}', schema_version => 0", "22023 schema_version"),
        ("'o', 1, 'T', '{}', idempotency_key => ''", "22023 idempotency_key"),
    ] {
        let found = outcome(&database, arguments).await;
        assert!(found.starts_with(expected), "{arguments}: {found}");
    }
    for name in
        "JudgeRequested SubmissionJudging SubmissionJudged SubmissionParked submissioncancelled WebhookTest".split(' ')
    {
        assert!(outcome(&database, &format!("'o', 1, '{name}', '{{}}'")).await.contains("reserved"), "{name}");
    }
}

#[tokio::test]
async fn a_role_needs_the_grant_and_keeps_to_its_tenants() {
    let database = TestDatabase::fresh().await;
    let role = format!("role_{}", Uuid::new_v4().simple());
    let grant =
        include_str!("../../../../docs/guides/own-events.md").lines().find(|line| line.starts_with("grant ")).unwrap();
    for (change, expected) in [
        (format!("create role {role}"), ["42501", "42501"]),
        (grant.replace("judge", &role), ["42501", "ok"]),
        (format!("insert into enqueue_bindings values ('{role}', 'own')"), ["ok", "42501"]),
    ] {
        database.execute(&format!("reset session authorization; {change}; set session authorization {role}")).await;
        for (tenant, expected) in ["own", "default"].into_iter().zip(expected) {
            let found = outcome(&database, &format!("'o', 1, 'T', '{{}}'::jsonb, '{tenant}'")).await;
            assert!(found.starts_with(expected), "{change}, {tenant}: {found}");
        }
    }
    let inner = database.client.simple_query("select write_own_event('o', '1', 'T', '{}', 'foreign', 1, null)").await;
    assert_eq!(inner.unwrap_err().code().unwrap().code(), "42501");
}
