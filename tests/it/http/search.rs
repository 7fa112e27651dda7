//! The search by parts of an id: how much it reads, and how it continues.

use std::collections::BTreeSet;

use diesel_async::RunQueryDsl;
use judge_relay_store::db::sql::sql;
use judge_relay_store::reports::selection::look_up;
use serde_json::json;
use tokio_postgres::Client;

use super::{ADMIN, CLIENT, STRANGER, api, rights};
use crate::harness::command::run;
use crate::harness::database::{TestDatabase, pool, rows};
use crate::harness::socket::session_of;

/// Submissions whose ids begin with `prefix`. The oldest `with_attempts` have an attempt and an event whose ids begin with `0bbbbb`.
async fn seed(database: &Client, tenant: &str, prefix: &str, count: usize, with_attempts: usize) {
    let sql = format!(
        "with made as (
             insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
             select ('{prefix}' || lpad(n::text, 26, '0'))::uuid, '{tenant}', n, 'u', 'p', 'default'
             from generate_series(1, {count}) n returning id
         ), oldest as (
             select id, ('0bbbbb' || left(md5(id::text), 26))::uuid as other from made order by id limit {with_attempts}
         ), attempts as (
             insert into judge_attempts (judge_id, submission_id, generation, deadline_at) select other, id, 1, clock_timestamp() from oldest
         )
         insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload)
         select other, id, 1, 1, 'judge:default', 'JudgeRequested', 'submit', '{{}}' from oldest"
    );
    rows(database, &sql).await;
}

#[actix::test]
async fn a_search_that_stops_at_its_limit_says_so_and_continues_without_gaps() {
    let scene = api().await;
    seed(&scene.database.client, "judge", "0aaaaa", 2_500, 300).await;
    for (text, expected) in [("0bbbbb", 300), ("0aaaaa", 2_500)] {
        let mut page = scene.get(&format!("/v1/submissions?q={text}&limit=150"), CLIENT).await.json();
        assert_eq!(page["search_incomplete"], true);
        assert_eq!(page["items"][0].is_null(), text == "0bbbbb", "the first scan ends before the first attempt");
        let mut found = BTreeSet::new();
        loop {
            page["items"].as_array().unwrap().iter().for_each(|item| assert!(found.insert(item["id"].to_string())));
            let Some(next) = page["next_url"].as_str() else { break };
            page = scene.get(next, CLIENT).await.json();
        }
        assert_eq!((found.len(), page["search_incomplete"].as_bool()), (expected, None), "{text}");
        assert_eq!(scene.get(&format!("/v1/submissions:count?q={text}"), CLIENT).await.json()["is_exact"], false);
    }
    let page =
        scene.send("GET", "/dashboard/submissions?q=0bbbbb", "", &[("Cookie", &session_of(ADMIN))], "").await.text;
    // The dashboard continues by itself until the page is full.
    assert!(page.matches("<tr data-key").count() == 50 && page.contains("rel=\"next\""), "{page}");
}

#[actix::test]
async fn a_search_does_not_scan_another_tenant() {
    let database = TestDatabase::fresh().await;
    seed(&database.client, "small", "0aaaa0", 3, 3).await;
    seed(&database.client, "tenant", "0aaaaa", 3_000, 3_000).await;
    database.rows("analyze").await;
    // One connection in one transaction, whose own counters say what was read.
    let pool = pool(&database.stores.database_url, 1);
    sql!("begin").execute(&mut pool.get().await.unwrap()).await.unwrap();
    for (text, expected) in [("0bbbbb", 3), ("0aaaaa", 0)] {
        let found = look_up(&pool, "small", text, None).await.unwrap();
        assert_eq!((found.ids.len(), found.next), (expected, None));
    }
    let read = sql!(
        "select sum(pg_stat_get_xact_tuples_returned(oid))::bigint from pg_class where relname ~ '^(submissions|judge_attempts|outbox_events)'"
    );
    let read: i64 = read.get_result(&mut pool.get().await.unwrap()).await.unwrap();
    assert!((1..100).contains(&read), "{read} rows and index entries");

    let first = run(&database, &["submissions", "--json", "find", "0bbbbb"]);
    let notice = String::from_utf8(first.stderr).unwrap();
    let after = notice.trim().split_once("--after ").unwrap().1;
    let second = run(&database, &["submissions", "--json", "find", "0bbbbb", "--after", after]);
    let second: serde_json::Value = serde_json::from_slice(&second.stdout).unwrap();
    assert_eq!(second[0]["id"], "0aaaaa00-0000-0000-0000-000000002800");
}

#[actix::test]
async fn a_shown_id_is_found() {
    let scene = api().await;
    let database = &scene.database.client;
    let id = rights::objects(database).await.to_string();
    // Lists show the short id only in place of an external one.
    rows(database, "update submissions set external_id = null").await;
    let page = async |address: &str| scene.page(&session_of(ADMIN), address).await.text;
    let short = &id[24..];
    assert!(page("submissions").await.contains(&format!(">…{short}<")));

    for text in [short.to_owned(), format!("…{short}"), format!("...{}", short.to_uppercase())] {
        let query = text.replace('…', "%E2%80%A6");
        for list in ["submissions?search", "submissions?q", "dead-letters?search", "audit?q"] {
            assert!(page(&format!("{list}={query}")).await.contains(&id), "{list}={text}");
        }
        let route = format!("/v1/submissions?q={query}");
        assert_eq!(scene.get(&route, CLIENT).await.json()["items"][0]["id"], id);
        assert_eq!(scene.get(&route, STRANGER).await.json()["items"], json!([]));
        let command = json!({"selection": {"search": text}, "dry_run": true});
        assert_eq!(scene.post("/v1/admin/submissions:cancel", ADMIN, "k", &command).await.json()["count"], 1);
    }

    let history = page(&format!("submissions/{id}")).await;
    let attempt = history.split_once("…</code>").unwrap().0.rsplit_once('>').unwrap().1;
    assert!(page(&format!("submissions?q={attempt}%E2%80%A6")).await.contains(&id), "{attempt}");
}
